import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// A budget that is used up for the moment must not be blamed for it.
@Suite struct BudgetWarningTests {
    private static let created = CreatedCluster(Fixtures.cluster(workers: 2))

    private func remedies(_ harness: Harness) async throws -> [String] {
        try await ValidateCluster(harness.context)("demo").warnings.filter { $0.name == .budget }.map(\.remedy.text)
    }

    @Test func unreadyNodeCausesNoBudgetWarning() async throws {
        try await Self.created.copy { harness in
            harness.simulator.network(try await harness.uid) {
                $0.deploy(Simulator.Workload("web"), on: [Harness.worker, "demo-nodes-a-2"], minAvailable: 1)
            }
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .failed }
            #expect(try await !harness.validate().isEmpty)
            #expect(try await remedies(harness) == [])
        }
    }

    @Test func previewAnnouncesNoWaitOnAnUnreadyNode() async throws {
        try await Self.created.copy { harness in
            harness.simulator.network(try await harness.uid) {
                $0.deploy(Simulator.Workload("web"), on: [Harness.worker, "demo-nodes-a-2"], minAvailable: 2)
            }
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .failed }
            var spec = Fixtures.cluster(workers: 2)
            spec.spec.pools[0].instanceType = "local.medium"
            let plan = try await RollCluster(harness.context)("demo", spec: spec, yes: false) { _ in }.plan
            let waits = plan.warnings.filter { $0.contains("would wait for it") }
            #expect(waits.count == 1 && waits.allSatisfy { $0.contains("on demo-nodes-a-2") }, "\(plan.warnings)")
        }
    }

    @Test func unreadyPodIsNamedInsteadOfTheBudget() async throws {
        try await Self.created.copy { harness in
            var web = Simulator.Workload("web")
            web.neverReady = 1
            harness.simulator.network(try await harness.uid) { [web] in $0.deploy(web, minAvailable: 1) }
            let found = try await remedies(harness)
            #expect(found.count == 1 && found.allSatisfy { $0.hasPrefix("one of its pods isn't ready") && $0.contains("describe pod") })
        }
    }
}
