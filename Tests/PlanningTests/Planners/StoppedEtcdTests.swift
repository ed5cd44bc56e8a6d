import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests clusters whose machines all stopped during an etcd membership change. Only etcd knows how far the change got.
@Suite struct StoppedEtcdTests {
    private func cluster(_ count: Int, type: String = "local.small") -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.controlPlane = ControlPlaneSpec(count: count, zones: ["local-a", "local-b", "local-c"], instanceType: type)
        return cluster
    }

    /// Whenever the power fails, rerunning the command ends with the same members.
    @Test(arguments: [(1, 3), (3, 1)]) func membershipChangeSurvivesAPowerFailure(from: Int, to: Int) throws {
        var start = ModelCluster(cluster(from))
        try start.converge()
        start.desired = cluster(to)
        let count = try start.plan().steps.count
        for cut in 0...count {
            var model = start
            for step in try model.plan().steps.prefix(cut) { model.perform(step) }
            model.reboot()
            try model.converge()
            let controlPlane = model.state.machines.values.filter { $0.role == .controlPlane }.map(\.name).sorted()
            #expect(
                controlPlane.count == to && model.etcdMembers.sorted() == controlPlane, "interrupted after \(cut): \(model.etcdMembers)")
            #expect(try model.plan().isEmpty, "interrupted after \(cut)")
        }
    }

    /// The last removed member's machine was deleted, but that wasn't recorded.
    @Test func deletedFormerMemberIsNotALostQuorum() throws {
        var model = ModelCluster(cluster(3))
        try model.converge()
        model.desired = cluster(1)
        let all = try model.plan().steps
        for step in all.dropLast() { model.perform(step) }
        let gone = try #require(all.last { $0.action.name == .deleteMachine }).address.name
        model.observation.cloud.machines.removeAll { $0.name == gone }
        model.reboot()
        let first = try model.plan()
        #expect(first.isDeferred && first.steps.contains { $0.action.name == .startEtcd })
        try model.converge()
        #expect(model.state.machines.values.count { $0.role == .controlPlane } == 1)
        #expect(try model.plan().isEmpty)
    }

    @Test func singleNodeNeedsNoMembershipCheck() throws {
        var model = ModelCluster(cluster(1))
        try model.converge()
        model.reboot()
        let plan = try model.plan()
        #expect(!plan.isDeferred(by: .etcdStopped) && !plan.steps.contains { $0.action.name == .startEtcd })
    }
}
