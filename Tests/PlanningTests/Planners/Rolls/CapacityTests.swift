import ClusterModel
import Engine
import TestSupport
import Testing

@testable import Planning

/// Tests that a cluster's capacity never drops while its pools are reshaped.
@Suite struct CapacityTests {
    private static func converged(_ workers: Int) throws -> ModelCluster {
        var model = ModelCluster(Fixtures.cluster(workers: workers))
        model.desired.spec.network.podCIDR = Fixtures.cidr("10.0.0.0/8")
        model.state.desired = model.desired
        try model.converge()
        return model
    }

    /// Returns the capacity of the schedulable workers, counting a medium machine as two small ones.
    private func capacity(_ model: ModelCluster) -> Int {
        model.observation.cluster.nodes.filter { $0.isReady && !$0.unschedulable }.map { node in
            guard let entry = model.state.machines[node.name], entry.role == .worker else { return 0 }
            return entry.instanceType == "local.medium" ? 2 : 1
        }.reduce(0, +)
    }

    /// Applies the plan in a random legal order.
    private func execute(_ plan: Plan, _ model: inout ModelCluster, seed: UInt64, atLeast least: Int) throws {
        var generator = SeededGenerator(seed: seed)
        var schedule = try Schedule(plan, limits: EngineLimits(parallelism: 256))
        var running: [Step] = []
        while true {
            running += schedule.next()
            guard !running.isEmpty else { break }
            let step = running.remove(at: Int.random(in: running.indices, using: &generator))
            model.perform(step)
            schedule.finish(step.id, .done)
            #expect(capacity(model) >= least, "after \(step.id)")
        }
        #expect(schedule.isFinished)
    }

    @Test(arguments: 0..<8) func renamedPoolIsReadyBeforeTheOldOneIsDeleted(seed: UInt64) throws {
        var model = try Self.converged(4)
        model.desired.spec.pools[0].name = "workers"
        try execute(model.plan(), &model, seed: seed, atLeast: 4)
        #expect(model.state.machines.values.count { $0.pool == "workers" } == 4 && model.state.machines.count == 5)
        #expect(try model.plan().isEmpty)
    }

    /// The new machines were created by a run that was killed, and aren't ready yet.
    @Test(arguments: 0..<8) func renamedPoolKeepsCapacityAfterAKill(seed: UInt64) throws {
        var model = try Self.converged(4)
        model.desired.spec.pools[0].name = "workers"
        for step in try model.plan().steps where step.action.name == .createMachine { model.perform(step) }
        try execute(model.plan(), &model, seed: seed, atLeast: 4)
        #expect(model.state.machines.values.count { $0.pool == "workers" } == 4 && model.state.machines.count == 5)
    }

    @Test(arguments: 0..<8) func movingMachinesBetweenPoolsKeepsCapacity(seed: UInt64) throws {
        var model = try Self.converged(4)
        model.desired.spec.pools.append(PoolSpec(name: "large", zones: ["local-a"], count: 2, instanceType: "local.medium"))
        model.desired.spec.pools[0].count = 0
        try execute(model.plan(), &model, seed: seed, atLeast: 4)
        #expect(model.state.machines.values.filter { $0.role == .worker }.map(\.pool) == ["large", "large"])
    }

    @Test(arguments: 0..<8) func switchingToFewerLargerMachinesKeepsCapacity(seed: UInt64) throws {
        var model = try Self.converged(6)
        model.desired.spec.pools[0].count = 3
        model.desired.spec.pools[0].instanceType = "local.medium"
        let update = try model.plan()
        #expect(update.isEmpty, "\(update.steps.map(\.id))")
        #expect(update.warnings.contains { $0.contains("keeps 3 surplus machines") }, "\(update.warnings)")
        try execute(Planner.roll(model.input, .differing), &model, seed: seed, atLeast: 6)
        let pool = model.state.machines.values.filter { $0.role == .worker }
        #expect(pool.count == 3 && pool.allSatisfy { $0.instanceType == "local.medium" })
        #expect(try Planner.roll(model.input, .differing).isEmpty)
    }

    /// A stopped machine is drained too, and its pods are only known once it runs.
    @Test func stoppedMachinesAreStartedBeforeRemoval() throws {
        var model = try Self.converged(3)
        model.reboot()
        model.desired.spec.pools[0].count = 1
        let first = try model.plan()
        #expect(first.isDeferred && first.steps.count { $0.action.name == .startMachine } == 4)
        #expect(!first.steps.contains { $0.action.name == .deleteMachine })
        for step in first.steps { model.perform(step) }
        let rest = try model.plan()
        #expect(!rest.isDeferred)
        #expect(rest.steps.count { $0.action.name == .drainNode } == 2 && rest.steps.count { $0.action.name == .deleteMachine } == 2)
    }

    /// If each machine's steps depended on every other machine's, a thousand machines would need a million edges.
    @Test func planSizeIsLinearInMachineCount() throws {
        var model = try Self.converged(300)
        model.desired.spec.pools[0].name = "workers"
        let plan = try model.plan()
        #expect(plan.steps.map(\.after.count).reduce(0, +) < 300 * 40)
    }

    // MARK: Start

    @Test func startNeverCreatesOrRemovesAnything() throws {
        var model = try Self.converged(2)
        model.reboot()
        model.desired.spec.pools[0].name = "workers"
        model.desired.spec.pools.append(PoolSpec(name: "more", zones: ["local-a"], count: 3, instanceType: "local.small"))
        model.observation.cloud.machines.removeAll { $0.name == "demo-nodes-a-2" }
        let plan = try Planner.start(model.input)
        #expect(
            plan.steps.filter { $0.action.name == .startMachine }.map(\.address.name).sorted() == [
                "demo-control-plane-a-1", "demo-nodes-a-1",
            ])
        let changes: Set<Action.Name> = [.createMachine, .deleteMachine, .deleteNode, .deleteRoute, .removeAddon, .drainNode]
        #expect(!plan.steps.contains { changes.contains($0.action.name) }, "\(plan.steps.map(\.id))")
        #expect(!plan.steps.contains { $0.id == "node/demo-nodes-a-1#admit-node" }, "the node's pool is no longer in the spec")
        #expect(plan.warnings.contains { $0.contains("these machines are lost: demo-nodes-a-2") })
    }

    // MARK: Volumes

    private func withVolume(on machine: String) throws -> ModelCluster {
        var model = try Self.converged(3)
        model.observation.cluster.workload = .init(
            pods: [], budgets: [],
            boundVolumes: [BoundVolume(namespace: "default", claim: "data-db-0", nodes: [machine], isOfMachine: true)])
        return model
    }

    @Test func machineWithALocalVolumeIsRemovedLast() throws {
        // The newest machine would normally be removed first.
        var model = try withVolume(on: "demo-nodes-a-3")
        model.desired.spec.pools[0].count = 1
        let plan = try model.plan()
        #expect(
            plan.steps.filter { $0.action.name == .deleteMachine }.map(\.address.name).sorted() == ["demo-nodes-a-1", "demo-nodes-a-2"])
        #expect(Planner.refusedVolumes(plan, seen: model.observation).isEmpty)
    }

    @Test func localVolumeIsDeletedOnlyWhenAllowed() throws {
        var model = try withVolume(on: "demo-nodes-a-3")
        model.desired.spec.pools[0].count = 0
        var plan = try model.plan()
        #expect(Planner.refusedVolumes(plan, seen: model.observation).map(\.claim) == ["data-db-0"])
        // The volume of a lost machine no longer needs protecting.
        var lost = model.observation
        lost.cloud.machines.removeAll { $0.name == "demo-nodes-a-3" }
        #expect(Planner.refusedVolumes(plan, seen: lost).isEmpty)
        var input = model.input
        input.consents = Consents(deletesVolumes: true)
        plan = try Planner.converge(input, intent: .update)
        #expect(Planner.refusedVolumes(plan, seen: model.observation).isEmpty)
    }
}
