import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// An update that finds nothing to do reads only what could give it something to do.
@Suite struct UpdateCallsTests {
    private static let zones = ["local-a", "local-b", "local-c"]

    private static func cluster(workers: Int) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers, zones: zones)
        cluster.spec.controlPlane = ControlPlaneSpec(count: 3, zones: zones, instanceType: "local.small")
        return cluster
    }

    private static let six = CreatedCluster(cluster(workers: 3))

    @Test func aSecondUpdateOfSixMachines() async throws {
        try await Self.six.copy { bench in
            let result = try await bench.update()
            #expect(result.plan.isEmpty)
            let calls: [SimulatedWork: Int] = [.preflight: 1, .observe: 1, .script: 6, .apiRead: 16]
            #expect(bench.world.calls == calls)
            // Besides these, one list for each kind that the add-ons have.
            let reads = bench.world.reads.all("api ").filter { !$0.hasPrefix("api names of ") }.sorted()
            #expect(reads == ["api add-ons", "api health", "api nodes", "api note"])
        }
    }

    @Test func aPlanThatTakesAMachineAwayReadsWhatRunsThere() async throws {
        try await Self.six.copy { bench in
            _ = try await bench.update(Self.cluster(workers: 2), yes: false)
            let reads = bench.world.reads.all
            for read in ["api nodes", "api pods", "api budgets", "api volumes"] {
                let times = reads.count { $0 == read }
                #expect(times == 1, "\(read)")
            }
        }
    }
}
