import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests which machine an etcd backup is restored on, and the steps around the restore.
@Suite struct RestoreTests {
    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-b-2", "demo-control-plane-c-3"]

    private func converged() throws -> World {
        var cluster = Fixtures.cluster()
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        var world = World(cluster)
        try world.converge()
        return world
    }

    private func seat(_ world: World, holder: String? = nil) throws -> String? {
        try Planner.restore(world.input, backup: "copy", on: holder).steps.lazy.compactMap { step in
            guard case .etcd(.restoreEtcd(_, let machine, _)) = step.action else { return nil }
            return machine
        }.first
    }

    /// A newer etcd running alone raises the cluster version, and older members can't join it.
    @Test func backupIsRestoredOnTheOldestRelease() throws {
        var world = try converged()
        #expect(try seat(world) == Self.controlPlane[0])
        #expect(try seat(world, holder: Self.controlPlane[2]) == Self.controlPlane[2])
        for name in Self.controlPlane.dropFirst() { world.state.machines[name]?.version = KubernetesVersion(major: 1, minor: 19, patch: 1) }
        #expect(try seat(world) == Self.controlPlane[1])
        #expect(try seat(world, holder: Self.controlPlane[2]) == Self.controlPlane[2])
        #expect(try seat(world, holder: Self.controlPlane[0]) == Self.controlPlane[1])
    }

    /// After an interrupted in-place upgrade, the first machine has the newest release.
    @Test func oldestReleaseIsChosenEvenIfStopped() throws {
        var world = try converged()
        let last = Self.controlPlane[2]
        let place = try #require(world.observation.cloud.machines.firstIndex { $0.name == last })
        world.state.machines[last]?.version = KubernetesVersion(major: 1, minor: 19, patch: 1)
        world.observation.cloud.machines[place].status = .stopped
        world.observation.hosts[last] = nil
        #expect(try seat(world) == last)
    }

    /// An etcd that is restarted without a quorum never becomes healthy.
    @Test func memberWithoutQuorumIsStoppedBeforeItsContentChanges() throws {
        var world = try converged()
        let left = Self.controlPlane[2]
        world.change(left) { $0.specDigest = "another" }
        func steps() throws -> [Step] { try Planner.restore(world.input, backup: "copy", on: left).steps }
        let stop = "service/\(left)/control-plane#stop-services"
        #expect(try !steps().contains { $0.id == stop }, "nodes restart one at a time, and the API stays up")

        for name in Self.controlPlane.prefix(2) {
            world.observation.cloud.machines.removeAll { $0.name == name }
            world.observation.hosts[name] = nil
        }
        world.change(left) { $0.etcd = EtcdFacts(id: 3, leader: nil, members: []) }
        let plan = try steps()
        let places = [stop, "host/\(left)#install-content", "etcd/demo#restore-etcd"].map { id in plan.firstIndex { $0.id == id } }
        #expect(places.allSatisfy { $0 != nil } && places.compactMap { $0 } == places.compactMap { $0 }.sorted(), "\(plan.map(\.id))")

        world.change(left) { $0.specDigest = "digest-of-\(left)" }
        #expect(try !steps().contains { $0.id == stop }, "nothing is stopped before it has to be")
    }

    /// The API is still down when the last part of a restore is planned, whether by the restore or by an update that resumes it.
    @Test(arguments: [Plan.Intent.restore, .update]) func restoreDeletesStaleNodesFromTheBackup(intent: Plan.Intent) throws {
        var world = try converged()
        let gone = "demo-nodes-a-9"
        world.state.apply(.restoring(RestoreRecord(id: "id", backup: "copy")))
        world.observation.cluster.nodes.append(NodeObservation(name: gone, annotations: [DesiredNode.labelsAnnotation: "pool"]))
        var blind = world
        blind.observation.cluster = ClusterObservation(api: APIHealth(status: .unreachable))
        #expect(try Planner.converge(blind.input, intent: intent).isDeferred)
        let rest = try Planner.converge(world.input, intent: intent)
        #expect(!rest.isDeferred && rest.steps.map(\.id) == ["node/\(gone)#delete-node"])
    }

    /// The store was reverted to an older copy, which has no record of the restore.
    @Test func staleNodesAreDeletedWithoutARestoreRecord() throws {
        var world = try converged()
        let (there, gone) = ("demo-nodes-a-8", "demo-nodes-a-9")
        for name in [there, gone] {
            world.observation.cluster.nodes.append(NodeObservation(name: name, annotations: [DesiredNode.labelsAnnotation: "pool"]))
        }
        world.observation.cloud.machines.append(
            MachineRecord(
                name: there, providerID: "local:///\(there)", zone: "local-a", role: .worker, instanceType: "local.small",
                address: Fixtures.address("100.96.8.99"), status: .running, tags: [:]))
        #expect(try world.plan().steps.map(\.id) == ["node/\(gone)#delete-node"])
    }
}
