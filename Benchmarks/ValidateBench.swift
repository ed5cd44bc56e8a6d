import ClusterModel
import Foundation
import Operations
import Planning
import SimulatedCloud
import StateStore
import TestSupport

/// Measures the cost of one `validate` for simulated clusters of several sizes.
enum ValidateBench {
    static func run() async throws {
        var previous: (workers: Int, seconds: Double)?
        for workers in [3, Size.rolled / 10, Size.rolled] {
            try await GrowthBench.withSimulator(workers: workers) { simulator, context, cluster in
                _ = try await CreateCluster(context)(cluster, yes: true) { _ in }
                simulator.reads.clear()
                simulator.scripts.clear()
                let time = try await GrowthBench.processorTime {
                    guard try await ValidateCluster(context)(cluster.name).isHealthy else {
                        throw BenchmarkError("the cluster isn't healthy")
                    }
                }
                let calls = "\(simulator.reads.all("api ").count) API calls, \(simulator.scripts.all.count) scripts"
                Row(
                    what: "validate at \(workers) workers, \(calls)", value: seconds(time),
                    peer: previous.map { "\($0.workers) workers \(seconds($0.seconds))" } ?? "", ratio: previous.map { time / $0.seconds }
                ).show()
                previous = (workers, time)
            }
        }
    }
}
