import ClusterModel
import Engine
import TestSupport
import Testing

@testable import Planning

/// Tests clusters that use up their pod range, which can't be changed.
@Suite struct PodRangeTests {
    /// Returns a converged cluster with room for eight machines.
    private static func converged(workers: Int, controlPlane: Int = 1) throws -> ModelCluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.network.podCIDR = Fixtures.cidr("10.244.0.0/21")
        cluster.spec.controlPlane.count = controlPlane
        var model = ModelCluster(cluster)
        try model.converge()
        return model
    }

    private static let updates: [UpdateSpec] = [
        UpdateSpec(), UpdateSpec(maxSurge: .count(3)), UpdateSpec(maxSurge: .count(2), maxUnavailable: .count(1)),
        UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(2)),
    ]

    /// Applies up to `steps` steps in a random legal order, as if the run were then killed.
    private func execute(_ plan: Plan, _ model: inout ModelCluster, steps: Int, _ generator: inout SeededGenerator) throws {
        var schedule = try Schedule(plan, limits: EngineLimits(parallelism: 256))
        var running: [Step] = []
        for _ in 0..<steps {
            running += schedule.next()
            guard !running.isEmpty else {
                #expect(schedule.isFinished, "steps that wait for each other: \(plan.steps.map(\.id))")
                return
            }
            let step = running.remove(at: Int.random(in: running.indices, using: &generator))
            model.perform(step)
            schedule.finish(step.id, .done)
            let machines = model.state.machines.values
            #expect(Set(machines.map(\.podCIDR)).count == machines.count, "two machines with one range after \(step.id)")
            for (range, machine) in model.observation.cloud.routes {
                #expect(model.state.machines[machine].map { "\($0.podCIDR)" } == range, "after \(step.id)")
            }
        }
    }

    /// However often the run is killed, repeating the command replaces all machines.
    @Test(arguments: 0..<16) func newMachineReusesTheRangeOfADeletedOne(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let update = Self.updates[Int(seed) % Self.updates.count]
        var model = try Self.converged(workers: update.maxSurge == .count(0) ? 7 : 6)
        model.desired.spec.pools[0].instanceType = "local.medium"
        model.desired.spec.pools[0].update = update
        for _ in 0..<60 {
            let plan = try Planner.roll(model.input, .differing)
            guard !plan.isEmpty else { break }
            try execute(plan, &model, steps: Int.random(in: 1...60, using: &generator), &generator)
        }
        #expect(try Planner.roll(model.input, .differing).isEmpty)
        let pool = model.state.machines.values.filter { $0.role == .worker }
        #expect(pool.count == model.desired.spec.pools[0].count && pool.allSatisfy { $0.instanceType == "local.medium" })
        #expect(model.observation.cloud.routes.count == model.state.machines.count)
    }

    @Test func controlPlaneIsRolledWithOneFreeRange() throws {
        var model = try Self.converged(workers: 4, controlPlane: 3)
        model.desired.spec.controlPlane.instanceType = "local.medium"
        model.desired.spec.pools[0].instanceType = "local.medium"
        var generator = SeededGenerator(seed: 1)
        try execute(try Planner.roll(model.input, .differing), &model, steps: .max, &generator)
        #expect(model.state.machines.count == 7 && model.state.machines.values.allSatisfy { $0.instanceType == "local.medium" })
    }

    /// The lost machine's own range is the only one available for its replacement.
    @Test func lostMachineIsReplacedWithoutAFreeRange() throws {
        var model = try Self.converged(workers: 7)
        let lost = try #require(model.state.machines["demo-nodes-a-3"])
        lose(lost.name, in: &model)
        let plan = try model.plan()
        let new = try #require(plan.newMachines.first)
        #expect(plan.newMachines.count == 1 && new.podCIDR == lost.podCIDR)
        let create = try #require(plan.steps.first { $0.action.name == .createMachine })
        #expect(create.after.contains("machine/\(lost.name)#delete-machine"))
        var generator = SeededGenerator(seed: 1)
        try execute(plan, &model, steps: .max, &generator)
        #expect(try model.plan().isEmpty && model.observation.cloud.routes["\(new.podCIDR)"] == new.name)
    }

    private func lose(_ name: String, in model: inout ModelCluster) {
        model.observation.cloud.machines.removeAll { $0.name == name }
        model.observation.hosts[name] = nil
    }

    @Test func replacementsLeaveARangeForALostMachine() throws {
        var model = try Self.converged(workers: 3, controlPlane: 3)
        lose("demo-nodes-a-3", in: &model)
        let before = Set(model.state.machines.keys)
        var generator = SeededGenerator(seed: 1)
        try execute(try Planner.roll(model.input, .all), &model, steps: .max, &generator)
        #expect(model.state.machines.count == 6 && before.isDisjoint(with: model.state.machines.keys))
    }

    @Test func controlPlaneNodeReusesTheRangeOfALostWorker() throws {
        var model = try Self.converged(workers: 6)
        lose("demo-nodes-a-3", in: &model)
        model.desired.spec.controlPlane.count = 3
        model.desired.spec.pools[0].count = 4
        var generator = SeededGenerator(seed: 1)
        try execute(try model.plan(), &model, steps: .max, &generator)
        #expect(try model.plan().isEmpty && model.state.machines.count == 7)
    }

    // MARK: Refusals

    private func refusal(_ body: () throws -> Plan) throws -> SlipwayError {
        do {
            _ = try body()
        } catch let error as SlipwayError {
            #expect(error.code == .invalidSpec)
            return error
        }
        Issue.record("planning was not refused")
        throw CancellationError()
    }

    @Test func rollWithoutAFreeRangeNeedsZeroSurge() throws {
        var model = try Self.converged(workers: 7)
        model.desired.spec.pools[0].instanceType = "local.medium"
        let error = try refusal { try Planner.roll(model.input, .differing) }
        #expect(error.cause == "10.244.0.0/21 has no free /24 left")
        #expect(error.hint?.hasSuffix("spec.pools[nodes].update.maxSurge: 0") == true)
        model.desired.spec.pools[0].update.maxSurge = .count(0)
        #expect(try Planner.roll(model.input, .differing).newMachines.count == 7)
    }

    @Test func removingAWorkerFreesARangeForTheControlPlane() throws {
        var model = try Self.converged(workers: 5, controlPlane: 3)
        model.desired.spec.controlPlane.instanceType = "local.medium"
        let error = try refusal { try Planner.roll(model.input, .differing) }
        #expect(error.hint?.hasPrefix("free a pod range first: lower spec.pools[].count") == true)
        model.desired.spec.pools[0].count = 4
        try model.converge()
        #expect(try Planner.roll(model.input, .differing).newMachines.count == 3)
    }

    @Test func tooManyNewMachinesMustBeAddedInSteps() throws {
        var model = try Self.converged(workers: 4)
        model.desired.spec.pools.append(PoolSpec(name: "large", zones: ["local-a"], count: 4, instanceType: "local.medium"))
        model.desired.spec.pools[0].count = 0
        let error = try refusal { try model.plan() }
        #expect(error.cause == "10.244.0.0/21 has a free /24 for only 3 of the new machines")
        #expect(error.hint?.hasSuffix("change spec.pools[].count in several steps") == true)
        model.desired.spec.pools[0].count = 1
        model.desired.spec.pools[1].count = 3
        try model.converge()
        model.desired.spec.pools[0].count = 0
        model.desired.spec.pools[1].count = 4
        try model.converge()
        #expect(model.state.machines.values.filter { $0.role == .worker }.map(\.pool) == ["large", "large", "large", "large"])
    }

    @Test func outdatedPoolMustShrinkAtItsOldSizeToFreeRanges() throws {
        var model = try Self.converged(workers: 5, controlPlane: 3)
        model.desired.spec.controlPlane.instanceType = "local.medium"
        model.desired.spec.pools[0].instanceType = "local.medium"
        model.desired.spec.pools[0].count = 2
        let error = try refusal { try Planner.roll(model.input, .differing) }
        #expect(error.hint?.hasPrefix("set spec.pools[nodes].instanceType back") == true)
        model.desired.spec.pools[0].instanceType = "local.small"
        try model.converge()
        model.desired.spec.pools[0].instanceType = "local.medium"
        #expect(try Planner.roll(model.input, .differing).newMachines.count == 5)
    }
}
