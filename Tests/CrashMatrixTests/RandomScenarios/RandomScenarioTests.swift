import ClusterModel
import Foundation
import PKI
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

/// Runs random sequences of commands and failures. Afterwards an update, with the remedies that its errors suggest, must recover the
/// cluster and the objects that users wrote to it. Every command is previewed first, and has to keep its `PreviewPromise`.
@Suite(.tier(.matrix), .serialized) struct RandomScenarioTests {
    private static let acts = 8
    /// Rare scenarios that the long run found. The daily run repeats them.
    private static let rareSeeds = [
        21_842_351, 21_842_724, 21_843_987, 21_844_328, 21_844_604, 324_087_775, 338_453_725, 338_454_160, 338_454_297, 338_454_405,
        370_856_301, 622_952_286, 622_952_342, 622_952_425, 700_000_090, 700_000_144, 800_000_028,
    ]
    /// Rare scenarios that depend on the seed's own shape of application.
    private static let rareSeedsWithShape = [
        275, 306, 308, 873, 299_163_095, 593_701_549, 593_702_040, 686_225_260, 686_225_298, 686_225_309, 686_225_399, 686_225_505,
        686_225_924,
    ]

    /// `$SLIPWAY_TEST_LIFE=SEED` replays one scenario and prints its log. `FIRST-LAST` runs a range of seeds.
    @Test func updateRecoversFromAnyRandomScenario() async throws {
        let wanted = ProcessInfo.processInfo.environment["SLIPWAY_TEST_LIFE"]?.split(separator: "-").compactMap { Int($0) }
        let beginnings = try await [CloudProvider.simulated, .simulatedHosts].concurrentMap { provider in
            [try await Harness.initialCluster(1, on: provider), try await Harness.initialCluster(3, on: provider)]
        }
        let end = ContinuousClock.now + .seconds(30 * 60)
        // The daily run uses fixed seeds, so that a failure points to a recent change. The long run uses new ones each time.
        // These seeds have every shape of application, on both sizes of control plane and both providers.
        var seeds = 1...2 * WorkloadShape.allCases.count
        if let first = wanted?.first, let last = wanted?.last, first <= last { seeds = first...last }
        if TestDepth.isLong, wanted == nil {
            let first = Int.random(in: 1000..<1_000_000_000)
            seeds = first...first + 99
        }
        var lived = 0
        repeat {
            let batch = Array(seeds) + (TestDepth.isLong || wanted != nil ? [] : Self.rareSeeds + Self.rareSeedsWithShape)
            let failed = try await concurrently(batch) { seed in
                try await beginnings[seed % 3 / 2][seed % 2].harness { harness in
                    // Another workload would move the kills of a rare scenario to other steps.
                    let shape = Self.rareSeeds.contains(seed) ? nil : WorkloadShape.allCases[seed / 2 % WorkloadShape.allCases.count]
                    var scenario = RandomScenario(seed: seed, shape: shape, on: harness)
                    let problems = try await scenario.live(acts: Self.acts) + (harness.simulator.monitor?.violations ?? [])
                    guard !problems.isEmpty || wanted?.count == 1 else { return "" }
                    return "seed \(seed):\n  \((scenario.log + problems.map { "WRONG: \($0)" }).joined(separator: "\n  "))"
                }
            }.filter { !$0.isEmpty }
            lived += batch.count
            let back = batch.count - failed.count { $0.contains("WRONG: ") }
            print("crash matrix: random scenarios: seeds \(seeds.lowerBound) to \(seeds.upperBound), \(back) of \(batch.count) recovered")
            for text in failed {
                if text.contains("WRONG: ") { Issue.record("\(text)") } else { print(text) }
            }
            seeds = seeds.upperBound + 1...seeds.upperBound + 100
        } while TestDepth.isLong && wanted == nil && ContinuousClock.now < end
        #expect(lived > 0)
    }
}

extension Harness {
    /// Returns the spec that random scenarios start with.
    static func initialCluster(controlPlane: Int, on provider: CloudProvider) -> Cluster {
        var cluster = Scenario.all(controlPlane: controlPlane)[0].wanted
        cluster.spec.cloud.provider = provider
        cluster.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 35, patch: 6)
        cluster.spec.access.sshPublicKeys = [Command.key.authorizedKey(comment: "ann@example.com")]
        return cluster
    }

    fileprivate static func initialCluster(_ controlPlane: Int, on provider: CloudProvider) async throws -> StartingPoint {
        let cluster = initialCluster(controlPlane: controlPlane, on: provider)
        return try await startingPoint(of: Scenario(description: "a random scenario", before: cluster, wanted: cluster, action: .delete))
    }
}
