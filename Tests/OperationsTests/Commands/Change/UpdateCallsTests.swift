import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// An update with nothing to do reads only what it needs to detect changes.
@Suite struct UpdateCallsTests {
    private static let zones = ["local-a", "local-b", "local-c"]

    private static func cluster(workers: Int) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers, zones: zones)
        cluster.spec.controlPlane = ControlPlaneSpec(count: 3, zones: zones, instanceType: "local.small")
        return cluster
    }

    private static let six = CreatedCluster(cluster(workers: 3))

    /// When images are available, the cluster gets the default add-ons, whose objects are of twelve kinds. One more list finds
    /// the DNS pods. The simulator has none, so their Deployment is read too.
    @Test(arguments: [(false, 0), (true, 14)]) func emptyUpdateMakesMinimalCalls(hasAddons: Bool, lists: Int) async throws {
        try await Harness.with(simulator: Simulator(isIsolated: !hasAddons)) { harness in
            _ = try await harness.create(Self.cluster(workers: 3))
            let before = harness.simulator.calls
            let result = try await harness.update()
            #expect(result.plan.isEmpty)
            let made = harness.simulator.calls.merging(before, uniquingKeysWith: -).filter { $0.value > 0 }
            // The reads are the API's health, the nodes, the Helm releases, two records of what was applied, and two kinds of webhook.
            #expect(made == [.preflight: 1, .observe: 1, .script: 6, .apiRead: 7 + lists])
        }
    }

    @Test func scaleDownPlanReadsWorkloadsOnce() async throws {
        try await Self.six.copy { harness in
            _ = try await harness.update(Self.cluster(workers: 2), yes: false)
            let reads = harness.simulator.reads.all
            for read in ["api nodes", "api pods", "api budgets", "api volumes"] {
                let times = reads.count { $0 == read }
                #expect(times == 1, "\(read)")
            }
        }
    }
}
