import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests replacing control plane machines.
@Suite struct RollControlPlaneTests {
    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-b-2", "demo-control-plane-c-3"]
    private static let replacements = ["demo-control-plane-a-4", "demo-control-plane-b-5", "demo-control-plane-c-6"]

    /// Returns a converged cluster whose spec then changes the control plane's instance type.
    private func outdated(workers: Int = 1) throws -> ModelCluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        var model = ModelCluster(cluster)
        try model.converge()
        model.desired.spec.controlPlane.instanceType = "local.medium"
        return model
    }

    private func controlPlane(_ model: ModelCluster) -> [String] {
        model.state.machines.values.filter { $0.role == .controlPlane }.map(\.name).sorted()
    }

    @Test func updateOnlyWarnsThatARollIsNeeded() throws {
        let plan = try outdated().plan()
        #expect(plan.isEmpty)
        #expect(plan.warnings.count == 1)
        #expect(plan.warnings[0].contains("\(Self.controlPlane.joined(separator: ", ")): instanceType: local.small -> local.medium"))
    }

    @Test func nodesAreReplacedOneAtATimeNewBeforeOld() throws {
        let plan = try Planner.roll(outdated().input, .differing)
        var chain: [String] = []
        for (old, new) in zip(Self.controlPlane, Self.replacements) {
            chain += [
                "machine/\(new)#create-machine", "host/\(new)#install-content", "etcd/\(new)#join-etcd",
                "service/\(new)/api#start-services",
                "node/\(new)#admit-node", "node/\(new)#validate-node", "node/\(old)#cordon-node", "node/\(old)#drain-node",
                "service/\(old)/control-plane#stop-services", "etcd/\(old)#leave-etcd", "service/\(old)/node#stop-services",
                "node/\(old)#delete-node", "machine/\(old)#delete-machine",
            ]
        }
        let steps = Dictionary(uniqueKeysWithValues: plan.steps.map { ($0.id, $0) })
        func precedes(_ before: String, _ after: String) -> Bool {
            before == after || steps[after]?.after.contains { precedes(before, $0) } == true
        }
        for (before, after) in zip(chain, chain.dropFirst()) { #expect(precedes(before, after), "\(before) before \(after)") }
        #expect(plan.notes?.contains { $0.contains("3 of 3 machines replaced, one after the other") } == true)
        let desiredMachines = plan.newMachines
        #expect(desiredMachines.map(\.replaces) == Self.controlPlane && desiredMachines.allSatisfy { $0.instanceType == "local.medium" })
        #expect(!plan.steps.contains { $0.address.name.contains("nodes") }, "the workers are left alone")
    }

    /// Wherever the roll is interrupted, rerunning it ends with the same control plane. Etcd never has too few members or more than one
    /// extra, and no name is used twice.
    @Test func everyPrefixConvergesAndEtcdNeverHasFewerMembers() throws {
        let start = try outdated()
        let count = try Planner.roll(start.input, .differing).steps.count
        for cut in 0...count {
            var model = start
            for step in try Planner.roll(model.input, .differing).steps.prefix(cut) { model.perform(step) }
            for step in try Planner.roll(model.input, .differing).steps {
                model.perform(step)
                #expect((3...4).contains(model.etcdMembers.count), "interrupted after \(cut), at \(step.id): \(model.etcdMembers)")
            }
            #expect(controlPlane(model) == Self.replacements, "interrupted after \(cut) steps")
            #expect(model.etcdMembers.sorted() == Self.replacements, "interrupted after \(cut) steps")
            #expect(try Planner.roll(model.input, .differing).isEmpty)
            let update = try model.plan()
            #expect(update.isEmpty && update.warnings.isEmpty)
            #expect(model.observation.cluster.nodes.allSatisfy { !$0.isMarkedByRoll })
        }
    }

    /// Wherever the roll is interrupted, the selected machine gets exactly one replacement.
    @Test func selectedNodeIsReplacedOnlyOnce() throws {
        var start = try outdated()
        start.desired.spec.controlPlane.instanceType = "local.small"
        let asked = RollSelection.machine(Self.controlPlane[1])
        let count = try Planner.roll(start.input, asked).steps.count
        for cut in 0..<count {
            var model = start
            for step in try Planner.roll(model.input, asked).steps.prefix(cut) { model.perform(step) }
            // If the machine is already deleted, an update does the rest.
            guard model.state.machines[Self.controlPlane[1]] != nil else { continue }
            for step in try Planner.roll(model.input, asked).steps { model.perform(step) }
            let left = controlPlane(model)
            #expect(
                left.count == 3 && left.contains(Self.controlPlane[0]) && left.contains(Self.controlPlane[2]),
                "interrupted after \(cut): \(left)")
            #expect(model.state.highWater[MachineRole.controlPlanePool] == 4, "interrupted after \(cut)")
        }
    }

    /// The user abandons an interrupted roll. An update ends with three control plane nodes, old or new.
    @Test func updateAfterInterruptedRollRemovesSurplusMachines() throws {
        let start = try outdated()
        let count = try Planner.roll(start.input, .differing).steps.count
        for cut in 0...count {
            var model = start
            for step in try Planner.roll(model.input, .differing).steps.prefix(cut) { model.perform(step) }
            try model.converge()
            #expect(controlPlane(model).count == 3 && model.etcdMembers.sorted() == controlPlane(model), "interrupted after \(cut) steps")
            #expect(try model.plan().isEmpty, "interrupted after \(cut) steps")
            #expect(model.observation.cluster.nodes.allSatisfy { !$0.isMarkedByRoll })
        }
    }

    @Test func upToDateNodeCanBeSelected() throws {
        var model = try outdated()
        model.desired.spec.controlPlane.instanceType = "local.small"
        let plan = try Planner.roll(model.input, .machine(Self.controlPlane[1]))
        #expect(plan.newMachines.map(\.name) == ["demo-control-plane-b-4"])
        #expect(plan.steps.filter { $0.action.name == .deleteMachine }.map(\.address.name) == [Self.controlPlane[1]])
    }

    @Test func poolsAreRolledAfterTheControlPlane() throws {
        var model = try outdated(workers: 2)
        model.desired.spec.pools[0].instanceType = "local.medium"
        let plan = try Planner.roll(model.input, .differing)
        let first = try #require(plan.steps.first { $0.action.name == .createMachine && $0.address.name.contains("nodes") })
        #expect(first.after.contains("machine/\(Self.controlPlane[2])#delete-machine"))
        let onlyControlPlane = try Planner.roll(model.input, .pool(MachineRole.controlPlanePool))
        #expect(!onlyControlPlane.steps.contains { $0.address.name.contains("nodes") })
        let onlyWorkers = try Planner.roll(model.input, .pool("nodes"))
        #expect(!onlyWorkers.steps.contains { $0.address.name.contains("control-plane") })
    }

    @Test func lostNodeIsReplacedBeforeAnyIsRolled() throws {
        var model = try outdated()
        model.observation.cloud.machines.removeAll { $0.name == Self.controlPlane[0] }
        model.observation.hosts[Self.controlPlane[0]] = nil
        let plan = try Planner.roll(model.input, .differing)
        #expect(plan.steps.filter { $0.action.name == .leaveEtcd }.map(\.address.name) == [Self.controlPlane[0]])
        #expect(plan.newMachines.map(\.name) == [Self.replacements[0]])
    }

    @Test func unreachableNodeLeavesEtcdAndIsStoppedThroughTheCloud() throws {
        var model = try outdated()
        model.observation.hosts[Self.controlPlane[0]] = .unreachable(reason: "no answer")
        model.node(Self.controlPlane[0]) { $0.conditions = [.init(type: "Ready", status: "Unknown")] }
        let ids = try Planner.roll(model.input, .differing).steps.map(\.id)
        #expect(!ids.contains("node/\(Self.controlPlane[0])#drain-node"))
        let leave = try #require(ids.firstIndex(of: "etcd/\(Self.controlPlane[0])#leave-etcd"))
        let stop = try #require(ids.firstIndex(of: "machine/\(Self.controlPlane[0])#stop-machine"))
        #expect(leave < stop, "a member that is only stopped still counts")
    }

    /// Both SSH and the API check fail. The API would have shown that the node is healthy.
    @Test(arguments: 1...2) func unreachableNodeIsNotPresumedDeadWhileAPIIsDown(silent: Int) throws {
        var model = try outdated()
        model.desired.spec.controlPlane.instanceType = "local.small"
        model.desired.spec.controlPlane.count = 3 - silent
        var blind = model
        for name in Self.controlPlane.suffix(silent) { blind.observation.hosts[name] = .unreachable(reason: "no answer") }
        blind.observation.cluster = ClusterObservation(api: APIHealth(status: .notReady))
        let first = try blind.plan()
        let removals: Set<Action.Name> = [.leaveEtcd, .stopMachine, .deleteMachine]
        #expect(first.isDeferred && !first.steps.contains { removals.contains($0.action.name) }, "\(first.steps.map(\.id))")
        for step in first.steps { blind.perform(step) }
        blind.observation = model.observation
        try blind.converge()
        #expect(controlPlane(blind) == Self.controlPlane.suffix(3 - silent), "the oldest are removed")
    }

    /// Happens when a run is interrupted between stopping a machine and removing its member. Removing a member needs a quorum.
    @Test func stoppedMemberNeededForQuorumIsStartedBeforeItLeaves() throws {
        var model = try outdated()
        model.desired.spec.controlPlane.instanceType = "local.small"
        model.desired.spec.controlPlane.count = 1
        for index in model.observation.cloud.machines.indices
        where Self.controlPlane.dropLast().contains(model.observation.cloud.machines[index].name) {
            model.observation.cloud.machines[index].status = .stopped
            model.observation.hosts[model.observation.cloud.machines[index].name] = nil
        }
        model.change(Self.controlPlane[2]) { $0.etcd = nil }
        let plan = try model.plan()
        #expect(plan.steps.filter { $0.action.name == .startMachine }.map(\.address.name).sorted() == Self.controlPlane.dropLast())
        #expect(!plan.steps.contains { $0.action.name == .leaveEtcd })
    }

    /// A new node that never became ready leaves etcd before it's deleted, because a stopped member counts against the quorum.
    @Test func abandonedNewNodeLeavesEtcdFirst() throws {
        var model = try outdated()
        for step in try Planner.roll(model.input, .differing).steps.prefix(6) { model.perform(step) }
        let plan = Planner.giveUp(model.input, made: [Self.replacements[0]])
        #expect(
            plan.steps.map(\.action.name) == [.leaveEtcd, .stopMachine, .deleteNode, .deleteRoute, .deleteMachine],
            "\(plan.steps.map(\.id))")
    }
}
