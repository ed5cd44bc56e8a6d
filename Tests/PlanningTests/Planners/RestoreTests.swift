import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests which machine an etcd backup is restored on, and the steps around the restore.
@Suite struct RestoreTests {
    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-b-2", "demo-control-plane-c-3"]

    private func converged() throws -> ModelCluster {
        var cluster = Fixtures.cluster()
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        var model = ModelCluster(cluster)
        try model.converge()
        return model
    }

    private func restoreTarget(_ model: ModelCluster, holder: String? = nil) throws -> String? {
        try Planner.restore(model.input, backup: "copy", on: holder).steps.lazy.compactMap { step in
            guard case .etcd(.restoreEtcd(_, let machine, _)) = step.action else { return nil }
            return machine
        }.first
    }

    /// A newer etcd running alone raises the cluster version, and older members can't join it.
    @Test func backupIsRestoredOnTheOldestRelease() throws {
        var model = try converged()
        #expect(try restoreTarget(model) == Self.controlPlane[0])
        #expect(try restoreTarget(model, holder: Self.controlPlane[2]) == Self.controlPlane[2])
        for name in Self.controlPlane.dropFirst() { model.state.machines[name]?.version = KubernetesVersion(major: 1, minor: 19, patch: 1) }
        #expect(try restoreTarget(model) == Self.controlPlane[1])
        #expect(try restoreTarget(model, holder: Self.controlPlane[2]) == Self.controlPlane[2])
        #expect(try restoreTarget(model, holder: Self.controlPlane[0]) == Self.controlPlane[1])
    }

    /// After an interrupted in-place upgrade, the first machine has the newest release.
    @Test func oldestReleaseIsChosenEvenIfStopped() throws {
        var model = try converged()
        let last = Self.controlPlane[2]
        let place = try #require(model.observation.cloud.machines.firstIndex { $0.name == last })
        model.state.machines[last]?.version = KubernetesVersion(major: 1, minor: 19, patch: 1)
        model.observation.cloud.machines[place].status = .stopped
        model.observation.hosts[last] = nil
        #expect(try restoreTarget(model) == last)
    }

    /// An etcd that is restarted without a quorum never becomes healthy.
    @Test func memberWithoutQuorumIsStoppedBeforeItsContentChanges() throws {
        var model = try converged()
        let left = Self.controlPlane[2]
        model.change(left) { $0.specDigest = "another" }
        func steps() throws -> [Step] { try Planner.restore(model.input, backup: "copy", on: left).steps }
        let stop = "service/\(left)/control-plane#stop-services"
        #expect(try !steps().contains { $0.id == stop }, "nodes restart one at a time, and the API stays up")

        for name in Self.controlPlane.prefix(2) {
            model.observation.cloud.machines.removeAll { $0.name == name }
            model.observation.hosts[name] = nil
        }
        model.change(left) { $0.etcd = EtcdFacts(id: 3, leader: nil, members: []) }
        let plan = try steps()
        let places = [stop, "host/\(left)#install-content", "etcd/demo#restore-etcd"].map { id in plan.firstIndex { $0.id == id } }
        #expect(places.allSatisfy { $0 != nil } && places.compactMap { $0 } == places.compactMap { $0 }.sorted(), "\(plan.map(\.id))")

        model.change(left) { $0.specDigest = "digest-of-\(left)" }
        #expect(try !steps().contains { $0.id == stop }, "nothing is stopped before it has to be")
    }

    /// The API is still down when the last part of a restore is planned, whether by the restore or by an update that resumes it.
    @Test(arguments: [Plan.Intent.restore, .update]) func restoreDeletesStaleNodesFromTheBackup(intent: Plan.Intent) throws {
        var model = try converged()
        let gone = "demo-nodes-a-9"
        model.state.apply(.restoring(RestoreRecord(id: "id", backup: "copy")))
        model.observation.cluster.nodes.append(NodeObservation(name: gone, annotations: [DesiredNode.labelsAnnotation: "pool"]))
        var blind = model
        blind.observation.cluster = ClusterObservation(api: APIHealth(status: .unreachable))
        #expect(try Planner.converge(blind.input, intent: intent).isDeferred)
        let rest = try Planner.converge(model.input, intent: intent)
        #expect(!rest.isDeferred && rest.steps.map(\.id) == ["node/\(gone)#delete-node"])
    }

    @Test func networkIsMarkedAsInitialisedBeforeDataIsRestored() throws {
        var model = try converged()
        model.observation.cloud.network?.tags[Tag.etcdMark] = nil
        let steps = try Planner.restore(model.input, backup: "copy", on: nil).steps.map(\.id)
        #expect(steps.prefix(2) == ["state/etcd-initialised#mark-etcd", "etcd/demo#restore-etcd"])
    }

    /// The backup was taken after the kubelet had registered the node, and before Slipway admitted it.
    @Test func staleNodeThatWasNeverAdmittedIsDeletedButManualNodesStay() throws {
        var model = try converged()
        model.observation.cluster.nodes += [
            NodeObservation(name: "demo-nodes-a-9", taints: [DesiredNode.startupTaint]),
            NodeObservation(name: "manual", labels: ["slipway.dev/pool": "nodes"]),
        ]
        let steps = try model.plan().steps.map(\.id)
        #expect(steps == ["node/demo-nodes-a-9#delete-node"])
    }

    /// The only member is lost while the control plane grows, or no machine has data at all.
    @Test(arguments: [true, false]) func updateSuggestsRestoreWhenNoMachineHasEtcdData(firstIsLost: Bool) throws {
        var model = try converged()
        for name in Self.controlPlane {
            model.change(name) { facts in
                facts.hasEtcdData = false
                facts.etcd = nil
                facts.services[.etcd] = .inactive
            }
        }
        if firstIsLost {
            model.observation.cloud.machines.removeAll { $0.name == Self.controlPlane[0] }
            model.observation.hosts[Self.controlPlane[0]] = nil
        }
        model.observation.cluster = ClusterObservation(api: APIHealth(status: .unreachable))
        let error = try #require(throws: SlipwayError.self) { try model.plan() }
        #expect(error.cause.contains("only copy of its objects") && !error.cause.contains(Self.controlPlane[1]))
        #expect(error.hint?.contains("slipway restore cluster demo") == true)
    }

    /// Two of three members are lost, and the replacement of one has been created.
    @Test func machineThatWaitsToJoinDoesNotHideLossOfQuorum() throws {
        var model = try converged()
        model.change(Self.controlPlane[0]) { $0.etcd = EtcdFacts(id: 1, leader: nil, members: []) }
        model.change(Self.controlPlane[1]) { facts in
            facts.hasEtcdData = false
            facts.etcd = nil
            facts.services[.etcd] = .inactive
        }
        model.observation.cloud.machines.removeAll { $0.name == Self.controlPlane[2] }
        model.observation.hosts[Self.controlPlane[2]] = nil
        let error = try #require(throws: SlipwayError.self) { try model.plan() }
        #expect(error.cause.hasSuffix("quorum is lost"))
    }

    /// etcd refuses a new member while a voter is dead, whether that voter is going to rejoin or is surplus.
    @Test(arguments: [3, 1]) func memberWithoutDataLeavesBeforeAnyOtherChange(count: Int) throws {
        var model = try converged()
        let last = Self.controlPlane[2]
        model.desired.spec.controlPlane.count = count
        model.change(last) { $0.hasEtcdData = false }
        model.change(Self.controlPlane[0]) { $0.isFormingEtcd = true }
        let changes = try model.plan().steps.filter { [.joinEtcd, .leaveEtcd].contains($0.action.name) }
        #expect(changes.first?.id == "etcd/\(last)#leave-etcd")
    }

    @Test func lostLearnerIsReplacedWithoutARestore() throws {
        var model = try converged()
        let (voter, learner) = (Self.controlPlane[0], Self.controlPlane[1])
        let members = [EtcdFacts.Member(id: 1, name: voter, isLearner: false), .init(id: 2, name: learner, isLearner: true)]
        model.change(voter) { $0.etcd = EtcdFacts(id: 1, leader: 1, members: members) }
        model.observation.cloud.machines.removeAll { $0.name == learner }
        model.observation.hosts[learner] = nil
        #expect(try model.plan().steps.contains { $0.id == "etcd/\(learner)#leave-etcd" })
    }

    /// The store was reverted to an older copy, which has no record of the restore.
    @Test func staleNodesAreDeletedWithoutARestoreRecord() throws {
        var model = try converged()
        let (there, gone) = ("demo-nodes-a-8", "demo-nodes-a-9")
        for name in [there, gone] {
            model.observation.cluster.nodes.append(NodeObservation(name: name, annotations: [DesiredNode.labelsAnnotation: "pool"]))
        }
        model.observation.cloud.machines.append(
            MachineRecord(
                name: there, providerID: "local:///\(there)", zone: "local-a", role: .worker, instanceType: "local.small",
                address: Fixtures.address("100.96.8.99"), status: .running, tags: [:]))
        #expect(try model.plan().steps.map(\.id) == ["node/\(gone)#delete-node"])
    }
}
