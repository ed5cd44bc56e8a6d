import ClusterModel
import Engine
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// Rolls, pool shrinking and repair on the simulator, with pods and disruption budgets.
@Suite struct RollTests {
    private static func spec(_ workers: Int = 3, type: String = "local.small") -> Cluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.pools[0].instanceType = type
        cluster.spec.pools.append(PoolSpec(name: "other", zones: ["local-a"], count: 1, instanceType: "local.small"))
        return cluster
    }

    private static let made = CreatedCluster(spec()) { bench in
        bench.world.network(try await bench.uid) { network in
            network.pods = []
            network.deploy("web", replicas: 6, minAvailable: 5)
        }
    }

    private func withCluster<Result>(_ body: (Bench) async throws -> Result) async throws -> Result { try await Self.made.copy(body) }

    @discardableResult
    private func roll(
        _ bench: Bench, _ spec: Cluster? = RollTests.spec(type: "local.medium"), _ options: RollCluster.Options = RollCluster.Options(),
        yes: Bool = true
    ) async throws -> OperationResult {
        try await RollCluster(bench.context)("demo", spec: spec, options: options, yes: yes) { _ in }
    }

    @Test func onlyControlPlaneNodeIsResizedInPlace() async throws {
        try await withCluster { bench in
            var spec = RollTests.spec()
            spec.spec.controlPlane.instanceType = "local.medium"
            let result = try await roll(bench, spec)
            #expect(result.plan.steps.contains { $0.action.name == .resizeMachine })
            #expect(result.report?.errors.isEmpty == true && result.report?.skipped.isEmpty == true)
            #expect(try await bench.state().machines[Bench.controlPlaneNode]?.instanceType == "local.medium")
            #expect(try await bench.validate() == [:])
            #expect(try await roll(bench, spec).plan.isEmpty)
        }
    }

    private func network(_ bench: Bench) async throws -> SimulatedWorld.Network {
        let uid = try await bench.uid
        return try #require(bench.world.with { $0.networks[uid] })
    }

    /// Returns the pods after giving the last evicted ones, which no step waits for, time to become ready.
    private func podsAtRest(_ bench: Bench) async throws -> [PodObservation] {
        try await bench.clock.context.sleep(.seconds(10))
        _ = try await bench.validate()
        return try await network(bench).pods
    }

    private func expectRolled(_ bench: Bench) async throws {
        let network = try await network(bench)
        let pool = try await bench.state().machines.values.filter { $0.pool == "nodes" }
        #expect(pool.count == 3 && pool.allSatisfy { $0.instanceType == "local.medium" }, "\(pool.map(\.name))")
        #expect(bench.world.with { $0.machines.count } == 5, "no surge machine is left")
        #expect(network.nodes.count == 5 && network.routes.count == 5)
        #expect(!network.nodes.contains(where: isMarked))
        #expect(network.pods.count == 6 && network.pods.allSatisfy(\.isReady))
        #expect(try await bench.validate() == [:])
    }

    @Test func poolIsRolledAndSecondRunIsEmpty() async throws {
        try await withCluster { bench in
            bench.world.changes.clear()
            let preview = try await roll(bench, yes: false)
            #expect(preview.report == nil && preview.plan.intent == .roll)
            #expect(bench.world.changes.all.isEmpty)
            try await roll(bench)
            try await expectRolled(bench)
            // Up-to-date machines are untouched.
            #expect(!bench.world.changes.all.contains { $0.contains("demo-other-a-1") && !$0.contains("patch") })
            // The kubelet is stopped first, then the node, the route and the machine are deleted in that order.
            let changes = bench.world.changes.all
            func place(_ part: String) throws -> Int { try #require(changes.firstIndex { $0.contains(part) }, "\(part)") }
            let old = "demo-nodes-a-1"
            let before = try await RollTests.made.world
            let range = try #require(RollTests.podRange(of: old, in: before))
            let stages = [
                "run on \(old): systemctl stop kubelet", "api delete node \(old)", "deleteRoute \(range)", "deleteMachine \(old)",
            ]
            for (first, second) in zip(stages, stages.dropFirst()) { #expect(try place(first) < place(second)) }
            bench.world.changes.clear()
            #expect(try await roll(bench, nil).plan.isEmpty)
            #expect(try await bench.update().plan.isEmpty)
            #expect(bench.world.changes.all.isEmpty)
        }
    }

    private func isMarked(_ node: NodeObservation) -> Bool {
        node.unschedulable || node.annotations[NodeDesign.cordonAnnotation] != nil
            || node.taints.contains { [NodeDesign.leavingTaint, NodeDesign.startupTaint].contains($0) }
    }

    private static func podRange(of machine: String, in world: SimulatedWorld) -> String? {
        world.with { $0.networks.values.first?.routes.first { $0.value == machine }?.key }
    }

    @Test func updateStoresNewTypeAndSuggestsRoll() async throws {
        try await withCluster { bench in
            let result = try await bench.update(RollTests.spec(type: "local.medium"))
            #expect(result.plan.steps.map(\.action.name) == [.keepRecoveryKit])
            #expect(result.plan.warnings.contains { $0.contains("slipway rolling-update cluster demo") })
            #expect(try await bench.state().desired.spec.pools[0].instanceType == "local.medium")
            try await roll(bench, nil)
            try await expectRolled(bench)
        }
    }

    @Test func blockingBudgetStopsRollAndUnmarksNodes() async throws {
        try await withCluster { bench in
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 6 }
            do {
                try await roll(bench, RollTests.spec(type: "local.medium"), .init(drain: DrainOverrides(timeout: Seconds(30))))
                Issue.record("the roll went through")
            } catch let failure as RunFailure {
                let error = try #require(failure.report.errors.first)
                #expect(error.code == .refused)
                #expect(error.cause.contains("PodDisruptionBudget default/web") && error.cause.contains("default/web-"), "\(error.cause)")
            }
            let nodes = try await network(bench).nodes
            #expect(nodes.count == 6, "the new machine is kept")
            #expect(!nodes.contains(where: isMarked))
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 5 }
            try await roll(bench)
            try await expectRolled(bench)
        }
    }

    @Test(.timeLimit(.minutes(20))) func interruptedDrainUncordonsNode() async throws {
        try await withCluster { bench in
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 6 }
            bench.events.watch { [interrupt = bench.interrupt] event in
                if event.kind == .stepProgress, event.action == .drainNode { interrupt.request() }
            }
            try await expectError(.tryAgain) { try await roll(bench) }
            #expect(!bench.events.all.contains { $0.kind == .stepFailed })
            #expect(try await network(bench).nodes.contains { $0.unschedulable } == false)
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 5 }
            _ = try await RollCluster(bench.uninterrupted)("demo", spec: RollTests.spec(type: "local.medium"), yes: true) { _ in }
            try await expectRolled(bench)
        }
    }

    /// The interrupt arrives while the replacement is still unhealthy.
    @Test(.timeLimit(.minutes(20))) func interruptedWaitForNewMachineResumes() async throws {
        try await withCluster { bench in
            bench.events.watch { [interrupt = bench.interrupt, world = bench.world] event in
                guard event.action == .validateNode, let machine = event.address?.name else { return }
                if event.kind == .stepStarted { world.machine(machine) { $0.services[.proxy] = "failed" } }
                if event.kind == .stepProgress { interrupt.request() }
            }
            try await expectError(.tryAgain) { try await roll(bench) }
            #expect(!bench.events.all.contains { $0.kind == .stepFailed })
            bench.events.watch { _ in }
            _ = try await RollCluster(bench.uninterrupted)("demo", spec: RollTests.spec(type: "local.medium"), yes: true) { _ in }
            try await expectRolled(bench)
        }
    }

    /// A rerun must not mistake the healthy replacement for the surplus machine.
    @Test func selectedMachineIsReplacedOnceDespiteBlockedDrains() async throws {
        try await withCluster { bench in
            let options = RollCluster.Options(selection: .machine("demo-nodes-a-1"), drain: DrainOverrides(timeout: Seconds(30)))
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 6 }
            for _ in 1...3 {
                await #expect(throws: RunFailure.self) { try await roll(bench, nil, options) }
                let names = try await bench.state().machines.values.filter { $0.pool == "nodes" }.map(\.name).sorted()
                #expect(names == (1...4).map { "demo-nodes-a-\($0)" })
            }
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 5 }
            try await roll(bench, nil, options)
            let names = try await bench.state().machines.values.filter { $0.pool == "nodes" }.map(\.name).sorted()
            #expect(names == (2...4).map { "demo-nodes-a-\($0)" })
            #expect(try await bench.validate() == [:])
        }
    }

    /// Replacements from the earlier attempts are not replaced again.
    @Test func rollOfAllResumesWithOriginalMachines() async throws {
        try await withCluster { bench in
            let options = RollCluster.Options(selection: .all, drain: DrainOverrides(timeout: Seconds(30)))
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 6 }
            for _ in 1...2 { await #expect(throws: RunFailure.self) { try await roll(bench, nil, options) } }
            let made = bench.world.with { $0.made.count }
            bench.world.network(try await bench.uid) { $0.budgets[0].minAvailable = 5 }
            try await roll(bench, nil, options)
            let machines = try await bench.state().machines.values
            #expect(machines.filter { $0.role == .worker }.allSatisfy { $0.pool == "nodes" ? $0.ordinal > 3 : $0.ordinal > 1 })
            #expect(bench.world.with { $0.made.count } - made < machines.count, "earlier replacements are kept")
            #expect(try await bench.state().rolling == nil)
            #expect(try await bench.validate() == [:])
            // Once it has finished, the same command starts a new roll.
            #expect(try await !roll(bench, nil, options, yes: false).plan.isEmpty)
        }
    }

    /// The kill comes after the new machine is created and before its node is admitted.
    @Test func manualNodeLabelsSurviveKill() async throws {
        try await withCluster { bench in
            let uid = try await bench.uid
            bench.world.network(uid) { network in
                for index in network.nodes.indices { network.nodes[index].labels["disk"] = "ssd" }
            }
            bench.world.fail { what, _ in
                what.hasPrefix("api patch node demo-nodes-a-4") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { try await roll(bench) }
            #expect(try await bench.state().machines["demo-nodes-a-4"]?.replaces == "demo-nodes-a-1")
            bench.world.fail(nil)
            try await roll(bench)
            let nodes = try await network(bench).nodes.filter { $0.name.contains("-nodes-") }
            #expect(nodes.count == 3 && nodes.allSatisfy { $0.labels["disk"] == "ssd" }, "\(nodes.map(\.labels))")
        }
    }

    @Test func manualCordonIsLeftAlone() async throws {
        try await withCluster { bench in
            bench.world.network(try await bench.uid) { network in
                network.budgets[0].minAvailable = 6
                guard let index = network.nodes.firstIndex(where: { $0.name == "demo-other-a-1" }) else { return }
                network.nodes[index].unschedulable = true
            }
            await #expect(throws: RunFailure.self) {
                try await roll(bench, RollTests.spec(type: "local.medium"), .init(drain: DrainOverrides(timeout: Seconds(10))))
            }
            #expect(try await network(bench).nodes.filter(\.unschedulable).map(\.name) == ["demo-other-a-1"])
        }
    }

    /// Many operators cordon the old nodes before replacing them.
    @Test func manuallyCordonedNodesDoNotBlockRoll() async throws {
        try await withCluster { bench in
            bench.world.network(try await bench.uid) { network in
                for index in network.nodes.indices where !network.nodes[index].name.contains("-other-") {
                    network.nodes[index].unschedulable = true
                }
            }
            try await roll(bench)
            let nodes = try await network(bench).nodes
            #expect(nodes.count == 5 && nodes.filter(\.unschedulable).map(\.name) == [Bench.controlPlaneNode])
        }
    }

    /// Kubernetes rejects two taints with the same key and effect.
    @Test func editedTaintValueIsReset() async throws {
        try await withCluster { bench in
            var spec = RollTests.spec()
            spec.spec.pools[1].taints = [Taint(key: "dedicated", value: "a", effect: .noSchedule)]
            _ = try await bench.update(spec)
            bench.world.network(try await bench.uid) { network in
                guard let index = network.nodes.firstIndex(where: { $0.name == "demo-other-a-1" }) else { return }
                network.nodes[index].taints = [Taint(key: "dedicated", value: "c", effect: .noSchedule)]
            }
            _ = try await bench.update()
            let node = try #require(try await network(bench).nodes.first { $0.name == "demo-other-a-1" })
            #expect(node.taints == spec.spec.pools[1].taints)
        }
    }

    @Test func localVolumeRefusesRollBeforeAnyChange() async throws {
        try await withCluster { bench in
            let volume = BoundVolume(namespace: "default", claim: "data-db-0", nodes: ["demo-nodes-a-2"], isOfMachine: true)
            bench.world.network(try await bench.uid) { $0.boundVolumes = [volume] }
            bench.world.changes.clear()
            let error = try await expectError(.refused) { try await roll(bench) }
            #expect(error.cause.contains("default/data-db-0 is on the disk of demo-nodes-a-2"), "\(error)")
            #expect(error.hint?.contains("--delete-volumes") == true)
            #expect(bench.world.changes.all.isEmpty)
            // The drain also detects a volume that is created after planning.
            bench.world.network(try await bench.uid) { $0.boundVolumes = nil }
            bench.world.fail { [world = bench.world] what, isAfter in
                if isAfter, what.hasPrefix("createMachine") {
                    world.with { contents in for uid in contents.networks.keys { contents.networks[uid]?.boundVolumes = [volume] } }
                }
                return nil
            }
            await #expect(throws: RunFailure.self) { try await roll(bench) }
            #expect(try await bench.state().machines["demo-nodes-a-2"] != nil)
            bench.world.fail(nil)
            try await roll(bench, RollTests.spec(type: "local.medium"), .init(drain: DrainOverrides(deletesVolumes: true)))
            #expect(try await bench.state().machines["demo-nodes-a-2"] == nil)
        }
    }

    @Test func emptyDirDataRefusesRollBeforeAnyChange() async throws {
        try await withCluster { bench in
            bench.world.network(try await bench.uid) { $0.deploy("cache", replicas: 3, usesEmptyDir: true) }
            bench.world.changes.clear()
            let error = try await expectError(.refused) { try await roll(bench) }
            #expect(error.cause.contains("default/cache-") && error.hint?.contains("--delete-emptydir-data") == true)
            #expect(bench.world.changes.all.isEmpty)
            #expect(try await bench.state().desired == RollTests.spec())
            try await roll(bench, RollTests.spec(type: "local.medium"), .init(drain: DrainOverrides(deletesEmptyDirData: true)))
            #expect(try await network(bench).pods.count == 9)
        }
    }

    @Test func failedNewMachineIsRemovedOnRequest() async throws {
        try await withCluster { bench in
            bench.world.fail { what, _ in
                what.contains("run on demo-nodes-a-4") ? SlipwayError(.failed, doing: "acting", cause: "broken image") : nil
            }
            await #expect(throws: RunFailure.self) {
                try await roll(bench, RollTests.spec(type: "local.medium"), .init(removesOnFailure: true))
            }
            bench.world.fail(nil)
            #expect(try await bench.state().machines["demo-nodes-a-4"] == nil)
            #expect(bench.world.with { $0.machines.count } == 5)
            try await roll(bench)
            try await expectRolled(bench)
        }
    }

    /// Also checks the command that the error suggests.
    @Test(arguments: [false, true]) func unbootedMachineFromEarlierRunCanBeRemoved(_ isAskedFor: Bool) async throws {
        try await withCluster { bench in
            let new = "demo-nodes-a-4"
            bench.world.fail { [world = bench.world] what, isAfter in
                if isAfter, what == "createMachine \(new)" { world.machine(new) { $0.hangs = true } }
                return nil
            }
            let wanted = RollTests.spec(type: "local.medium")
            do {
                try await roll(bench, wanted)
                Issue.record("the roll continued without \(new)")
            } catch let failure as RunFailure {
                let advice = "slipway rolling-update cluster demo --machine \(new) --yes"
                #expect(failure.report.errors.first?.hint?.hasSuffix(advice) == true, "\(failure.report.errors)")
            }
            #expect(try await bench.state().machines[new] != nil)
            if isAskedFor {
                try await roll(bench, nil, .init(selection: .machine(new)))
            } else {
                await #expect(throws: RunFailure.self) { try await roll(bench, wanted, .init(removesOnFailure: true)) }
            }
            #expect(try await bench.state().machines[new] == nil && bench.world.with { $0.machines[new] } == nil)
            try await roll(bench, wanted)
            try await expectRolled(bench)
        }
    }

    /// The node still runs pods although SSH fails. That also holds if the API was down during the observation.
    @Test(arguments: [false, true]) func workerWithoutSSHIsDrainedBeforeItIsStopped(_ isAPIAway: Bool) async throws {
        try await withCluster { bench in
            let plan = try await bench.update(RollTests.spec(2), yes: false).plan
            let going = try #require(plan.steps.first { $0.action.name == .deleteMachine }?.address.name)
            bench.world.machine(going) { $0.hangs = true }
            if isAPIAway { bench.world.machine(Bench.controlPlaneNode) { $0.services[.apiserver] = "failed" } }
            bench.world.changes.clear()
            // Without the API, the removal can't be planned yet. The first run repairs the API and fails on the login.
            if isAPIAway { await #expect(throws: RunFailure.self) { try await bench.update(RollTests.spec(2)) } }
            _ = try await bench.update(RollTests.spec(2))
            let changes = bench.world.changes.all
            let cordon = try #require(changes.firstIndex { $0.hasPrefix("api patch node \(going)") }, "\(changes)")
            let evict = try #require(changes.firstIndex { $0.hasPrefix("api evict") }, "\(changes)")
            let stop = try #require(changes.firstIndex(of: "stopMachine \(going)"), "\(changes)")
            let unlisted = try #require(changes.firstIndex(of: "api delete node \(going)"), "\(changes)")
            #expect(cordon < evict && evict < stop && stop < unlisted)
            #expect(try await podsAtRest(bench).allSatisfy(\.isReady))
        }
    }

    /// The cloud reports the stop, so the run doesn't wait for the login timeout.
    @Test(arguments: [false, true]) func newMachineThatStopsIsNoticedAndKeptOrRemoved(_ removes: Bool) async throws {
        try await withCluster { bench in
            let new = "demo-nodes-a-4"
            bench.world.fail { [world = bench.world] what, isAfter in
                if isAfter, ["createMachine \(new)", "startMachine \(new)"].contains(what) {
                    world.machine(new) { $0.record.status = .stopped }
                }
                return nil
            }
            let wanted = RollTests.spec(type: "local.medium")
            // The second run finds the machine that the first one kept, and removes it on request.
            for isSecond in [false, true] {
                let start = bench.clock.now
                do {
                    try await roll(bench, wanted, .init(removesOnFailure: removes && isSecond))
                    Issue.record("the roll continued without \(new)")
                } catch let failure as RunFailure {
                    #expect(failure.report.errors.map(\.address) == [Address(.host, new)])
                    #expect(failure.report.errors.first?.cause == "the machine stopped before Slipway could log in")
                }
                #expect(bench.clock.now.timeIntervalSince(start) < 60)
                #expect(try await network(bench).nodes.count { !$0.unschedulable && !$0.taints.contains(NodeDesign.leavingTaint) } == 5)
                #expect(try await bench.state().machines[new] != nil || (removes && isSecond))
            }
            if removes { #expect(try await bench.state().machines[new] == nil && bench.world.with { $0.machines[new] } == nil) }
            bench.world.fail(nil)
            try await roll(bench, wanted)
            #expect(try await bench.state().machines.keys.contains(new) == !removes)
        }
    }

    /// The responses were lost, and the instance type has changed since. A cloud rejects a different request with the same token.
    @Test(arguments: [MachineRole.worker]) func retriedCreateRepeatsOriginalRequest(_ role: MachineRole) async throws {
        try await withCluster { bench in
            func wanted(_ type: String) -> Cluster {
                var cluster = RollTests.spec(role == .worker ? 4 : 3, type: role == .worker ? type : "local.small")
                cluster.spec.pools[0].update.strategy = .inPlace
                guard role == .controlPlane else { return cluster }
                cluster.spec.controlPlane = ControlPlaneSpec(count: 3, zones: ["local-a"], instanceType: type)
                cluster.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
                return cluster
            }
            bench.world.fail { what, isAfter in
                isAfter && what.hasPrefix("createMachine") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { try await bench.update(wanted("local.small")) }
            bench.world.fail(nil)
            for _ in 1...2 {
                try await roll(bench, wanted("local.medium"))
                let there = bench.world.with { $0.machines.mapValues(\.record.instanceType) }
                #expect(try await bench.state().machines.mapValues(\.instanceType) == there)
            }
            let rolled = try await bench.state().machines.values.filter { $0.role == role && $0.pool != "other" }
            #expect(rolled.count == (role == .worker ? 4 : 3) && rolled.allSatisfy { $0.instanceType == "local.medium" })
            #expect(try await roll(bench, nil).plan.isEmpty)
        }
    }

    /// A roll that is killed before or after any change and then rerun must produce the same cluster and leak nothing.
    @Test(arguments: [false, true]) func rollResumesAfterFailureAtAnyChange(_ afterwards: Bool) async throws {
        let total = try await withCluster { bench in
            bench.world.changes.clear()
            try await roll(bench)
            return bench.world.changes.all.count
        }
        for stop in stride(from: afterwards ? 5 : 2, through: total, by: 7) {
            try await withCluster { bench in
                let count = Mutex(0)
                bench.world.fail { _, isAfter in
                    let number = count.withLock { count in
                        if !isAfter { count += 1 }
                        return count
                    }
                    let isDead = afterwards ? number > stop || (number == stop && isAfter) : number >= stop
                    return isDead ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
                }
                do { try await roll(bench) } catch is RunFailure {}
                bench.world.fail(nil)
                try await roll(bench)
                try await roll(bench)
                try await expectRolled(bench)
            }
        }
    }

    @Test func updateCleansUpAfterKilledRoll() async throws {
        try await withCluster { bench in
            bench.world.fail { what, _ in
                what.hasPrefix("api evict") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { try await roll(bench) }
            bench.world.fail(nil)
            // The update removes the surplus machine and leaves the rest to the roll.
            _ = try await bench.update(RollTests.spec(type: "local.medium"))
            let pool = try await bench.state().machines.values.filter { $0.pool == "nodes" }
            #expect(pool.count == 3 && pool.count { $0.instanceType == "local.medium" } == 1)
            #expect(try await !network(bench).nodes.contains(where: isMarked))
            try await roll(bench)
            try await expectRolled(bench)
        }
    }

    @Test func podsSurvivePoolShrinkAndRemoval() async throws {
        try await withCluster { bench in
            _ = try await bench.update(RollTests.spec(1))
            #expect(try await bench.state().machines.count == 3)
            #expect(try await podsAtRest(bench).allSatisfy(\.isReady))
            #expect(try await bench.validate() == [:])
            var without = RollTests.spec(1)
            without.spec.pools.removeFirst()
            _ = try await bench.update(without)
            #expect(try await bench.state().machines.keys.sorted() == [Bench.controlPlaneNode, "demo-other-a-1"])
            #expect(try await podsAtRest(bench).allSatisfy(\.isReady))
            #expect(try await bench.validate() == [:])
            #expect(try await bench.update().plan.isEmpty)
        }
    }

    @Test func lostWorkerIsReplacedAndItsPodsRecover() async throws {
        try await withCluster { bench in
            bench.world.with { $0.machines["demo-nodes-a-2"] = nil }
            #expect(try await !bench.validate().isEmpty)
            let results = try await ReconcileCluster(bench.context)("demo", yes: true) { _ in }
            #expect(results.map(\.plan.intent) == [.repair])
            #expect(try await bench.state().machines["demo-nodes-a-2"] == nil)
            #expect(try await bench.state().machines["demo-nodes-a-4"] != nil)
            #expect(try await bench.validate() == [:])
            #expect(try await podsAtRest(bench).allSatisfy(\.isReady))
            #expect(try await ReconcileCluster(bench.context)("demo", yes: true) { _ in }.isEmpty)
        }
    }

    @Test func reconcileRepairsThenUpdatesThenRolls() async throws {
        try await withCluster { bench in
            bench.world.with { $0.machines["demo-nodes-a-2"] = nil }
            var wanted = RollTests.spec(type: "local.medium")
            wanted.spec.pools[1].count = 2
            _ = try await ReplaceSpec(bench.context)(wanted)
            let shown = Mutex<[Plan.Intent]>([])
            _ = try await ReconcileCluster(bench.context)("demo", yes: false) { plan in shown.withLock { $0.append(plan.intent) } }
            #expect(shown.withLock { $0 } == [.roll], "the preview stands for the whole command")
            let results = try await ReconcileCluster(bench.context)("demo", yes: true) { _ in }
            #expect(results.map(\.plan.intent) == [.repair, .update, .roll])
            #expect(try await bench.state().machines.values.allSatisfy { $0.pool != "nodes" || $0.instanceType == "local.medium" })
            #expect(try await bench.validate() == [:])
        }
    }
}
