import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests that an unhealthy machine can always be replaced, and never blocks other machines.
@Suite struct UnhealthyMachineTests {
    private static let worker = "demo-nodes-a-1"
    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-b-2", "demo-control-plane-c-3"]

    enum MachineFault: CaseIterable {
        case withoutLogin, deadKubelet, silent

        func inject(_ machine: String, _ model: inout ModelCluster) {
            if self != .deadKubelet { model.observation.hosts[machine] = .unreachable(reason: "no answer") }
            if self != .withoutLogin { model.node(machine) { $0.conditions = [.init(type: "Ready", status: "Unknown")] } }
        }
    }

    private func converged(workers: Int = 2, controlPlane: Int = 1) throws -> ModelCluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.controlPlane.count = controlPlane
        if controlPlane > 1 { cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"] }
        var model = ModelCluster(cluster)
        try model.converge()
        return model
    }

    private func actions(on machine: String, _ plan: Plan) -> [Action.Name] {
        plan.steps.filter { $0.address.name.split(separator: "/").first.map(String.init) == machine }.map(\.action.name)
    }

    /// Returns the IDs of all steps that a step transitively depends on.
    private func ancestors(of id: String, _ plan: Plan) throws -> Set<String> {
        let steps = Dictionary(uniqueKeysWithValues: plan.steps.map { ($0.id, $0) })
        var found: Set<String> = []
        var queue = try #require(steps[id], "\(id)").after
        while let next = queue.popLast() {
            if found.insert(next).inserted { queue += steps[next]?.after ?? [] }
        }
        return found
    }

    /// Stopping through the cloud needs no login, and terminates the containers before Kubernetes starts the same pods elsewhere.
    @Test(arguments: [MachineFault.withoutLogin, .deadKubelet]) func workerIsDrainedAndStoppedThroughTheCloud(_ fault: MachineFault) throws
    {
        var model = try converged()
        fault.inject(Self.worker, &model)
        let plan = try Planner.roll(model.input, .machine(Self.worker))
        #expect(
            actions(on: Self.worker, plan) == [
                .taintNode, .cordonNode, .drainNode, .stopMachine, .deleteNode, .deleteRoute, .deleteMachine,
            ])
        #expect(try ancestors(of: "node/\(Self.worker)#delete-node", plan).contains("machine/\(Self.worker)#stop-machine"))
        for step in plan.steps { model.perform(step) }
        #expect(model.state.machines[Self.worker] == nil)
        #expect(try model.plan().isEmpty)
        // The steps are the same when the machine gets no replacement.
        var smaller = try converged()
        fault.inject(Self.worker, &smaller)
        smaller.desired.spec.pools = []
        #expect(
            try actions(on: Self.worker, smaller.plan()) == [
                .cordonNode, .drainNode, .stopMachine, .deleteNode, .deleteRoute, .deleteMachine,
            ])
    }

    @Test func controlPlaneNodeIsReplacedWithoutLoggingIn() throws {
        var model = try converged(controlPlane: 3)
        let unhealthy = Self.controlPlane[1]
        MachineFault.withoutLogin.inject(unhealthy, &model)
        let plan = try Planner.roll(model.input, .machine(unhealthy))
        #expect(
            actions(on: unhealthy, plan) == [.cordonNode, .drainNode, .leaveEtcd, .stopMachine, .deleteNode, .deleteRoute, .deleteMachine])
        #expect(try ancestors(of: "node/\(unhealthy)#cordon-node", plan).contains("node/demo-control-plane-b-4#validate-node"))
        for step in plan.steps { model.perform(step) }
        #expect(model.etcdMembers.sorted() == ["demo-control-plane-a-1", "demo-control-plane-b-4", "demo-control-plane-c-3"])
        #expect(try model.plan().isEmpty)
    }

    /// Etcd accepts no new member while an existing one is down, even if the rest of that machine is healthy.
    @Test func brokenEtcdMemberLeavesBeforeItsSuccessorJoins() throws {
        var model = try converged(controlPlane: 3)
        let unhealthy = Self.controlPlane[1]
        model.change(unhealthy) { facts in
            facts.services[.etcd] = .failed
            facts.etcd = nil
        }
        let plan = try Planner.roll(model.input, .machine(unhealthy))
        #expect(try ancestors(of: "etcd/demo-control-plane-b-4#join-etcd", plan).contains("etcd/\(unhealthy)#leave-etcd"))
        #expect(!actions(on: unhealthy, plan).contains(.startServices), "a machine that will be deleted is not fixed")
        for step in plan.steps { model.perform(step) }
        #expect(model.etcdMembers.count == 3 && !model.etcdMembers.contains(unhealthy))
        #expect(try model.plan().isEmpty)
    }

    @Test(arguments: MachineFault.allCases) func unhealthyMachineDoesNotBlockReplacingAnother(_ fault: MachineFault) throws {
        var model = try converged(workers: 3)
        fault.inject(Self.worker, &model)
        let other = "demo-nodes-a-2"
        let plan = try Planner.roll(model.input, .machine(other))
        let before = try ancestors(of: "machine/\(other)#delete-machine", plan)
        #expect(before.contains("node/demo-nodes-a-4#admit-node"))
        #expect(!before.contains { $0.contains("/\(Self.worker)#") || $0.contains("/\(Self.worker)/") }, "\(before.sorted())")
    }

    @Test func hungWorkerLosesItsNodeBeforeAnyDrainAndItsDiskAfterItsReplacement() throws {
        var model = try converged(workers: 3)
        MachineFault.silent.inject(Self.worker, &model)
        let plan = try Planner.roll(model.input, .all)
        let (stop, unlist) = ("machine/\(Self.worker)#stop-machine", "node/\(Self.worker)#delete-node")
        #expect(try ancestors(of: unlist, plan).contains(stop))
        #expect(try !ancestors(of: unlist, plan).contains("machine/demo-nodes-a-4#create-machine"))
        for other in ["demo-nodes-a-2", "demo-nodes-a-3"] {
            #expect(try ancestors(of: "node/\(other)#cordon-node", plan).contains(unlist))
        }
        #expect(try ancestors(of: "machine/\(Self.worker)#delete-machine", plan).contains("node/demo-nodes-a-4#admit-node"))
        #expect(plan.questions[stop] != nil, "--interactive stops no machine without a question")

        let alone = try Planner.roll(model.input, .machine(Self.worker))
        #expect(try ancestors(of: stop, alone).contains("node/demo-nodes-a-4#admit-node"), "no drain waits for it")
    }

    @Test func controlPlaneIsDrainedAfterASurplusWorkerThatIsDown() throws {
        var model = try converged(workers: 3, controlPlane: 3)
        MachineFault.silent.inject(Self.worker, &model)
        model.desired.spec.pools[0].count = 2
        let plan = try Planner.roll(model.input, .machine(Self.controlPlane[0]))
        #expect(try ancestors(of: "node/\(Self.controlPlane[0])#cordon-node", plan).contains("node/\(Self.worker)#delete-node"))
    }
}
