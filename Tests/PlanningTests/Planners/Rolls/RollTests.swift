import ClusterModel
import Engine
import Foundation
import TestSupport
import Testing

@testable import Planning

@Suite struct RollTests {
    /// Returns a converged cluster whose spec then changes the pool's instance type.
    static func outdated(_ workers: Int, zones: [String] = ["local-a"], _ update: UpdateSpec = UpdateSpec()) throws -> ModelCluster {
        var model = ModelCluster(Fixtures.cluster(workers: workers, zones: zones))
        model.desired.spec.network.podCIDR = Fixtures.cidr("10.0.0.0/8")
        model.state.desired = model.desired
        try model.converge()
        model.desired.spec.pools[0].instanceType = "local.medium"
        model.desired.spec.pools[0].update = update
        return model
    }

    private func order(_ plan: Plan, _ first: String, _ second: String) throws -> Bool {
        let ids = plan.steps.map(\.id)
        return try #require(ids.firstIndex(of: first), "\(first)") < #require(ids.firstIndex(of: second), "\(second)")
    }

    /// The example in the documentation of `WorkerRollStage`.
    @Test func poolOfFiveAlternatesBetweenZones() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2, zones: ["local-a"]))
        try model.converge()
        for (zone, count) in [("local-b", 4), ("local-c", 5)] {
            model.desired.spec.pools[0].zones.append(zone)
            model.desired.spec.pools[0].count = count
            try model.converge()
        }
        model.desired.spec.pools[0].instanceType = "local.medium"
        model.desired.spec.pools[0].update = UpdateSpec(maxSurge: .count(2))
        let plan = try Planner.roll(model.input, .differing)
        #expect(plan.newMachines.map(\.replaces) == ["a-1", "b-3", "c-5", "a-2", "b-4"].map { "demo-nodes-\($0)" })
        #expect(plan.tokens.contains(TokenGrant(.surge(pool: "nodes"), count: 2)))
    }

    @Test func updateOnlyWarnsThatARollIsNeeded() throws {
        let model = try Self.outdated(2)
        let plan = try model.plan()
        #expect(plan.isEmpty)
        #expect(plan.warnings.count == 1)
        #expect(plan.warnings[0].contains("demo-nodes-a-1, demo-nodes-a-2: instanceType: local.small -> local.medium"))
        #expect(plan.warnings[0].contains("slipway rolling-update cluster demo"))
    }

    /// A taint that keeps pods off an unhealthy machine would also keep them off its replacement.
    @Test func customLabelsCarryOverButTaintsDoNot() throws {
        var model = try Self.outdated(1)
        let taint = Taint(key: "bad-disk", value: "true", effect: .noSchedule)
        model.node("demo-nodes-a-1") { node in
            node.labels["disk"] = "ssd"
            node.labels["kubernetes.io/hostname"] = node.name
            node.labels[DesiredNode.excludeFromLoadBalancersLabel] = DesiredNode.leavingValue
            node.taints.append(taint)
        }
        let plan = try Planner.roll(model.input, .differing)
        let kept = plan.steps.compactMap { step in
            if case .cluster(.admitNode(let definition)) = step.action { definition.kept } else { nil }
        }
        #expect(kept == [CustomNodeMetadata(labels: ["disk": "ssd"])])
        #expect(plan.notes?.contains("kept from demo-nodes-a-1: label disk=ssd") == true, "\(plan.notes ?? [])")
        #expect(plan.notes?.contains { $0.hasPrefix("dropped with demo-nodes-a-1: taint \(taint)") } == true, "\(plan.notes ?? [])")
    }

    @Test func replacementGetsNewNameInSameZoneBeforeOldMachineIsDeleted() throws {
        let plan = try Planner.roll(Self.outdated(2, zones: ["local-a", "local-b"]).input, .differing)
        let desiredMachines = plan.steps.compactMap { step in
            if case .cloud(.createMachine(let definition)) = step.action { definition } else { nil }
        }
        #expect(desiredMachines.map(\.name) == ["demo-nodes-a-3", "demo-nodes-b-4"])
        #expect(desiredMachines.map(\.replaces) == ["demo-nodes-a-1", "demo-nodes-b-2"])
        #expect(desiredMachines.allSatisfy { $0.instanceType == "local.medium" })
        let old = "demo-nodes-a-1"
        let chain = [
            "node/demo-nodes-a-3#admit-node", "node/demo-nodes-a-3#validate-node", "node/\(old)#cordon-node", "node/\(old)#drain-node",
            "service/\(old)/node#stop-services", "node/\(old)#delete-node", "route/\(old)#delete-route", "machine/\(old)#delete-machine",
        ]
        for (before, after) in zip(chain, chain.dropFirst()) { #expect(try order(plan, before, after)) }
        let steps = Dictionary(uniqueKeysWithValues: plan.steps.map { ($0.id, $0) })
        for (before, after) in zip(chain, chain.dropFirst()) { #expect(steps[after]?.after.contains(before) == true, "\(after)") }
        #expect(steps[chain[2]]?.reason == Reason("instanceType", old: "local.small", new: "local.medium"))
    }

    /// An instance type can be changed in place, but a new image still needs a new machine.
    @Test func imageOrVolumeChangeReplacesMachinesEvenWithInPlaceStrategy() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 1))
        model.desired.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        model.state.desired = model.desired
        model.desired.spec.pools[0].update.strategy = .inPlace
        try model.converge()
        #expect(try Planner.roll(model.input, .differing).isEmpty)

        model.desired.spec.cloud.aws?.image = AWSImage("ami-0123456789abcdef0")
        model.desired.spec.pools[0].instanceType = "local.medium"
        let update = try model.plan()
        #expect(update.isEmpty)
        #expect(update.warnings.contains { $0.contains("slipway rolling-update cluster demo") }, "\(update.warnings)")
        let plan = try Planner.roll(model.input, .pool("nodes"))
        #expect(plan.newMachines.map(\.replaces) == ["demo-nodes-a-1"])
        #expect(!plan.steps.contains { $0.action.name == .resizeMachine })
        model.desired.spec.pools[0].instanceType = "local.small"
        let cordon = try #require(try Planner.roll(model.input, .pool("nodes")).steps.first { $0.action.name == .cordonNode })
        #expect(cordon.reason == Reason("image", old: "the default", new: "ami-0123456789abcdef0"))
        model.desired.spec.cloud.aws?.image = nil
        model.desired.spec.cloud.aws?.volumeSize = 40
        let larger = try #require(try Planner.roll(model.input, .pool("nodes")).steps.first { $0.action.name == .cordonNode })
        #expect(larger.reason == Reason("volumeSize", old: "20 GiB", new: "40 GiB"))

        // A machine with no recorded image and volume size is not assumed to be outdated.
        for name in model.state.machines.keys { model.state.machines[name]?.make = nil }
        #expect(try Planner.roll(model.input, .differing).isEmpty)
    }

    @Test func userIsPromptedOncePerMachine() throws {
        let surge = try Planner.roll(Self.outdated(2).input, .differing).questions
        #expect(
            surge == [
                "machine/demo-nodes-a-3#create-machine": "replace demo-nodes-a-1 by demo-nodes-a-3?",
                "machine/demo-nodes-a-4#create-machine": "replace demo-nodes-a-2 by demo-nodes-a-4?",
            ])
        let first = try Planner.roll(Self.outdated(1, UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(1))).input, .differing)
        #expect(first.questions == ["node/demo-nodes-a-1#cordon-node": "replace demo-nodes-a-1 by demo-nodes-a-2?"])
        let inPlace = try Planner.roll(Self.outdated(1, UpdateSpec(strategy: .inPlace)).input, .differing)
        #expect(inPlace.questions == ["node/demo-nodes-a-1#cordon-node": "stop demo-nodes-a-1 and change it?"])
        var smaller = ModelCluster(Fixtures.cluster(workers: 2))
        try smaller.converge()
        smaller.desired.spec.pools[0].count = 1
        #expect(try smaller.plan().questions == ["node/demo-nodes-a-2#cordon-node": "remove demo-nodes-a-2?"])
        #expect(try ModelCluster().plan().questions.isEmpty)
    }

    @Test func canaryIsValidatedBeforeOtherMachinesAreCreated() throws {
        let plan = try Planner.roll(Self.outdated(6, UpdateSpec(maxSurge: .count(3))).input, .differing)
        let canary = "node/demo-nodes-a-7#validate-node"
        let creates = plan.steps.filter { $0.action.name == .createMachine }
        #expect(creates.count == 6)
        #expect(!creates[0].after.contains(canary))
        for create in creates.dropFirst() { #expect(create.after.contains(canary)) }
        #expect(plan.tokens.contains(TokenGrant(.surge(pool: "nodes"), count: 3)))
    }

    /// After an interruption, a healthy new machine already exists. No second canary is needed, and the surplus machine is an old one, not
    /// the new one.
    @Test func machineFromAnInterruptedRollCounts() throws {
        var model = try Self.outdated(3)
        for step in try Planner.roll(model.input, .differing).steps where step.address.name.contains("demo-nodes-a-4") {
            model.perform(step)
        }
        let plan = try Planner.roll(model.input, .differing)
        #expect(plan.steps.count { $0.action.name == .createMachine } == 2)
        #expect(plan.steps.count { $0.action.name == .deleteMachine } == 3)
        #expect(!plan.steps.contains { $0.action.name == .validateNode })
        let update = try model.plan()
        #expect(update.steps.filter { $0.action.name == .deleteMachine }.map(\.address.name) == ["demo-nodes-a-3"])
    }

    @Test func notReadyMachineIsReplacedFirst() throws {
        var model = try Self.outdated(3)
        model.node("demo-nodes-a-3") { $0.conditions = [.init(type: "Ready", status: "Unknown")] }
        let plan = try Planner.roll(model.input, .differing)
        let first = plan.steps.first { $0.action.name == .createMachine }
        guard case .cloud(.createMachine(let definition))? = first?.action else {
            Issue.record("no machine is created")
            return
        }
        #expect(definition.replaces == "demo-nodes-a-3")
    }

    @Test func remainingUnhealthyMachinesUseUpTheBudget() throws {
        var model = try Self.outdated(3, UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(1)))
        model.desired.spec.pools[0].zones = ["local-a"]
        let resized = try #require(model.observation.cloud.machines.firstIndex { $0.name == "demo-nodes-a-2" })
        model.observation.cloud.machines[resized].instanceType = "local.medium"
        model.node("demo-nodes-a-2") { $0.conditions = [.init(type: "Ready", status: "False")] }
        let error = #expect(throws: SlipwayError.self) { try Planner.roll(model.input, .differing) }
        #expect(error?.code == .refused)
        model.desired.spec.pools[0].update.maxSurge = .count(1)
        #expect(try !Planner.roll(model.input, .differing).isEmpty)
    }

    @Test func percentagesRoundLikeKubernetesButNeverToZeroBudget() throws {
        func budget(_ surge: String, _ unavailable: String, _ count: Int) throws -> [Int] {
            let update = UpdateSpec(
                maxSurge: try #require(CountOrPercent(surge)), maxUnavailable: try #require(CountOrPercent(unavailable)))
            let budget = try RollBudget(update, count: count, unhealthy: 0, pool: "p", cluster: "c")
            return [budget.surge, budget.unavailable]
        }
        #expect(try budget("10%", "0", 50) == [5, 0])
        #expect(try budget("10%", "10%", 5) == [1, 0])
        #expect(try budget("0", "10%", 5) == [0, 1])
        #expect(try budget("0%", "0%", 3) == [0, 1])
        #expect(try budget("0", "10%", 1000) == [0, 100])
        #expect(try budget("100%", "100%", 4) == [4, 4])
        #expect(try budget("9", "0", 4) == [4, 0])
    }

    @Test func zeroSurgeDeletesBeforeCreating() throws {
        let plan = try Planner.roll(Self.outdated(2, UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(1))).input, .differing)
        #expect(try order(plan, "machine/demo-nodes-a-1#delete-machine", "machine/demo-nodes-a-3#create-machine"))
        #expect(try order(plan, "node/demo-nodes-a-3#validate-node", "node/demo-nodes-a-2#cordon-node"))
    }

    @Test func oneMachineOrAllCanBeSelected() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2))
        try model.converge()
        #expect(try Planner.roll(model.input, .differing).isEmpty)
        let one = try Planner.roll(model.input, .machine("demo-nodes-a-2"))
        #expect(one.steps.filter { $0.action.name == .deleteMachine }.map(\.address.name) == ["demo-nodes-a-2"])
        #expect(try Planner.roll(model.input, .all).steps.count { $0.action.name == .deleteMachine } == 2)
        for selection in [RollSelection.pool("none"), .machine("none")] {
            #expect(#expect(throws: SlipwayError.self) { try Planner.roll(model.input, selection) }?.code == .notFound)
        }
    }

    // MARK: Scaling down, repair

    @Test func scaleDownRemovesLeastLoadedMachineOfFullestZone() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 3, zones: ["local-a", "local-b"]))
        try model.converge()
        // Zone a has 1 and 3; 3 has more pods.
        let pods = ["demo-nodes-a-3", "demo-nodes-a-3", "demo-nodes-a-1"].enumerated().map { index, node in
            PodObservation(
                namespace: "x", name: "p\(index)", uid: "\(index)", node: node, phase: "Running", isReady: true, podIP: nil, labels: [:],
                controller: .init(kind: "ReplicaSet", name: "p"))
        }
        model.observation.cluster.workload = .init(pods: pods, budgets: [])
        model.desired.spec.pools[0].count = 2
        let plan = try model.plan()
        #expect(
            plan.steps.map(\.id) == [
                "node/demo-nodes-a-1#cordon-node", "node/demo-nodes-a-1#drain-node", "service/demo-nodes-a-1/node#stop-services",
                "node/demo-nodes-a-1#delete-node", "route/demo-nodes-a-1#delete-route", "machine/demo-nodes-a-1#delete-machine",
            ])
        #expect(plan.steps[0].reason == Reason("spec.pools[nodes].count", old: "3", new: "2"))
        for step in plan.steps { model.perform(step) }
        #expect(try model.plan().isEmpty)
    }

    @Test func removedPoolIsDrainedOneMachineAtATime() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2))
        try model.converge()
        model.desired.spec.pools = []
        let plan = try model.plan()
        #expect(plan.steps.count { $0.action.name == .drainNode } == 2)
        #expect(plan.tokens.contains(TokenGrant(.surge(pool: "nodes"), count: 1)))
        for step in plan.steps { model.perform(step) }
        #expect(model.state.machines.keys.sorted() == ["demo-control-plane-a-1"])
        #expect(try model.plan().isEmpty)
    }

    @Test(arguments: [false, true]) func lostWorkerIsReplacedUnderANewName(_ isTerminated: Bool) throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2))
        try model.converge()
        let lost = "demo-nodes-a-1"
        if isTerminated {
            let index = try #require(model.observation.cloud.machines.firstIndex { $0.name == lost })
            model.observation.cloud.machines[index].status = .terminated
        } else {
            model.observation.cloud.machines.removeAll { $0.name == lost }
        }
        model.observation.hosts[lost] = nil
        for plan in [try model.plan(), try Planner.repair(model.input)] {
            #expect(!plan.steps.contains { $0.action.name == .drainNode })
            let created = plan.steps.first { $0.action.name == .createMachine }
            guard case .cloud(.createMachine(let definition))? = created?.action else {
                Issue.record("no machine is created")
                continue
            }
            #expect(definition.name == "demo-nodes-a-3" && definition.replaces == lost)
        }
        try model.converge()
        #expect(model.state.machines.keys.sorted() == ["demo-control-plane-a-1", "demo-nodes-a-2", "demo-nodes-a-3"])
        #expect(try model.plan().isEmpty)
    }

    @Test func repairDoesNotResizePools() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2))
        try model.converge()
        for count in [1, 4] {
            model.desired.spec.pools[0].count = count
            #expect(try Planner.repair(model.input).isEmpty)
        }
    }

    @Test func rollFailsIfAMachineStatusIsUnknown() throws {
        var model = try Self.outdated(2)
        let index = try #require(model.observation.cloud.machines.firstIndex { $0.name == "demo-nodes-a-1" })
        model.observation.cloud.machines[index].status = .unknown
        let error = #expect(throws: SlipwayError.self) { try Planner.roll(model.input, .differing) }
        #expect(error?.code == .unreachable)
    }

    @Test func leftoverRollMarkersAreRemovedFromRemainingNodes() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2))
        try model.converge()
        model.node("demo-nodes-a-1") { node in
            node.unschedulable = true
            node.annotations[DesiredNode.cordonAnnotation] = "run"
        }
        // A cordon that the user set must be left alone.
        model.node("demo-nodes-a-2") { $0.unschedulable = true }
        let plan = try model.plan()
        #expect(plan.steps.map(\.id) == ["node/demo-nodes-a-1#uncordon-node"])
        model.node("demo-nodes-a-2") { $0.labels[DesiredNode.excludeFromLoadBalancersLabel] = DesiredNode.leavingValue }
        #expect(try model.plan().steps.map(\.id) == ["node/demo-nodes-a-1#uncordon-node", "node/demo-nodes-a-2#uncordon-node"])
    }

    @Test func forecastListsMovedBlockedAndLostPods() throws {
        var model = try Self.outdated(1)
        func pod(_ name: String, _ controller: String?, emptyDir: Bool = false) -> PodObservation {
            PodObservation(
                namespace: "shop", name: name, uid: name, node: "demo-nodes-a-1", phase: "Running", isReady: true, podIP: nil,
                labels: ["app": "web"], controller: controller.map { .init(kind: $0, name: "web") }, usesEmptyDir: emptyDir)
        }
        model.observation.cluster.workload = .init(
            pods: [pod("web-1", "ReplicaSet"), pod("bare", nil), pod("log", "DaemonSet"), pod("cache", "ReplicaSet", emptyDir: true)],
            budgets: [
                DisruptionBudget(
                    namespace: "shop", name: "web", selector: LabelSelector(matchLabels: ["app": "web"]), disruptionsAllowed: 0)
            ])
        let plan = try Planner.roll(model.input, .differing)
        let notes = try #require(plan.notes).joined(separator: "\n")
        #expect(notes.contains("1 of 1 machines replaced; instanceType: local.small -> local.medium"))
        #expect(plan.turns == [MachineTurn(machine: "demo-nodes-a-1", successor: "demo-nodes-a-2", applications: ["shop/web"])])
        let warnings = (plan.warnings + Planner.warnings(onBudgetsBlocking: plan, seen: model.observation)).joined(separator: "\n")
        #expect(warnings.contains("PodDisruptionBudget shop/web allows no eviction right now: web-1 on demo-nodes-a-1"))
        #expect(
            warnings.contains("pod shop/bare on demo-nodes-a-1: no controller will re-create it; the drain needs --delete-unmanaged-pods"))
        #expect(warnings.contains("shop/cache") && !warnings.contains("shop/log"))
        #expect(Planner.refusedPods(plan, workload: model.observation.cluster.workload).map(\.pod.name) == ["bare", "cache"])
    }

    @Test func forecastListsVolumesThatCannotMove() throws {
        var model = try Self.outdated(1)
        let database = PodObservation(
            namespace: "shop", name: "db-0", uid: "db", node: "demo-nodes-a-1", phase: "Running", isReady: true, podIP: nil, labels: [:],
            controller: .init(kind: "StatefulSet", name: "db"), claims: ["data"])
        func volume(_ claim: String, _ nodes: [String], isOfMachine: Bool = false) -> BoundVolume {
            BoundVolume(namespace: "shop", claim: claim, nodes: nodes, isOfMachine: isOfMachine)
        }
        let (worker, other) = ("demo-nodes-a-1", "demo-control-plane-a-1")
        model.observation.cluster.workload = .init(
            pods: [database], budgets: [],
            boundVolumes: [
                volume("data", [worker], isOfMachine: true), volume("zonal", [worker]), volume("elsewhere", [other, worker]),
                volume("lost", []),
            ])
        let own: Advice =
            "the volume of claim shop/data is on demo-nodes-a-1 itself, and its data is deleted with the machine; "
            + "shop/db-0 cannot start elsewhere"
        #expect(try Planner.roll(model.input, .differing).warnings == [own], "the new machine is in the same zone")
        model.desired.spec.pools = []
        #expect(
            try model.plan().warnings == [own, "the volume of claim shop/zonal stays in zone local-a, where no machine is left"])
    }
}
