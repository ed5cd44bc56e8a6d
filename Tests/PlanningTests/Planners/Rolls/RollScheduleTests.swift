import ClusterModel
import Engine
import Foundation
import TestSupport
import TestTiers
import Testing

@testable import Planning

/// Replays a roll in random legal orders, with nodes that fail at random. The surge and availability budgets must always hold, and all
/// machines must end up replaced.
@Suite(.tier(.sampled)) struct RollScheduleTests {
    private struct Replay {
        var model: ModelCluster
        let pool: PoolSpec
        let maxMachines: Int
        let minAvailable: Int
        var broken: Set<String> = []
        var generator: SeededGenerator

        init(_ model: ModelCluster, seed: UInt64) throws {
            self.model = model
            pool = model.desired.spec.pools[0]
            let budget = try RollBudget(pool.update, count: pool.count, unhealthy: 0, pool: pool.name, cluster: "demo")
            maxMachines = pool.count + budget.surge
            minAvailable = pool.count - budget.allowed
            generator = SeededGenerator(seed: seed)
        }

        var serving: Int {
            let (machines, name) = (model.state.machines, pool.name)
            return model.observation.cluster.nodes.count { !$0.unschedulable && machines[$0.name]?.definition.pool == name && $0.isReady }
        }

        /// Stands in for the driver's check before a cordon, which `CordonTests` covers. This suite only tests the plan's guards.
        func mayCordon(_ step: Step) -> Bool {
            let nodes = model.observation.cluster.nodes
            guard let node = nodes.first(where: { $0.name == step.address.name }), node.isReady, !node.unschedulable else { return true }
            for case .poolAvailable(_, let least) in step.guards {
                let ready = nodes.filter {
                    $0.name != step.address.name && $0.isReady && !$0.unschedulable && model.state.machines[$0.name]?.pool == pool.name
                }
                if ready.count < least { return false }
            }
            return true
        }

        /// Applies the plan in a random legal order, and returns whether every step succeeded.
        mutating func run(_ plan: Plan, failing: Bool) throws -> Bool {
            var schedule = try Schedule(plan, limits: EngineLimits(parallelism: 256))
            var running: [Step] = []
            var creating = 0
            var complete = true
            while true {
                let started = schedule.next()
                creating += started.count { $0.action.name == .createMachine }
                running += started
                let machines = model.state.machines.values.count { $0.definition.pool == pool.name }
                #expect(machines + creating <= maxMachines, "surge")
                guard !running.isEmpty else { break }
                let step = running.remove(at: Int.random(in: running.indices, using: &generator))
                if step.action.name == .createMachine { creating -= 1 }
                if step.action.name == .cordonNode, !mayCordon(step) {
                    schedule.finish(step.id, .failed)
                    complete = false
                    continue
                }
                let before = step.action.name == .cordonNode ? serving : nil
                model.perform(step)
                if let before, before > serving {
                    #expect(serving >= minAvailable, "availability")
                }
                schedule.finish(step.id, .done)
                if failing, Int.random(in: 0..<40, using: &generator) == 0 { breakOne() }
                if !failing { #expect(serving >= minAvailable, "availability") }
            }
            #expect(schedule.isFinished)
            return complete
        }

        private mutating func breakOne() {
            guard let victim = model.observation.cluster.nodes.filter({ $0.name.contains("nodes") }).randomElement(using: &generator) else {
                return
            }
            broken.insert(victim.name)
            model.node(victim.name) { $0.conditions = [.init(type: "Ready", status: "Unknown")] }
        }

        mutating func fix() {
            for name in broken { model.node(name) { $0.conditions = [.init(type: "Ready", status: "True")] } }
            broken = []
        }
    }

    private static let sizes = [1, 2, 3, 5, 8, 13, 50]
    /// The daily run has each size twice.
    private static let seeds: Range<UInt64> = 0..<(TestDepth.isLong ? 60 : 14)

    private func update(_ generator: inout SeededGenerator) -> UpdateSpec {
        let choices: [(CountOrPercent, CountOrPercent)] = [
            (.count(1), .count(0)), (.count(3), .count(0)), (.count(0), .count(1)), (.count(0), .percent(25)), (.percent(10), .count(0)),
            (.count(2), .count(1)), (.percent(100), .percent(50)), (.count(0), .count(0)),
        ]
        let choice = choices.randomElement(using: &generator) ?? choices[0]
        return UpdateSpec(maxSurge: choice.0, maxUnavailable: choice.1)
    }

    private func expectAllNew(_ model: ModelCluster, zones: [String: Int]) {
        let machines = model.state.machines.values.filter { $0.pool == "nodes" }
        #expect(machines.allSatisfy { $0.instanceType == "local.medium" })
        #expect(Dictionary(grouping: machines, by: \.zone).mapValues(\.count) == zones, "each zone keeps its machine count")
        #expect(!model.observation.cluster.nodes.contains { $0.unschedulable || $0.isMarkedByRoll })
        #expect(model.observation.cloud.routes.count == model.state.machines.count)
    }

    @Test(arguments: seeds) func noLegalScheduleExceedsTheBudget(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let count = Self.sizes[Int(seed) % Self.sizes.count]
        let model = try RollTests.outdated(count, zones: ["local-a", "local-b", "local-c"], update(&generator))
        let zones = Dictionary(grouping: model.state.machines.values.filter { $0.pool == "nodes" }, by: \.zone).mapValues(\.count)
        var replay = try Replay(model, seed: seed)
        #expect(try replay.run(try Planner.roll(model.input, .differing), failing: false))
        expectAllNew(replay.model, zones: zones)
        #expect(try Planner.roll(replay.model.input, .differing).isEmpty)
    }

    @Test(arguments: seeds) func nodeFailuresStopTheRollWithinTheBudget(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed &+ 1000)
        let count = Self.sizes[Int(seed) % Self.sizes.count]
        let model = try RollTests.outdated(count, zones: ["local-a", "local-b"], update(&generator))
        var replay = try Replay(model, seed: seed)
        _ = try replay.run(try Planner.roll(model.input, .differing), failing: true)
        // Once the nodes are fixed, rerunning the command ends like an undisturbed roll.
        for _ in 0..<3 {
            replay.fix()
            let plan = try Planner.roll(replay.model.input, .differing)
            if plan.isEmpty { break }
            _ = try replay.run(plan, failing: false)
        }
        #expect(try Planner.roll(replay.model.input, .differing).isEmpty)
        #expect(replay.model.state.machines.values.count { $0.pool == "nodes" } == count)
        #expect(replay.model.state.machines.values.allSatisfy { $0.pool != "nodes" || $0.instanceType == "local.medium" })
    }

    @Test func thousandMachinesAreRolledWithinTheBudget() throws {
        let model = try RollTests.outdated(1000, zones: ["local-a", "local-b"], UpdateSpec(maxSurge: .percent(10)))
        let plan = try Planner.roll(model.input, .differing)
        #expect(plan.steps.count { $0.action.name == .createMachine } == 1000)
        #expect(plan.tokens.contains(TokenGrant(.surge(pool: "nodes"), count: 100)))
    }

    @Test func poolsAreRolledConcurrently() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2))
        model.desired.spec.pools.append(PoolSpec(name: "other", zones: ["local-a"], count: 2, instanceType: "local.small"))
        model.state.desired = model.desired
        try model.converge()
        for index in 0..<2 { model.desired.spec.pools[index].instanceType = "local.medium" }
        var schedule = try Schedule(Planner.roll(model.input, .differing), limits: .standard)
        let first = schedule.next().filter { $0.action.name == .createMachine }
        #expect(Set(first.map { $0.address.name.contains("other") }) == [false, true])
    }
}
