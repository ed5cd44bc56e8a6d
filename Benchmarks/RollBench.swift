import ClusterModel
import Foundation
import Operations
import PKI
import Planning
import Rehearsal
import SimulatedCloud

/// Rolls a pool of 1,000 simulated machines and compares the duration with its lower bound.
///
/// Only booting takes time (from the cloud's response to the first login), so any other delay comes from scheduling. The lower bound for a
/// given surge is the first machine's boot and validation, plus the sum of the other boots divided by the surge, or the longest of them if
/// that is longer.
enum RollBench {
    private static let median = 20.0
    private static let seeds: [UInt64] = [1]

    private static var boots: [(name: String, latency: Latency)] {
        let usual = Latency.logNormal(median: median, sigma: 0.3)
        return [
            ("constant", .constant(seconds: median)), ("log-normal", usual),
            ("stragglers", .stragglers(of: usual, share: 0.02, factor: 4)),
        ]
    }

    static func run() async throws {
        track(
            "median boot: \(Int(median)) s; stragglers: 2 % take four times as long; worst of \(seeds.count) seeds"
        )
        for (surge, goal) in [(10, 1.1), (100, 1.3)] {
            let cluster = try SettledCluster(workers: Size.rolled, surge: surge)
            let plan = try Planner.roll(cluster.input(cluster.resized), .differing)
            for boot in boots {
                var worst = (took: 0.0, bound: 1.0)
                let start = ContinuousClock.now
                for seed in seeds {
                    let sample = try await roll(plan, cluster, Conditions(seed: seed, latencies: [.boot: boot.latency]), surge: surge)
                    if sample.took / sample.bound > worst.took / worst.bound { worst = sample }
                }
                Row.ratio(
                    "\(Size.rolled) machines rolled, surge \(surge), \(boot.name)", seconds(worst.took),
                    to: "bound \(seconds(worst.bound))",
                    worst.took / worst.bound, atMost: goal
                ).show()
                track("simulated in \(seconds((ContinuousClock.now - start) / .seconds(1) / Double(seeds.count))) each")
            }
        }
    }

    private static func roll(
        _ plan: Plan, _ cluster: SettledCluster, _ conditions: Conditions, surge: Int
    ) async throws -> (took: Double, bound: Double) {
        var state = cluster.state
        state.apply(.desired(cluster.resized))
        let rehearsal = try await RehearsePlan(
            plan, state: state, secrets: cluster.secrets.encoded(),
            simulator: Simulator.Contents(resembling: cluster.observation, state: cluster.state), conditions: conditions,
            start: SettledCluster.now)()
        guard rehearsal.steps.count == plan.steps.count else {
            throw BenchmarkError("\(rehearsal.steps.count) of \(plan.steps.count) steps were done")
        }
        let watched = rehearsal.steps.filter { $0.action == .validateNode }.map(\.duration).reduce(0, +)
        let times = plan.newMachines.map { conditions.firstDraw(of: .boot, for: $0.name) }
        let others = times.dropFirst()
        let bound = times[0] + max(others.reduce(0, +) / Double(surge), others.max() ?? 0) + watched
        return (rehearsal.duration, bound)
    }
}
