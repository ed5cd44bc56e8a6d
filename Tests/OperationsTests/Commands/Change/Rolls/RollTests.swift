import ClusterModel
import Engine
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import TestTiers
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

    private static let made = CreatedCluster(spec()) { harness in
        harness.simulator.network(try await harness.uid) { network in
            network.pods = []
            network.deploy("web", replicas: 6, minAvailable: 5)
        }
    }

    private func withCluster<Result>(_ body: (Harness) async throws -> Result) async throws -> Result { try await Self.made.copy(body) }

    @discardableResult
    private func roll(
        _ harness: Harness, _ spec: Cluster? = RollTests.spec(type: "local.medium"), _ options: RollCluster.Options = RollCluster.Options(),
        yes: Bool = true
    ) async throws -> OperationResult {
        try await RollCluster(harness.context)("demo", spec: spec, options: options, yes: yes) { _ in }
    }

    @Test func onlyControlPlaneNodeIsResizedInPlace() async throws {
        try await withCluster { harness in
            var spec = RollTests.spec()
            spec.spec.controlPlane.instanceType = "local.medium"
            let result = try await roll(harness, spec)
            #expect(result.plan.steps.contains { $0.action.name == .resizeMachine })
            #expect(result.report?.errors.isEmpty == true && result.report?.skipped.isEmpty == true)
            #expect(try await harness.state().machines[Harness.controlPlaneNode]?.instanceType == "local.medium")
            #expect(try await harness.validate() == [:])
            #expect(try await roll(harness, spec).plan.isEmpty)
        }
    }

    private func network(_ harness: Harness) async throws -> Simulator.Network {
        let uid = try await harness.uid
        return try #require(harness.simulator.with { $0.networks[uid] })
    }

    /// Returns the pods after giving the last evicted ones, which no step waits for, time to become ready.
    private func settledPods(_ harness: Harness) async throws -> [PodObservation] {
        try await harness.clock.context.sleep(.seconds(10))
        _ = try await harness.validate()
        return try await network(harness).pods
    }

    private func expectRolled(_ harness: Harness) async throws {
        let network = try await network(harness)
        let pool = try await harness.state().machines.values.filter { $0.pool == "nodes" }
        #expect(pool.count == 3 && pool.allSatisfy { $0.instanceType == "local.medium" }, "\(pool.map(\.name))")
        #expect(harness.simulator.with { $0.machines.count } == 5, "no surge machine is left")
        #expect(network.nodes.count == 5 && network.routes.count == 5)
        #expect(!network.nodes.contains(where: isMarked))
        #expect(network.pods.count == 6 && network.pods.allSatisfy(\.isReady))
        #expect(try await harness.validate() == [:])
    }

    @Test func poolIsRolledAndSecondRunIsEmpty() async throws {
        try await withCluster { harness in
            harness.simulator.changes.clear()
            let preview = try await roll(harness, yes: false)
            #expect(preview.report == nil && preview.plan.intent == .roll)
            #expect(harness.simulator.changes.all.isEmpty)
            try await roll(harness)
            try await expectRolled(harness)
            // Up-to-date machines are untouched.
            #expect(!harness.simulator.changes.all.contains { $0.contains("demo-other-a-1") && !$0.contains("patch") })
            // The kubelet is stopped first, then the node, the route and the machine are deleted in that order.
            let changes = harness.simulator.changes.all
            func place(_ part: String) throws -> Int { try #require(changes.firstIndex { $0.contains(part) }, "\(part)") }
            let old = "demo-nodes-a-1"
            let before = try await RollTests.made.simulator
            let range = try #require(RollTests.podRange(of: old, in: before))
            let stages = [
                "run on \(old): systemctl stop kubelet", "api delete node \(old)", "deleteRoute \(range)", "deleteMachine \(old)",
            ]
            for (first, second) in zip(stages, stages.dropFirst()) { #expect(try place(first) < place(second)) }
            harness.simulator.changes.clear()
            #expect(try await roll(harness, nil).plan.isEmpty)
            #expect(try await harness.update().plan.isEmpty)
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    private func isMarked(_ node: NodeObservation) -> Bool {
        node.unschedulable || node.annotations[DesiredNode.cordonAnnotation] != nil
            || node.taints.contains { [DesiredNode.leavingTaint, DesiredNode.startupTaint].contains($0) }
    }

    private static func podRange(of machine: String, in simulator: Simulator) -> String? {
        simulator.with { $0.networks.values.first?.routes.first { $0.value == machine }?.key }
    }

    @Test func updateStoresNewTypeAndSuggestsRoll() async throws {
        try await withCluster { harness in
            let result = try await harness.update(RollTests.spec(type: "local.medium"))
            #expect(result.plan.steps.map(\.action.name) == [.storeRecoveryBundle])
            #expect(result.plan.warnings.contains { $0.contains("slipway rolling-update cluster demo") })
            #expect(try await harness.state().desired.spec.pools[0].instanceType == "local.medium")
            try await roll(harness, nil)
            try await expectRolled(harness)
        }
    }

    @Test func blockingBudgetStopsRollAndUnmarksNodes() async throws {
        try await withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 6 }
            do {
                try await roll(harness, RollTests.spec(type: "local.medium"), .init(consents: Consents(timeout: Seconds(30))))
                Issue.record("the roll went through")
            } catch let failure as RunFailure {
                let error = try #require(failure.report.errors.first)
                #expect(error.code == .refused)
                #expect(error.cause.contains("PodDisruptionBudget default/web") && error.cause.contains("default/web-"), "\(error.cause)")
            }
            let nodes = try await network(harness).nodes
            #expect(nodes.count == 6, "the new machine is kept")
            #expect(!nodes.contains(where: isMarked))
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 5 }
            try await roll(harness)
            try await expectRolled(harness)
        }
    }

    @Test(.timeLimit(.minutes(20))) func interruptedDrainUncordonsNode() async throws {
        try await withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 6 }
            harness.events.watch { [interrupt = harness.interrupt] event in
                if event.kind == .stepProgress, event.action == .drainNode { interrupt.request() }
            }
            try await expectError(.tryAgain) { try await roll(harness) }
            #expect(!harness.events.all.contains { $0.kind == .stepFailed })
            #expect(try await network(harness).nodes.contains { $0.unschedulable } == false)
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 5 }
            _ = try await RollCluster(harness.uninterrupted)("demo", spec: RollTests.spec(type: "local.medium"), yes: true) { _ in }
            try await expectRolled(harness)
        }
    }

    /// The interrupt arrives while the replacement is still unhealthy.
    @Test(.timeLimit(.minutes(20))) func interruptedWaitForNewMachineResumes() async throws {
        try await withCluster { harness in
            harness.events.watch { [interrupt = harness.interrupt, simulator = harness.simulator] event in
                guard event.action == .validateNode, let machine = event.address?.name else { return }
                if event.kind == .stepStarted { simulator.machine(machine) { $0.services[.proxy] = .failed } }
                if event.kind == .stepProgress { interrupt.request() }
            }
            try await expectError(.tryAgain) { try await roll(harness) }
            #expect(!harness.events.all.contains { $0.kind == .stepFailed })
            harness.events.watch { _ in }
            _ = try await RollCluster(harness.uninterrupted)("demo", spec: RollTests.spec(type: "local.medium"), yes: true) { _ in }
            try await expectRolled(harness)
        }
    }

    /// A rerun must not mistake the healthy replacement for the surplus machine.
    @Test func selectedMachineIsReplacedOnceDespiteBlockedDrains() async throws {
        try await withCluster { harness in
            let options = RollCluster.Options(selection: .machine("demo-nodes-a-1"), consents: Consents(timeout: Seconds(30)))
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 6 }
            for _ in 1...3 {
                await #expect(throws: RunFailure.self) { try await roll(harness, nil, options) }
                let names = try await harness.state().machines.values.filter { $0.pool == "nodes" }.map(\.name).sorted()
                #expect(names == (1...4).map { "demo-nodes-a-\($0)" })
            }
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 5 }
            try await roll(harness, nil, options)
            let names = try await harness.state().machines.values.filter { $0.pool == "nodes" }.map(\.name).sorted()
            #expect(names == (2...4).map { "demo-nodes-a-\($0)" })
            #expect(try await harness.validate() == [:])
        }
    }

    /// Replacements from the earlier attempts are not replaced again.
    @Test func rollOfAllResumesWithOriginalMachines() async throws {
        try await withCluster { harness in
            let options = RollCluster.Options(selection: .all, consents: Consents(timeout: Seconds(30)))
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 6 }
            for _ in 1...2 { await #expect(throws: RunFailure.self) { try await roll(harness, nil, options) } }
            let made = harness.simulator.with { $0.made.count }
            harness.simulator.network(try await harness.uid) { $0.budgets[0].minAvailable = 5 }
            try await roll(harness, nil, options)
            let machines = try await harness.state().machines.values
            #expect(machines.filter { $0.role == .worker }.allSatisfy { $0.pool == "nodes" ? $0.ordinal > 3 : $0.ordinal > 1 })
            #expect(harness.simulator.with { $0.made.count } - made < machines.count, "earlier replacements are kept")
            #expect(try await harness.state().rolling == nil)
            #expect(try await harness.validate() == [:])
            // Once it has finished, the same command starts a new roll.
            #expect(try await !roll(harness, nil, options, yes: false).plan.isEmpty)
        }
    }

    /// The kill comes after the new machine is created and before its node is admitted.
    @Test func manualNodeLabelsSurviveKill() async throws {
        try await withCluster { harness in
            let uid = try await harness.uid
            harness.simulator.network(uid) { network in
                for index in network.nodes.indices { network.nodes[index].labels["disk"] = "ssd" }
            }
            harness.simulator.fail { what, _ in
                what.hasPrefix("api patch node demo-nodes-a-4") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { try await roll(harness) }
            #expect(try await harness.state().machines["demo-nodes-a-4"]?.replaces == "demo-nodes-a-1")
            harness.simulator.fail(nil)
            try await roll(harness)
            let nodes = try await network(harness).nodes.filter { $0.name.contains("-nodes-") }
            #expect(nodes.count == 3 && nodes.allSatisfy { $0.labels["disk"] == "ssd" }, "\(nodes.map(\.labels))")
        }
    }

    @Test func manualCordonIsLeftAlone() async throws {
        try await withCluster { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.budgets[0].minAvailable = 6
                guard let index = network.nodes.firstIndex(where: { $0.name == "demo-other-a-1" }) else { return }
                network.nodes[index].unschedulable = true
            }
            await #expect(throws: RunFailure.self) {
                try await roll(harness, RollTests.spec(type: "local.medium"), .init(consents: Consents(timeout: Seconds(10))))
            }
            #expect(try await network(harness).nodes.filter(\.unschedulable).map(\.name) == ["demo-other-a-1"])
        }
    }

    /// Many operators cordon the old nodes before replacing them.
    @Test func manuallyCordonedNodesDoNotBlockRoll() async throws {
        try await withCluster { harness in
            harness.simulator.network(try await harness.uid) { network in
                for index in network.nodes.indices where !network.nodes[index].name.contains("-other-") {
                    network.nodes[index].unschedulable = true
                }
            }
            try await roll(harness)
            let nodes = try await network(harness).nodes
            #expect(nodes.count == 5 && nodes.filter(\.unschedulable).map(\.name) == [Harness.controlPlaneNode])
        }
    }

    /// Kubernetes rejects two taints with the same key and effect.
    @Test func editedTaintValueIsReset() async throws {
        try await withCluster { harness in
            var spec = RollTests.spec()
            spec.spec.pools[1].taints = [Taint(key: "dedicated", value: "a", effect: .noSchedule)]
            _ = try await harness.update(spec)
            harness.simulator.network(try await harness.uid) { network in
                guard let index = network.nodes.firstIndex(where: { $0.name == "demo-other-a-1" }) else { return }
                network.nodes[index].taints = [Taint(key: "dedicated", value: "c", effect: .noSchedule)]
            }
            _ = try await harness.update()
            let node = try #require(try await network(harness).nodes.first { $0.name == "demo-other-a-1" })
            #expect(node.taints == spec.spec.pools[1].taints)
        }
    }

    @Test func localVolumeRefusesRollBeforeAnyChange() async throws {
        try await withCluster { harness in
            let volume = BoundVolume(namespace: "default", claim: "data-db-0", nodes: ["demo-nodes-a-2"], isOfMachine: true)
            harness.simulator.network(try await harness.uid) { $0.boundVolumes = [volume] }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await roll(harness) }
            #expect(error.cause.contains("default/data-db-0 is on the disk of demo-nodes-a-2"), "\(error)")
            #expect(error.hint?.contains("--delete-volumes") == true)
            #expect(harness.simulator.changes.all.isEmpty)
            // The drain also detects a volume that is created after planning.
            harness.simulator.network(try await harness.uid) { $0.boundVolumes = nil }
            harness.simulator.fail { [simulator = harness.simulator] what, isAfter in
                if isAfter, what.hasPrefix("createMachine") {
                    simulator.with { contents in for uid in contents.networks.keys { contents.networks[uid]?.boundVolumes = [volume] } }
                }
                return nil
            }
            await #expect(throws: RunFailure.self) { try await roll(harness) }
            #expect(try await harness.state().machines["demo-nodes-a-2"] != nil)
            harness.simulator.fail(nil)
            try await roll(harness, RollTests.spec(type: "local.medium"), .init(consents: Consents(deletesVolumes: true)))
            #expect(try await harness.state().machines["demo-nodes-a-2"] == nil)
        }
    }

    @Test func emptyDirDataRefusesRollBeforeAnyChange() async throws {
        try await withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.deploy("cache", replicas: 3, usesEmptyDir: true) }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await roll(harness) }
            #expect(error.cause.contains("default/cache-") && error.hint?.contains("--delete-emptydir-data") == true)
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.state().desired == RollTests.spec())
            try await roll(harness, RollTests.spec(type: "local.medium"), .init(consents: Consents(deletesEmptyDirData: true)))
            #expect(try await network(harness).pods.count == 9)
        }
    }

    @Test func failedNewMachineIsRemovedOnRequest() async throws {
        try await withCluster { harness in
            harness.simulator.fail { what, _ in
                what.contains("run on demo-nodes-a-4") ? SlipwayError(.failed, doing: "acting", cause: "broken image") : nil
            }
            await #expect(throws: RunFailure.self) {
                try await roll(harness, RollTests.spec(type: "local.medium"), .init(removesOnFailure: true))
            }
            harness.simulator.fail(nil)
            #expect(try await harness.state().machines["demo-nodes-a-4"] == nil)
            #expect(harness.simulator.with { $0.machines.count } == 5)
            try await roll(harness)
            try await expectRolled(harness)
        }
    }

    /// Also checks the command that the error suggests.
    @Test(arguments: [false, true]) func unbootedMachineFromEarlierRunCanBeRemoved(_ isAskedFor: Bool) async throws {
        try await withCluster { harness in
            let new = "demo-nodes-a-4"
            harness.simulator.fail { [simulator = harness.simulator] what, isAfter in
                if isAfter, what == "createMachine \(new)" { simulator.machine(new) { $0.hangs = true } }
                return nil
            }
            let wanted = RollTests.spec(type: "local.medium")
            do {
                try await roll(harness, wanted)
                Issue.record("the roll continued without \(new)")
            } catch let failure as RunFailure {
                let advice = "slipway rolling-update cluster demo --machine \(new) --yes"
                #expect(failure.report.errors.first?.hint?.hasSuffix(advice) == true, "\(failure.report.errors)")
            }
            #expect(try await harness.state().machines[new] != nil)
            if isAskedFor {
                try await roll(harness, nil, .init(selection: .machine(new)))
            } else {
                await #expect(throws: RunFailure.self) { try await roll(harness, wanted, .init(removesOnFailure: true)) }
            }
            #expect(try await harness.state().machines[new] == nil && harness.simulator.with { $0.machines[new] } == nil)
            try await roll(harness, wanted)
            try await expectRolled(harness)
        }
    }

    /// The node still runs pods although SSH fails. That also holds if the API was down during the observation.
    @Test(arguments: [false, true]) func workerWithoutSSHIsDrainedBeforeItIsStopped(_ isAPIAway: Bool) async throws {
        try await withCluster { harness in
            let plan = try await harness.update(RollTests.spec(2), yes: false).plan
            let going = try #require(plan.steps.first { $0.action.name == .deleteMachine }?.address.name)
            harness.simulator.machine(going) { $0.hangs = true }
            if isAPIAway { harness.simulator.machine(Harness.controlPlaneNode) { $0.services[.apiserver] = .failed } }
            harness.simulator.changes.clear()
            // Without the API, the first stage repairs that, and doesn't wait for the worker.
            _ = try await harness.update(RollTests.spec(2))
            let changes = harness.simulator.changes.all
            let cordon = try #require(changes.firstIndex { $0.hasPrefix("api patch node \(going)") }, "\(changes)")
            let evict = try #require(changes.firstIndex { $0.hasPrefix("api evict") }, "\(changes)")
            let stop = try #require(changes.firstIndex(of: "stopMachine \(going)"), "\(changes)")
            let unlisted = try #require(changes.firstIndex(of: "api delete node \(going)"), "\(changes)")
            #expect(cordon < evict && evict < stop && stop < unlisted)
            #expect(try await settledPods(harness).allSatisfy(\.isReady))
        }
    }

    /// The cloud reports the stop, so the run doesn't wait for the login timeout.
    @Test(arguments: [false, true]) func newMachineThatStopsIsNoticedAndKeptOrRemoved(_ removes: Bool) async throws {
        try await withCluster { harness in
            let new = "demo-nodes-a-4"
            harness.simulator.fail { [simulator = harness.simulator] what, isAfter in
                if isAfter, ["createMachine \(new)", "startMachine \(new)"].contains(what) {
                    simulator.machine(new) { $0.record.status = .stopped }
                }
                return nil
            }
            let wanted = RollTests.spec(type: "local.medium")
            // The second run finds the machine that the first one kept, and removes it on request.
            for isSecond in [false, true] {
                let start = harness.clock.now
                do {
                    try await roll(harness, wanted, .init(removesOnFailure: removes && isSecond))
                    Issue.record("the roll continued without \(new)")
                } catch let failure as RunFailure {
                    #expect(failure.report.errors.map(\.address) == [Address(.host, new)])
                    #expect(failure.report.errors.first?.cause == "the machine stopped before Slipway could log in")
                }
                #expect(harness.clock.now.timeIntervalSince(start) < 60)
                #expect(try await network(harness).nodes.count { !$0.unschedulable && !$0.taints.contains(DesiredNode.leavingTaint) } == 5)
                #expect(try await harness.state().machines[new] != nil || (removes && isSecond))
            }
            if removes { #expect(try await harness.state().machines[new] == nil && harness.simulator.with { $0.machines[new] } == nil) }
            harness.simulator.fail(nil)
            try await roll(harness, wanted)
            #expect(try await harness.state().machines.keys.contains(new) == !removes)
        }
    }

    /// The responses were lost, and the instance type has changed since. A cloud rejects a different request with the same token.
    @Test(arguments: [MachineRole.worker]) func retriedCreateRepeatsOriginalRequest(_ role: MachineRole) async throws {
        try await withCluster { harness in
            func wanted(_ type: String) -> Cluster {
                var cluster = RollTests.spec(role == .worker ? 4 : 3, type: role == .worker ? type : "local.small")
                cluster.spec.pools[0].update.strategy = .inPlace
                guard role == .controlPlane else { return cluster }
                cluster.spec.controlPlane = ControlPlaneSpec(count: 3, zones: ["local-a"], instanceType: type)
                cluster.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
                return cluster
            }
            harness.simulator.fail { what, isAfter in
                isAfter && what.hasPrefix("createMachine") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { try await harness.update(wanted("local.small")) }
            harness.simulator.fail(nil)
            for _ in 1...2 {
                try await roll(harness, wanted("local.medium"))
                let there = harness.simulator.with { $0.machines.mapValues(\.record.instanceType) }
                #expect(try await harness.state().machines.mapValues(\.instanceType) == there)
            }
            let rolled = try await harness.state().machines.values.filter { $0.role == role && $0.pool != "other" }
            #expect(rolled.count == (role == .worker ? 4 : 3) && rolled.allSatisfy { $0.instanceType == "local.medium" })
            #expect(try await roll(harness, nil).plan.isEmpty)
        }
    }

    /// A roll that is killed before or after any change and then rerun must produce the same cluster and leak nothing.
    @Test(.tier(.sampled), arguments: [false, true]) func rollResumesAfterFailureAtAnyChange(_ afterwards: Bool) async throws {
        let total = try await withCluster { harness in
            harness.simulator.changes.clear()
            try await roll(harness)
            return harness.simulator.changes.all.count
        }
        for stop in stride(from: afterwards ? 5 : 2, through: total, by: TestDepth.isLong ? 7 : 14) {
            try await withCluster { harness in
                let count = Mutex(0)
                harness.simulator.fail { _, isAfter in
                    let number = count.withLock { count in
                        if !isAfter { count += 1 }
                        return count
                    }
                    let isDead = afterwards ? number > stop || (number == stop && isAfter) : number >= stop
                    return isDead ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
                }
                do { try await roll(harness) } catch is RunFailure {}
                harness.simulator.fail(nil)
                try await roll(harness)
                try await roll(harness)
                try await expectRolled(harness)
            }
        }
    }

    @Test func updateCleansUpAfterKilledRoll() async throws {
        try await withCluster { harness in
            harness.simulator.fail { what, _ in
                what.hasPrefix("api evict") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { try await roll(harness) }
            harness.simulator.fail(nil)
            // The update removes the surplus machine and leaves the rest to the roll.
            _ = try await harness.update(RollTests.spec(type: "local.medium"))
            let pool = try await harness.state().machines.values.filter { $0.pool == "nodes" }
            #expect(pool.count == 3 && pool.count { $0.instanceType == "local.medium" } == 1)
            #expect(try await !network(harness).nodes.contains(where: isMarked))
            try await roll(harness)
            try await expectRolled(harness)
        }
    }

    @Test func podsSurvivePoolShrinkAndRemoval() async throws {
        try await withCluster { harness in
            _ = try await harness.update(RollTests.spec(1))
            #expect(try await harness.state().machines.count == 3)
            #expect(try await settledPods(harness).allSatisfy(\.isReady))
            #expect(try await harness.validate() == [:])
            var without = RollTests.spec(1)
            without.spec.pools.removeFirst()
            _ = try await harness.update(without)
            #expect(try await harness.state().machines.keys.sorted() == [Harness.controlPlaneNode, "demo-other-a-1"])
            #expect(try await settledPods(harness).allSatisfy(\.isReady))
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func lostWorkerIsReplacedAndItsPodsRecover() async throws {
        try await withCluster { harness in
            harness.simulator.with { $0.machines["demo-nodes-a-2"] = nil }
            #expect(try await !harness.validate().isEmpty)
            let results = try await ReconcileCluster(harness.context)("demo", yes: true) { _ in }
            #expect(results.map(\.plan.intent) == [.update])
            #expect(try await harness.state().machines["demo-nodes-a-2"] == nil)
            #expect(try await harness.state().machines["demo-nodes-a-4"] != nil)
            #expect(try await harness.validate() == [:])
            #expect(try await settledPods(harness).allSatisfy(\.isReady))
            #expect(try await ReconcileCluster(harness.context)("demo", yes: true) { _ in }.isEmpty)
        }
    }

    @Test func reconcileRepairsUpdatesAndRollsInOnePlan() async throws {
        try await withCluster { harness in
            harness.simulator.with { $0.machines["demo-nodes-a-2"] = nil }
            var wanted = RollTests.spec(type: "local.medium")
            wanted.spec.pools[1].count = 2
            _ = try await ReplaceSpec(harness.context)(wanted)
            let shown = Mutex<[Plan.Intent]>([])
            _ = try await ReconcileCluster(harness.context)("demo", yes: false) { plan in shown.withLock { $0.append(plan.intent) } }
            #expect(shown.withLock { $0 } == [.roll])
            let results = try await ReconcileCluster(harness.context)("demo", yes: true) { _ in }
            #expect(results.map(\.plan.intent) == [.roll])
            #expect(try await harness.state().machines.values.allSatisfy { $0.pool != "nodes" || $0.instanceType == "local.medium" })
            #expect(try await harness.validate() == [:])
        }
    }
}
