import ClusterModel
import Engine
import TestSupport
import Testing

@testable import Planning

/// Tests planning for control planes with several nodes.
@Suite struct ControlPlaneTests {
    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-b-2", "demo-control-plane-c-3"]

    private func cluster(_ count: Int = 3) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.controlPlane.count = count
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        return cluster
    }

    private func converged(_ count: Int = 3) throws -> ModelCluster {
        var model = ModelCluster(cluster(count))
        try model.converge()
        return model
    }

    private func contentSteps(_ plan: Plan) -> [Step] {
        plan.steps.filter { if case .machine(.installContent) = $0.action { $0.address.name.contains("control-plane") } else { false } }
    }

    @Test(arguments: [1, 3, 5]) func etcdBootstrapsWithAllMembersBeforeAPIServersStart(count: Int) throws {
        let model = ModelCluster(cluster(count))
        let steps = try model.plan().steps
        let forming = try #require(steps.first { $0.id == "etcd/demo#form-etcd" })
        guard case .etcd(.formEtcd(_, let members)) = forming.action else { return #expect(Bool(false), "\(forming.action)") }
        #expect(members.count == count)
        for member in members {
            #expect(forming.after.contains("host/\(member)#install-content"))
            let api = try #require(steps.first { $0.id == "service/\(member)/api#start-services" })
            #expect(api.after.contains("state/etcd-initialised#mark-etcd"))
        }
        let ready = try #require(steps.first { $0.id == "cluster/demo#wait-for-api" })
        #expect(members.allSatisfy { ready.after.contains("service/\($0)/api#start-services") })
    }

    /// The create was killed after etcd had bootstrapped, but before that was recorded.
    @Test func surplusMachinesAreDeletedBeforeEtcdBootstraps() throws {
        var model = ModelCluster(cluster(3))
        let first = try model.plan().steps
        let formed = try #require(first.firstIndex { $0.action.name == .formEtcd })
        for step in first[...formed] { model.perform(step) }
        model.desired = cluster(1)
        let steps = try model.plan().steps
        let removals = steps.filter { $0.action.name == .deleteMachine }.map(\.id)
        let forming = try #require(steps.first { $0.action.name == .formEtcd })
        #expect(removals.count == 2 && Set(removals).isSubset(of: forming.after), "\(forming.after)")
    }

    @Test func nodesAreSpreadOverZonesAndConverge() throws {
        let model = try converged()
        #expect(model.state.machines.keys.filter { $0.contains("control-plane") }.sorted() == Self.controlPlane)
        #expect(try model.plan().isEmpty)
    }

    @Test func runningNodesAreUpdatedOneAtATime() throws {
        #expect(contentSteps(try ModelCluster(cluster()).plan()).allSatisfy(\.tokens.isEmpty), "nothing runs yet")
        var model = try converged()
        for controlPlaneNode in Self.controlPlane { model.change(controlPlaneNode) { $0.specDigest = "another" } }
        let plan = try model.plan()
        #expect(contentSteps(plan).map(\.tokens) == Array(repeating: [.unavailable(pool: "control-plane")], count: 3))
        var schedule = try Schedule(plan, limits: .standard)
        var delivering = 0
        while !schedule.isFinished {
            let started = schedule.next()
            let running = schedule.steps(.running)
            delivering = max(delivering, contentSteps(Plan(intent: .update, cluster: plan.cluster, steps: running)).count)
            guard let first = started.first ?? running.first else { break }
            schedule.finish(first.id, .done)
        }
        #expect(schedule.isFinished && delivering == 1)
    }

    /// A change that breaks one node must not reach the others.
    @Test func failedUpdateDoesNotReachTheOtherNodes() throws {
        var model = try converged()
        for controlPlaneNode in Self.controlPlane { model.change(controlPlaneNode) { $0.specDigest = "another" } }
        var schedule = try Schedule(model.plan(), limits: .standard)
        var delivered: [String] = []
        while case let started = schedule.next(), !(started + schedule.steps(.running)).isEmpty {
            for step in started {
                let isContent = step.action.name == .installContent
                if isContent { delivered.append(step.address.name) }
                schedule.finish(step.id, isContent ? .failed : .done)
            }
        }
        #expect(schedule.isFinished && delivered == [Self.controlPlane[0]])
    }

    /// The update may fix the node, and nothing relies on it.
    @Test func unhealthyNodeIsUpdatedFirst() throws {
        var model = try converged()
        for controlPlaneNode in Self.controlPlane { model.change(controlPlaneNode) { $0.specDigest = "another" } }
        model.change(Self.controlPlane[2]) { $0.services[.apiserver] = .failed }
        let contents = contentSteps(try model.plan())
        #expect(contents.map(\.address.name) == [Self.controlPlane[2], Self.controlPlane[0], Self.controlPlane[1]])
        #expect(contents[1].after.contains(contents[0].id))
        #expect(contents[2].after.contains(contents[1].id))
    }

    /// This keeps the quorum while one of the others restarts.
    @Test func lostNodeIsReplacedBeforeOthersAreUpdated() throws {
        var model = try converged()
        for controlPlaneNode in Self.controlPlane { model.change(controlPlaneNode) { $0.specDigest = "another" } }
        lose(Self.controlPlane[0], &model)
        let plan = try model.plan()
        let join = try #require(plan.steps.first { $0.action.name == .joinEtcd })
        let contents = contentSteps(plan).filter { Self.controlPlane.contains($0.address.name) }
        #expect(contents.count == 2 && contents.allSatisfy { $0.after.contains(join.id) || $0.after.contains(contents[0].id) })
    }

    private func lose(_ name: String, _ model: inout ModelCluster) {
        model.observation.cloud.machines.removeAll { $0.name == name }
        model.observation.hosts[name] = nil
    }

    // MARK: Running but unreachable nodes

    private func withUnreachableNode() throws -> ModelCluster {
        var model = try converged()
        model.observation.hosts[Self.controlPlane[1]] = .unreachable(reason: "no answer")
        model.node(Self.controlPlane[1]) { $0.conditions = [.init(type: "Ready", status: "Unknown")] }
        return model
    }

    @Test func unreachableNodeDoesNotBlockWorkers() throws {
        var model = try withUnreachableNode()
        model.desired.spec.pools[0].count += 1
        let steps = Dictionary(uniqueKeysWithValues: try model.plan().steps.map { ($0.id, $0) })
        let admitted = try #require(steps["node/demo-nodes-a-2#admit-node"])
        var queue = [admitted]
        while let step = queue.popLast() {
            #expect(!step.address.name.hasPrefix(Self.controlPlane[1]), "\(step.id)")
            queue += step.after.compactMap { steps[$0] }
        }
    }

    /// Etcd accepts no new member while an existing one is down.
    @Test func unreachableNodeLeavesEtcdBeforeItsReplacementJoins() throws {
        var model = try withUnreachableNode()
        let plan = try Planner.roll(model.input, .machine(Self.controlPlane[1]))
        #expect(plan.newMachines.map(\.replaces) == [Self.controlPlane[1]])
        let own = plan.steps.filter { $0.address.name.hasPrefix(Self.controlPlane[1]) }
        #expect(own.map(\.action.name) == [.leaveEtcd, .stopMachine, .deleteNode, .deleteRoute, .deleteMachine])
        #expect(plan.steps.first { $0.action.name == .joinEtcd }?.after.contains("etcd/\(Self.controlPlane[1])#leave-etcd") == true)
        for step in plan.steps { model.perform(step) }
        #expect(model.etcdMembers.sorted() == ["demo-control-plane-a-1", "demo-control-plane-b-4", "demo-control-plane-c-3"])
        #expect(try model.plan().isEmpty)
    }

    @Test func stoppedNodeIsRemovedFirstWhenScalingDown() throws {
        var model = try converged()
        model.desired = cluster(1)
        let index = try #require(model.observation.cloud.machines.firstIndex { $0.name == Self.controlPlane[1] })
        model.observation.cloud.machines[index].status = .stopped
        model.observation.hosts[Self.controlPlane[1]] = nil
        let plan = try model.plan()
        #expect(plan.steps.filter { $0.action.name == .leaveEtcd }.map(\.address.name) == [Self.controlPlane[1], Self.controlPlane[0]])
        let stop = try #require(plan.steps.first { $0.id == "service/\(Self.controlPlane[0])/control-plane#stop-services" })
        #expect(stop.guards == [.etcdQuorum], "the quorum is checked before the node stops")
        for step in plan.steps { model.perform(step) }
        #expect(model.etcdMembers == [Self.controlPlane[2]])
        #expect(try model.plan().isEmpty)
    }

    @Test func stoppedNodeIsStartedWithoutTouchingOthers() throws {
        var model = try converged()
        let index = try #require(model.observation.cloud.machines.firstIndex { $0.name == Self.controlPlane[1] })
        model.observation.cloud.machines[index].status = .stopped
        model.observation.hosts[Self.controlPlane[1]] = nil
        let plan = try model.plan()
        #expect(
            plan.steps.allSatisfy { $0.address.name.hasPrefix(Self.controlPlane[1]) || $0.id == "cluster/demo#wait-for-api" },
            "\(plan.steps.map(\.id))")
    }

    @Test func dataLossOnAMajorityIsRefused() throws {
        var model = try converged()
        for controlPlaneNode in Self.controlPlane.prefix(2) { model.change(controlPlaneNode) { $0.hasEtcdData = false } }
        let error = #expect(throws: SlipwayError.self) { try model.plan() }
        #expect(error?.code == .refused)
        #expect(error?.cause.contains(Self.controlPlane[0]) == true && error?.cause.contains(Self.controlPlane[1]) == true)
    }

    // MARK: Scaling

    @Test func scalingUpAddsMembersOneAtATime() throws {
        var model = try converged(1)
        model.desired = cluster(3)
        let plan = try model.plan()
        let joins = plan.steps.filter { $0.action.name == .joinEtcd }
        #expect(joins.map(\.address.name) == ["demo-control-plane-b-2", "demo-control-plane-c-3"])
        #expect(joins[1].after.contains(joins[0].id))
        #expect(joins.allSatisfy { $0.tokens == [.etcdMembership] && $0.guards == [.etcdQuorum] })
        for join in joins {
            let api = try #require(plan.steps.first { $0.id == "service/\(join.address.name)/api#start-services" })
            #expect(api.after.contains(join.id), "no API server on a learner")
        }
        #expect(!plan.steps.contains { $0.address.name.hasPrefix("demo-control-plane-a-1") }, "\(plan.steps.map(\.id))")
        #expect(!plan.steps.contains { if case .etcd(.formEtcd) = $0.action { true } else { false } })
        try model.converge()
        #expect(try model.plan().isEmpty)
        #expect(model.etcdMembers.count == 3)
    }

    @Test func scalingDownRemovesMemberBeforeItsMachine() throws {
        var model = try converged()
        model.desired.spec.controlPlane.count = 1
        model.desired.spec.controlPlane.zones = ["local-b"]
        let ids = try model.plan().steps.map(\.id)
        #expect(
            ids == [
                "node/demo-control-plane-a-1#cordon-node", "node/demo-control-plane-a-1#drain-node",
                "service/demo-control-plane-a-1/control-plane#stop-services", "etcd/demo-control-plane-a-1#leave-etcd",
                "service/demo-control-plane-a-1/node#stop-services", "node/demo-control-plane-a-1#delete-node",
                "route/demo-control-plane-a-1#delete-route", "machine/demo-control-plane-a-1#delete-machine",
                "node/demo-control-plane-c-3#cordon-node", "node/demo-control-plane-c-3#drain-node",
                "service/demo-control-plane-c-3/control-plane#stop-services", "etcd/demo-control-plane-c-3#leave-etcd",
                "service/demo-control-plane-c-3/node#stop-services", "node/demo-control-plane-c-3#delete-node",
                "route/demo-control-plane-c-3#delete-route", "machine/demo-control-plane-c-3#delete-machine",
            ])
        let second = try #require(try model.plan().steps.first { $0.id == "node/demo-control-plane-c-3#cordon-node" })
        #expect(second.after == ["machine/demo-control-plane-a-1#delete-machine"])
        try model.converge()
        #expect(try model.plan().isEmpty)
        #expect(model.etcdMembers == ["demo-control-plane-b-2"])
    }

    /// Scaling up or down ends with the same members, wherever the run is interrupted.
    @Test(arguments: [(1, 3), (3, 5), (3, 1), (5, 3)]) func interruptedScalingConverges(from: Int, to: Int) throws {
        var grown = try converged(from)
        grown.desired = cluster(to)
        let start = grown
        try grown.converge()
        let count = try start.plan().steps.count
        for cut in 0...count {
            var model = start
            for step in try model.plan().steps.prefix(cut) { model.perform(step) }
            try model.converge()
            #expect(try model.plan().isEmpty, "interrupted after \(cut) steps")
            #expect(model.etcdMembers.sorted() == grown.etcdMembers.sorted(), "interrupted after \(cut) steps")
            #expect(model.state.machines.keys.sorted() == grown.state.machines.keys.sorted())
        }
    }

    // MARK: Repair

    @Test func lostNodeIsRemovedFromEtcdAndReplacedUnderNewName() throws {
        var model = try converged()
        model.observation.cloud.machines.removeAll { $0.name == Self.controlPlane[0] }
        model.observation.hosts[Self.controlPlane[0]] = nil
        let plan = try model.plan()
        let leave = try #require(plan.steps.first { $0.action.name == .leaveEtcd })
        let join = try #require(plan.steps.first { $0.action.name == .joinEtcd })
        #expect(leave.address.name == Self.controlPlane[0] && join.address.name == "demo-control-plane-a-4")
        #expect(join.after.contains(leave.id))
        #expect(!plan.steps.contains { $0.id.hasSuffix("stop-services") }, "the lost machine can't be reached")
        try model.converge()
        #expect(try model.plan().isEmpty)
        #expect(model.etcdMembers.sorted() == ["demo-control-plane-a-4", "demo-control-plane-b-2", "demo-control-plane-c-3"])
    }

    @Test func repairPrecedesOtherMembershipChanges() throws {
        var model = try converged()
        model.desired = cluster(1)
        model.observation.cloud.machines.removeAll { $0.name == Self.controlPlane[0] }
        model.observation.hosts[Self.controlPlane[0]] = nil
        #expect(try model.plan().steps.filter { $0.action.name == .leaveEtcd }.map(\.address.name) == [Self.controlPlane[0]])
        // The same command does both.
        try model.converge()
        #expect(model.state.machines.values.count { $0.role == .controlPlane } == 1)
        #expect(try model.plan().isEmpty)
    }

    /// Etcd would be bootstrapped with no members, and no later plan would bootstrap it again.
    @Test func repairDoesNotCreateACluster() throws {
        let model = ModelCluster(cluster(3))
        #expect(try Planner.repair(model.input).isEmpty)
        #expect(try !model.plan().isEmpty)
    }

    /// Scaling from three to one was interrupted after the last machine was deleted, but before that was recorded.
    @Test func deletedFormerMemberIsOnlyRemovedFromTheState() throws {
        var model = try converged()
        model.desired.spec.controlPlane.count = 1
        let all = try model.plan().steps
        for step in all.dropLast() { model.perform(step) }
        guard let last = all.last, last.action.name == .deleteMachine else { return #expect(Bool(false), "\(all.map(\.id))") }
        model.observation.cloud.machines.removeAll { $0.name == last.address.name }
        model.observation.hosts[last.address.name] = nil
        try model.converge()
        #expect(try model.plan().isEmpty)
        #expect(model.state.machines.values.count { $0.role == .controlPlane } == 1)
    }

    @Test func nodeThatLostItsDataRejoinsAsNewMember() throws {
        var model = try converged()
        model.change(Self.controlPlane[1]) { facts in
            facts.hasEtcdData = false
            facts.services[.etcd] = .failed
            facts.etcd = nil
        }
        let plan = try model.plan()
        let ids = plan.steps.filter { $0.action.kind == .etcd }.map(\.id)
        #expect(ids == ["etcd/\(Self.controlPlane[1])#leave-etcd", "etcd/\(Self.controlPlane[1])#join-etcd"])
        try model.converge()
        #expect(try model.plan().isEmpty)
    }

    @Test func lossOfAMajorityOfMachinesIsRefused() throws {
        var model = try converged()
        model.observation.cloud.machines.removeAll { Self.controlPlane.prefix(2).contains($0.name) }
        let error = #expect(throws: SlipwayError.self) { try model.plan() }
        #expect(error?.code == .refused)
        #expect(error?.cause.contains("2 of 3 members") == true)
    }
}
