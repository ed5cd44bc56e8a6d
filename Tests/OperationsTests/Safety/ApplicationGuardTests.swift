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

/// How commands protect applications, and how an operator gets past that. The harness's monitor counts ready pods throughout.
@Suite struct ApplicationGuardTests {
    private static func spec(workers: Int = 2, _ change: (inout PoolSpec) -> Void = { _ in }) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers)
        change(&cluster.spec.pools[0])
        return cluster
    }

    private static func emptyCluster(_ spec: Cluster) -> CreatedCluster {
        CreatedCluster(spec) { harness in harness.simulator.network(try await harness.uid) { $0.pods = [] } }
    }

    private static func twoPools(_ change: (inout PoolSpec) -> Void = { _ in }) -> Cluster {
        var cluster = spec(workers: 1, change)
        cluster.spec.pools.append(cluster.spec.pools[0])
        cluster.spec.pools[1].name = "other"
        return cluster
    }

    private static let one = emptyCluster(spec(workers: 1))
    private static let two = emptyCluster(spec())
    private static let three = emptyCluster(spec(workers: 3))
    private static let pools = emptyCluster(twoPools())
    private static let taint = Taint(key: "dedicated", value: "x", effect: .noExecute)

    private static func resize(_ pool: inout PoolSpec) { pool.instanceType = "local.medium" }

    private static func resizeInPlace(_ pool: inout PoolSpec) {
        resize(&pool)
        pool.update.strategy = .inPlace
    }

    private func deploy(
        _ harness: Harness, _ name: String = "web", kind: Simulator.Workload.Kind = .deployment, replicas: Int = 2, on nodes: [String] = [],
        minAvailable: Int? = nil, _ change: (inout Simulator.Workload) -> Void = { _ in }
    ) async throws {
        var workload = Simulator.Workload(name, kind: kind, replicas: replicas)
        change(&workload)
        harness.simulator.network(try await harness.uid) { [workload] in $0.deploy(workload, on: nodes, minAvailable: minAvailable) }
    }

    @discardableResult
    private func roll(_ harness: Harness, _ spec: Cluster, consents: Consents = Consents(), yes: Bool = true) async throws -> Plan {
        harness.simulator.monitor?.beginCommand()
        return try await RollCluster(harness.context)("demo", spec: spec, options: .init(consents: consents), yes: yes) { _ in }.plan
    }

    private func refusal(_ body: () async throws -> Void) async throws -> SlipwayError {
        let failure = await #expect(throws: RunFailure.self) { try await body() }
        let error = try #require(failure?.report.errors.first)
        #expect(error.code == .refused, "\(error)")
        return error
    }

    private func readyPods(_ harness: Harness) -> [PodObservation] {
        harness.simulator.with { $0.networks.values.flatMap(\.pods) }.filter(\.isServing)
    }

    private var skipping: Consents {
        var consents = Consents()
        consents.skipsPodWait = true
        return consents
    }

    // MARK: The last pod

    @Test(arguments: [false, true]) func rerunsLoseNoFurtherPodWhileNewPodsCannotStart(isInPlace: Bool) async throws {
        try await Self.three.copy { harness in
            try await deploy(harness, replicas: 3) { $0.canStart = false }
            let spec = Self.spec(workers: 3, isInPlace ? Self.resizeInPlace : Self.resize)
            var counts: [Int] = []
            for _ in 1...3 {
                let error = try await refusal { try await roll(harness, spec) }
                #expect(error.cause.contains("Deployment default/web") && error.cause.contains("CreateContainerConfigError"), "\(error)")
                #expect(error.hint?.contains("annotate --namespace default deployment web slipway.dev/allow-downtime=true") == true)
                counts.append(readyPods(harness).count)
            }
            // In place, the pod that can't start is on a node that is still to be drained, and that node may be the cause.
            #expect(isInPlace ? counts.allSatisfy { $0 >= 1 } : counts == [2, 2, 2], "\(counts)")
            harness.simulator.network(try await harness.uid) { $0.workloads["web"]?.canStart = true }
            try await roll(harness, spec)
            #expect(readyPods(harness).count == 3)
        }
    }

    @Test(arguments: ["flag", "annotation"]) func operatorGetsPastTheGuard(way: String) async throws {
        try await Self.two.copy { harness in
            try await deploy(harness) { $0.canStart = false }
            _ = try await refusal { try await roll(harness, Self.spec(Self.resize)) }
            if way == "annotation" {
                harness.simulator.network(try await harness.uid) {
                    $0.workloads["web"]?.annotations[Application.exemptionAnnotation] = "true"
                }
            }
            try await roll(harness, Self.spec(Self.resize), consents: way == "flag" ? skipping : Consents())
            #expect(try await harness.state().machines.values.count { $0.instanceType == "local.medium" } == 2)
            let warning = "1 application was running before, and 1 is not running now: Deployment default/web"
            #expect(harness.events.all.contains { $0.message == warning } == (way == "flag"))
        }
    }

    @Test func applicationThatIsAlreadyDownBlocksNothing() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness, "broken") { $0.neverReady = 2 }
            try await deploy(harness, "web")
            try await deploy(harness, "db", kind: .statefulSet)
            try await roll(harness, Self.spec(Self.resize))
            #expect(harness.events.all.last?.message == "2 applications were running before, and all are running now")
        }
    }

    @Test func deadMachineWithTheLastReadyPodIsReplaced() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness, on: [Harness.worker])
            try await harness.simulator.stopMachine(try await harness.state().identity, name: Harness.worker)
            try await roll(harness, Self.spec(Self.resize))
            #expect(try await harness.state().machines[Harness.worker] == nil)
        }
    }

    /// A scheduled pod may be pulling its image over a slow link.
    @Test func slowPodGetsMoreTimeThanTheDrain() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness, on: [Harness.worker]) { $0.startSeconds = 700 }
            try await roll(harness, Self.spec(Self.resize), consents: Consents(timeout: Seconds(30)))
            #expect(readyPods(harness).count == 2)
        }
    }

    @Test(arguments: [1, 16]) func poolsThatNeedEachOthersNodeTakeTurns(parallelism: Int) async throws {
        try await Self.pools.copy { harness in
            try await deploy(harness, "left", on: [Harness.worker])
            try await deploy(harness, "right", on: ["demo-other-a-1"])
            try await deploy(harness, "agent", kind: .daemonSet) { $0.startSeconds = 70 }
            var context = harness.context
            context.parallelism = parallelism
            _ = try await RollCluster(context)("demo", spec: Self.twoPools(Self.resizeInPlace), yes: true) { _ in }
            #expect(readyPods(harness).count == 6)
        }
    }

    @Test func rollWithoutSurgeWaitsForPodsOnTheReplacement() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness) { ($0.spreading, $0.startSeconds) = (.onePerNode, 60) }
            try await deploy(harness, "agent", kind: .daemonSet) { $0.startSeconds = 70 }
            let spec = Self.spec { pool in
                Self.resize(&pool)
                (pool.update.maxSurge, pool.update.maxUnavailable) = (.count(0), .count(1))
            }
            try await roll(harness, spec)
            #expect(readyPods(harness).count == 4)
        }
    }

    @Test func largeApplicationIsNotListedForEachNode() async throws {
        try await Self.three.copy { harness in
            try await deploy(harness, replicas: 150)
            try await roll(harness, Self.spec(workers: 3, Self.resize))
            #expect(readyPods(harness).count == 150)
            #expect(harness.simulator.reads.all.count { $0 == "api pods" } <= 12)
        }
    }

    // MARK: The preview

    @Test func onlyWorkerIsChangedInPlaceAfterAWarning() async throws {
        try await Self.one.copy { harness in
            try await deploy(harness)
            let plan = try await roll(harness, Self.spec(workers: 1, Self.resizeInPlace))
            #expect(plan.outages?.map(\.cause) == [.noOtherNode] && plan.outages?.first?.needsConsent == false)
            #expect(readyPods(harness).count == 2)
        }
    }

    private static func withoutSurge(_ pool: inout PoolSpec) {
        resize(&pool)
        (pool.update.maxSurge, pool.update.maxUnavailable) = (.count(0), .count(1))
    }

    @Test(arguments: [true, false], [["demo-nodes-a-1"], ["demo-other-a-1"], ["demo-nodes-a-1", "demo-other-a-1"]])
    func leavingWorkerTakesThePodsWhileTheOnlyOtherOneChanges(isInPlace: Bool, nodes: [String]) async throws {
        try await Self.pools.copy { harness in
            try await deploy(harness, on: nodes)
            let plan = try await roll(harness, Self.spec(workers: 1, isInPlace ? Self.resizeInPlace : Self.withoutSurge))
            #expect(plan.targets(of: .deleteMachine).contains("demo-other-a-1"))
            #expect(plan.outages ?? [] == [])
            #expect(harness.simulator.monitor?.violations == [])
            #expect(readyPods(harness).count == 2)
        }
    }

    @Test func cordonedLeavingWorkerDoesNotPreventTheOutage() async throws {
        try await Self.pools.copy { harness in
            try await deploy(harness, on: ["demo-nodes-a-1"])
            harness.simulator.network(try await harness.uid) { network in
                for index in network.nodes.indices where network.nodes[index].name == "demo-other-a-1" {
                    network.nodes[index].unschedulable = true
                }
            }
            let plan = try await roll(harness, Self.spec(workers: 1, Self.resizeInPlace))
            #expect(plan.outages?.map(\.cause) == [.noOtherNode] && plan.outages?.first?.needsConsent == false)
            #expect(readyPods(harness).count == 2)
        }
    }

    @Test func previewNamesSingleReplicasAndConsents() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness, "blog", replicas: 1)
            try await deploy(harness, "web")
            var consents = Consents(deletesEmptyDirData: true)
            consents.isForced = true
            let plan = try await roll(harness, Self.spec(Self.resize), consents: consents, yes: false)
            #expect(plan.outages?.map { "\($0.application): \($0.cause.rawValue)" } == ["Deployment default/blog: single-replica"])
            #expect(plan.consents == [.forceDrain, .deleteEmptyDirData])
        }
    }

    @Test(arguments: [Outage.Cause.taint, .limit, .nowhereToGo]) func foreseeableOutageIsRefusedBeforeAnyChange(cause: Outage.Cause)
        async throws
    {
        try await Self.two.copy { harness in
            try await deploy(harness, replicas: 4)
            let spec = Self.spec { pool in
                if cause == .taint { pool.taints = [Self.taint] }
                if cause == .limit { pool.kubelet = ["maxPods": 1] }
                if cause == .nowhereToGo { pool.count = 0 }
            }
            let outages = try await harness.update(spec, yes: false).plan.outages
            #expect(outages?.map(\.cause) == [cause] && outages?.first?.needsConsent == true)
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await harness.update(spec) }
            #expect(error.cause.contains("Deployment default/web") && error.hint?.contains("--skip-pod-wait") == true, "\(error)")
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.state().desired != spec)
            _ = try await UpdateCluster(harness.context)("demo", spec: spec, yes: true, consents: skipping) { _ in }
            #expect(try await harness.update(yes: false).plan.isEmpty)
        }
    }

    @Test func savedPlanIsCheckedAgainstTodaysPods() async throws {
        try await Self.two.copy { harness in
            let file = try await ApplyPlan(harness.context).plan("demo", spec: Self.spec { $0.taints = [Self.taint] })
            #expect(file.plan.outages == nil)
            try await deploy(harness)
            let error = try await expectError(.refused) { _ = try await ApplyPlan(harness.context)(file, yes: true) { _ in } }
            #expect(error.hint?.contains("slipway plan cluster demo --out FILE --skip-pod-wait") == true, "\(error)")
        }
    }

    @Test func savedConsentCoversOnlyTheOutagesThatWereShown() async throws {
        try await Self.two.copy { harness in
            let spec = Self.spec { $0.taints = [Self.taint] }
            let early = try await ApplyPlan(harness.context).plan("demo", spec: spec, consents: skipping)
            try await deploy(harness)
            let error = try await expectError(.refused) { _ = try await ApplyPlan(harness.context)(early, yes: true) { _ in } }
            #expect(error.cause.contains("losses that it didn't show: Deployment default/web"), "\(error)")
            #expect(readyPods(harness).count == 2)
            let late = try await ApplyPlan(harness.context).plan("demo", spec: spec, consents: skipping)
            _ = try await ApplyPlan(harness.context)(late, yes: true) { _ in }
            #expect(readyPods(harness).isEmpty)
        }
    }

    @Test func previewWarnsThatAJobLosesItsPod() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness, "import", replicas: 1)
            harness.simulator.network(try await harness.uid) { $0.pods[0].controller = .init(kind: "Job", name: "import") }
            let plan = try await roll(harness, Self.spec(Self.resize), yes: false)
            #expect(plan.warnings.contains { $0.hasPrefix("Job default/import loses its pod") }, "\(plan.warnings)")
            #expect(plan.turns?.flatMap(\.applications) == [])
        }
    }

    // MARK: Taints and restarts

    @Test func taintEvictsOnlyIntolerantPodsAndKeepsTheirBudget() async throws {
        try await Self.pools.copy { harness in
            try await deploy(harness, replicas: 3, on: [Harness.worker], minAvailable: 2)
            try await deploy(harness, "tolerant", on: [Harness.worker]) { $0.placement.tolerations = [.init(operator: "Exists")] }
            let least = Mutex(3)
            harness.simulator.fail { [simulator = harness.simulator] _, isDone in
                guard isDone else { return nil }
                let ready = simulator.with { $0.networks.values.flatMap(\.pods) }.count { $0.isServing && $0.labels["app"] == "web" }
                least.withLock { $0 = min($0, ready) }
                return nil
            }
            var spec = Self.twoPools()
            spec.spec.pools[0].taints = [Self.taint]
            try await harness.update(spec)
            #expect(least.withLock { $0 } == 2)
            let nodes = Dictionary(grouping: readyPods(harness)) { $0.labels["app"] ?? "" }.mapValues { $0.compactMap(\.node) }
            #expect(nodes == ["web": Array(repeating: "demo-other-a-1", count: 3), "tolerant": [Harness.worker, Harness.worker]])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func taintThatWouldLoseAPodIsRefusedBeforeAnyChange() async throws {
        try await Self.pools.copy { harness in
            let bare = PodObservation(
                namespace: "default", name: "bare", uid: "bare", node: Harness.worker, phase: "Running", isReady: true, podIP: nil,
                labels: [:])
            harness.simulator.network(try await harness.uid) { $0.pods.append(bare) }
            var spec = Self.twoPools()
            spec.spec.pools[0].taints = [Self.taint]
            #expect(try await harness.update(spec, yes: false).plan.warnings.contains { $0.hasPrefix("pod default/bare doesn't tolerate") })
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await harness.update(spec) }
            #expect(error.hint?.hasSuffix("--delete-unmanaged-pods") == true && harness.simulator.changes.all.isEmpty, "\(error)")
        }
    }

    @Test func podsOnSeveralNodesAreNotBlamedOnOne() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness, on: [Harness.worker, "demo-nodes-a-2"])
            harness.simulator.network(try await harness.uid) { network in
                for index in network.pods.indices { network.pods[index].usesEmptyDir = true }
            }
            let preview = try await RollCluster(harness.context)("demo", spec: Self.spec(Self.resize), yes: false) { _ in }
            #expect(preview.missingConsents == [.deleteEmptyDirData])
            let error = try await expectError(.refused) { try await roll(harness, Self.spec(Self.resize)) }
            #expect(error.address == nil, "\(error)")
        }
    }

    @Test func podsThatArriveAfterPlanningStopALowerLimit() async throws {
        try await Self.two.copy { harness in
            let uid = try await harness.uid
            harness.events.watch { [simulator = harness.simulator] event in
                if event.kind == .runStarted { simulator.network(uid) { $0.deploy("late", replicas: 4) } }
            }
            let error = try await refusal { try await harness.update(Self.spec { $0.kubelet = ["maxPods": 1] }) }
            #expect(error.cause.contains("maxPods allows 1 pod and the node runs 2"), "\(error)")
            #expect(readyPods(harness).count == 4)
        }
    }

    @Test func lostLabelIsAnnouncedAndStopsTheNextRestart() async throws {
        try await Self.two.copy { harness in
            try await harness.update(Self.spec { $0.labels = ["disk": "ssd"] })
            try await deploy(harness) { $0.placement.nodeSelector = ["disk": "ssd"] }
            let outages = try await harness.update(Self.spec()).plan.outages
            #expect(outages?.map(\.cause) == [.label] && outages?.first?.needsConsent == false)
            let error = try await expectError(.refused) { try await harness.update(Self.spec { $0.kubelet = ["containerLogMaxFiles": 4] }) }
            #expect(error.cause.contains("the node no longer has the labels that they select"), "\(error)")
            #expect(readyPods(harness).count == 2)
        }
    }

    @Test func labelThatAllPodsOfADaemonSetSelectIsKept() async throws {
        try await Self.two.copy { harness in
            try await harness.update(Self.spec { $0.labels = ["disk": "ssd"] })
            try await deploy(harness, kind: .daemonSet) { $0.placement.nodeSelector = ["disk": "ssd"] }
            let error = try await expectError(.refused) { try await harness.update(Self.spec()) }
            #expect(error.cause == "DaemonSet default/web: the pods select a label that their nodes lose, and all of them end")
            #expect(readyPods(harness).count == 2)
        }
    }

    // MARK: The outcome

    @Test func rerunWithNothingLeftToDoFailsUntilTheChangeIsTakenBack() async throws {
        try await Self.one.copy { harness in
            try await deploy(harness, replicas: 1) { $0.canStart = false }
            let spec = Self.spec(workers: 1, Self.resizeInPlace)
            _ = try await refusal { try await roll(harness, spec) }
            let error = try await expectError(.failed) { try await roll(harness, spec) }
            #expect(error.cause.hasPrefix("0 of 1 pods of Deployment default/web are ready, down from 1"), "\(error)")
            #expect(error.hint?.contains("slipway set cluster demo pools.nodes.instanceType=local.small") == true, "\(error)")
            try await roll(harness, Self.spec(workers: 1) { $0.update.strategy = .inPlace })
            #expect(try await harness.state().machines["demo-nodes-a-1"]?.instanceType == "local.small")
            #expect(try await harness.store.notes(of: harness.state()).baseline == nil)
        }
    }

    private func stop(_ harness: Harness) async throws { _ = try await StopCluster(harness.context)("demo", yes: true) { _ in } }
    private func start(_ harness: Harness) async throws { _ = try await StartCluster(harness.context)("demo", yes: true) { _ in } }

    @Test(arguments: [60, 300]) func startWaitsForApplications(startSeconds: Int) async throws {
        try await Self.two.copy { harness in
            try await deploy(harness) { $0.startSeconds = startSeconds }
            try await stop(harness)
            try await start(harness)
            // After the first two minutes, one ready pod ends the wait.
            #expect(startSeconds == 60 ? readyPods(harness).count == 2 : !readyPods(harness).isEmpty)
            #expect(!harness.events.all.contains { $0.message.hasPrefix("warning:") })
            #expect(harness.events.all.contains { $0.message.contains("waits another") } == (startSeconds == 300))
        }
    }

    /// Without its database, no new pod of `web` would become ready, and its budget would block the drain for good.
    @Test func podWithNowhereToGoIsEvictedLast() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness, "db", kind: .statefulSet, replicas: 1, on: [Harness.worker]) {
                $0.placement.nodeSelector = ["kubernetes.io/hostname": Harness.worker]
            }
            try await deploy(harness, on: [Harness.worker], minAvailable: 1)
            harness.simulator.changes.clear()
            try await roll(harness, Self.spec(Self.resizeInPlace))
            let evictions = harness.simulator.changes.all("api evict")
            #expect(evictions.firstIndex { $0.hasSuffix("default/db-0") } == 2, "\(evictions)")
            #expect(readyPods(harness).count == 3)
        }
    }

    /// Each replica has a volume on its own node, so the plan announces no outage. The order also holds without the guard.
    @Test(arguments: [false, true]) func pinnedReplicaIsEvictedLast(skipsPodWait: Bool) async throws {
        try await Self.two.copy { harness in
            let nodes = [Harness.worker, "demo-nodes-a-2"]
            try await deploy(harness, "db", kind: .statefulSet, on: nodes)
            try await deploy(harness, on: [Harness.worker], minAvailable: 1)
            harness.simulator.network(try await harness.uid) { network in
                for index in network.pods.indices where network.pods[index].name.hasPrefix("db-") {
                    network.pods[index].claims = ["data-\(network.pods[index].name)"]
                }
                network.boundVolumes = network.pods.filter { $0.name.hasPrefix("db-") }.map {
                    BoundVolume(namespace: "default", claim: "data-\($0.name)", nodes: [$0.node ?? ""], isOfMachine: false)
                }
            }
            let left = Mutex<[String]?>(nil)
            harness.simulator.fail { [simulator = harness.simulator] call, _ in
                guard call.hasPrefix("api evict"), call.hasSuffix("default/db-0") else { return nil }
                let pods: [PodObservation] = simulator.with { $0.networks.values.flatMap(\.pods) }
                let web: [String] = pods.filter { $0.node == Harness.worker && !$0.isEnding && $0.name.hasPrefix("web-") }.map(\.name)
                left.withLock { $0 = $0 ?? web }
                return nil
            }
            if skipsPodWait { harness.simulator.monitor?.allow(.applicationsStayUp) }
            try await roll(harness, Self.spec(Self.resizeInPlace), consents: skipsPodWait ? skipping : Consents())
            let waiting: [String]? = left.withLock { $0 }
            #expect(waiting == [], "no pod of web was still to be evicted when its database was")
        }
    }

    @Test func startWithNoPodToWaitForListsPodsOnce() async throws {
        try await Self.two.copy { harness in
            try await stop(harness)
            harness.events.watch { [simulator = harness.simulator] event in
                if event.kind == .runFinished { simulator.reads.clear() }
            }
            try await start(harness)
            #expect(harness.simulator.reads.all.count { $0 == "api pods" } == 1)
        }
    }

    @Test func startFailsUntilApplicationsRunAgain() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness) { $0.startSeconds = 3600 }
            try await stop(harness)
            for _ in 1...2 {
                let error = try await expectError(.failed) { try await start(harness) }
                #expect(error.cause.contains("running before, and 1 is not running now: Deployment default/web"), "\(error)")
            }
            try await harness.pass(3600)
            try await start(harness)
            #expect(readyPods(harness).count == 2)
        }
    }

    @Test func startOnlyWarnsAboutAnApplicationThatWasAlreadyDown() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness) { $0.neverReady = 2 }
            try await stop(harness)
            try await start(harness)
            let warning = "warning: the machines have started, but these applications have no ready pod: Deployment default/web"
            #expect(harness.events.all.contains { $0.message == warning })
        }
    }

    @Test func resumedStopKeepsTheApplicationsThatItTookDown() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness) { $0.startSeconds = 3600 }
            harness.simulator.fail { what, _ in
                what == "stopMachine \(Harness.controlPlaneNode)" ? SlipwayError(.failed, doing: what, cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { try await stop(harness) }
            harness.simulator.fail(nil)
            try await stop(harness)
            try await expectError(.failed) { try await start(harness) }
        }
    }

    @Test(arguments: ["start", "update"]) func stopIsForgottenOnceTheClusterIsBack(command: String) async throws {
        try await Self.two.copy { harness in
            try await deploy(harness)
            try await stop(harness)
            if command == "start" { try await start(harness) } else { try await harness.update() }
            harness.simulator.network(try await harness.uid) { network in
                for index in network.pods.indices { network.pods[index].isReady = false }
            }
            try await start(harness)
            #expect(readyPods(harness).isEmpty)
        }
    }

    @Test func applicationThatIsDeletedDuringTheRollIsNotCounted() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness)
            try await deploy(harness, "old")
            let uid = try await harness.uid
            harness.events.watch { [simulator = harness.simulator] event in
                guard event.kind == .runFinished else { return }
                simulator.network(uid) { network in
                    network.workloads["old"] = nil
                    network.pods.removeAll { $0.labels["app"] == "old" }
                }
            }
            try await roll(harness, Self.spec(Self.resize))
            #expect(harness.events.all.last?.message == "1 application was running before, and it is running now")
        }
    }

    @Test func applicationThatGoesDownAfterItsLastCheckFailsTheCommand() async throws {
        try await Self.two.copy { harness in
            try await deploy(harness)
            let uid = try await harness.uid
            harness.events.watch { [simulator = harness.simulator] event in
                guard event.kind == .runFinished else { return }
                simulator.network(uid) { network in
                    for index in network.pods.indices { network.pods[index].isReady = false }
                }
            }
            let error = try await expectError(.failed) { try await roll(harness, Self.spec(Self.resize)) }
            #expect(error.cause.hasPrefix("0 of 2 pods of Deployment default/web are ready, down from 2"), "\(error)")
        }
    }
}
