import Bootstrap
import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// A roll's machine and API calls grow linearly, not quadratically, with the number of machines it changes.
@Suite struct RollCallsTests {
    private static let ten = CreatedCluster(Fixtures.cluster(workers: 10)) { harness in
        // The number of calls that wait for pods depends on timing.
        harness.simulator.network(try await harness.uid) { $0.pods = [] }
    }

    /// A replacing roll validates only the first machine. An in-place roll validates each one.
    @Test(arguments: [(UpdateStrategy.replace, 1, 262, 402), (.inPlace, 10, 194, 432)])
    func rollOfTenMachinesObservesOnlyToPlanAndVerify(_ strategy: UpdateStrategy, validated: Int, mostScripts: Int, mostCalls: Int)
        async throws
    {
        try await Self.ten.copy { harness in
            var spec = Fixtures.cluster(workers: 10)
            spec.spec.pools[0].instanceType = "local.medium"
            spec.spec.pools[0].update.strategy = strategy
            _ = try await RollCluster(harness.context)("demo", spec: spec, yes: true) { _ in }
            let (scripts, reads) = (harness.simulator.scripts.all, harness.simulator.reads.all("api "))
            #expect(reads.count { $0 == "api pods" } == 1)
            #expect(reads.count { $0 == "api nodes" } == 3, "for the plan, the first cordon and the result")
            #expect(reads.count { $0 == "api node changes" } == 9)
            // A validation must pass twice, each time querying the control plane node and its own machine. A new machine is also queried
            // before its files are delivered. All eleven are queried for the plan, and the ten workers for the result.
            let new = harness.simulator.changes.all("createMachine").count
            let (asked, needed) = (scripts.count { $0 == ObservationScript.text }, 11 + validated * 2 + new)
            #expect(asked == needed)
            #expect(harness.simulator.scripts.all(ObservationScript.briefScript.text).count == validated * 2 + 10)
            let calls = reads.count + harness.simulator.changes.all("api ").count
            #expect(scripts.count <= mostScripts && calls <= mostCalls)
        }
    }
}
