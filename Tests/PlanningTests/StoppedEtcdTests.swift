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
        var start = World(cluster(from))
        try start.converge()
        start.desired = cluster(to)
        let count = try start.plan().steps.count
        for cut in 0...count {
            var world = start
            for step in try world.plan().steps.prefix(cut) { world.perform(step) }
            world.reboot()
            try world.converge()
            let controlPlane = world.state.machines.values.filter { $0.role == .controlPlane }.map(\.name).sorted()
            #expect(
                controlPlane.count == to && world.etcdMembers.sorted() == controlPlane, "interrupted after \(cut): \(world.etcdMembers)")
            #expect(try world.plan().isEmpty, "interrupted after \(cut)")
        }
    }

    /// The last removed member's machine was deleted, but that wasn't recorded.
    @Test func deletedFormerMemberIsNotALostQuorum() throws {
        var world = World(cluster(3))
        try world.converge()
        world.desired = cluster(1)
        let all = try world.plan().steps
        for step in all.dropLast() { world.perform(step) }
        let gone = try #require(all.last { $0.action.name == .deleteMachine }).address.name
        world.observation.cloud.machines.removeAll { $0.name == gone }
        world.reboot()
        let first = try world.plan()
        #expect(first.isDeferred && first.steps.contains { $0.action.name == .startEtcd })
        try world.converge()
        #expect(world.state.machines.values.count { $0.role == .controlPlane } == 1)
        #expect(try world.plan().isEmpty)
    }

    @Test func singleNodeNeedsNoMembershipCheck() throws {
        var world = World(cluster(1))
        try world.converge()
        world.reboot()
        let plan = try world.plan()
        #expect(!plan.isDeferred && !plan.steps.contains { $0.action.name == .startEtcd })
    }
}
