import ClusterModel
import Foundation
import Planning

/// Measures how planning time grows with the number of machines, compared with decoding the same spec and observation from JSON.
enum PlanningBench {
    private struct Sample {
        var create = 0.0, settled = 0.0, roll = 0.0, json = 0.0
        var bytes = 0
    }

    static func run() throws {
        let small = try measure(Size.few)
        let large = try measure(Size.many)
        track("JSON of spec and observation: \(small.bytes / 1000) kB and \(large.bytes / 1000) kB")
        let kinds: [(String, KeyPath<Sample, Double>)] = [
            ("update, nothing to do", \.settled), ("create", \.create), ("roll of every worker", \.roll),
        ]
        for (name, path) in kinds {
            let (few, many) = (small[keyPath: path], large[keyPath: path])
            Row.ratio(
                "planning \(Size.many) machines, \(name)", seconds(many), to: "\(Size.few) machines \(seconds(few))", many / few, atMost: 11
            ).show()
            Row.ratio(
                "planning \(Size.many) machines, \(name)", seconds(many), to: "JSON-decoding \(seconds(large.json))", many / large.json
            )
            .show()
        }
        Row(
            what: "planning \(Size.many) machines, update, nothing to do", value: seconds(large.settled), goal: "at most 0.5 s",
            isMet: large.settled <= 0.5
        ).show()
    }

    /// Times each kind of plan. Like a real command, every run renders and hashes the node content.
    private static func measure(_ machines: Int) throws -> Sample {
        var sample = Sample()
        let cluster = try SettledCluster(workers: machines - 3, surge: 10)
        var empty = cluster
        empty.observation = Observation(cloud: CloudObservation())
        empty.state = ClusterState(lineage: "bench", uid: "0011aabb", desired: cluster.state.desired)
        sample.settled = try shortest(of: 3) {
            let plan = try Planner.converge(cluster.input(), intent: .update)
            guard plan.isEmpty else {
                throw BenchmarkError("the update of a settled cluster has \(plan.steps.count) steps: \(plan.steps[0].id)")
            }
        }
        sample.create = try shortest(of: 3) { [empty] in
            let made = try Planner.converge(empty.input(), intent: .create).newMachines.count
            guard made == machines else { throw BenchmarkError("the create plans \(made) machines, not \(machines)") }
        }
        let resized = cluster.resized
        sample.roll = try shortest(of: 3) {
            let made = try Planner.roll(cluster.input(resized), .differing).newMachines.count
            guard made == machines - 3 else { throw BenchmarkError("the roll plans \(made) machines, not \(machines - 3)") }
        }
        let spec = try JSONEncoder().encode(cluster.state.desired)
        let observation = try JSONEncoder().encode(cluster.observation)
        sample.bytes = spec.count + observation.count
        sample.json = try shortest(of: 3) {
            _ = try JSONDecoder().decode(Cluster.self, from: spec)
            _ = try JSONDecoder().decode(Observation.self, from: observation)
        }
        return sample
    }
}

/// An unexpected result that invalidates a measurement.
struct BenchmarkError: Error, CustomStringConvertible {
    let description: String
    init(_ text: String) { description = text }
}
