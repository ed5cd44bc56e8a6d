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

/// One plan stands for a whole command, and bounds its run.
@Suite struct CommandPlanTests {
    enum Scenario: CaseIterable {
        case stoppedOutdatedWorker, stoppedWorkerResizedInPlace, lostWorker, shrunkAndResized, grownAndResized, controlPlaneResized
        case grownAndUpgraded
    }

    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)

    private static func spec(_ change: (inout ClusterSpec) -> Void = { _ in }) -> Cluster {
        var cluster = Fixtures.cluster(workers: 2)
        cluster.spec.kubernetesVersion = old
        change(&cluster.spec)
        return cluster
    }

    private static let created = CreatedCluster(spec(), versions: [old, new])

    /// Puts the cluster into the scenario, and returns the spec to apply.
    private func arrange(_ scenario: Scenario, on harness: Harness) async throws -> Cluster {
        var generator = SeededGenerator(seed: UInt64(Scenario.allCases.firstIndex(of: scenario) ?? 0))
        let worker = generator.pick(["demo-nodes-a-1", "demo-nodes-a-2"])
        switch scenario {
        case .stoppedOutdatedWorker, .stoppedWorkerResizedInPlace, .controlPlaneResized:
            try await harness.simulator.stopMachine(try await harness.state().identity, name: worker)
        case .lostWorker: harness.simulator.with { $0.machines[worker] = nil }
        case .shrunkAndResized, .grownAndResized, .grownAndUpgraded: break
        }
        return Self.spec { spec in
            switch scenario {
            case .stoppedOutdatedWorker, .lostWorker, .controlPlaneResized: break
            case .stoppedWorkerResizedInPlace: spec.pools[0].update.strategy = .inPlace
            case .shrunkAndResized: spec.pools[0].count = 1
            case .grownAndResized, .grownAndUpgraded: spec.pools[0].count = 3
            }
            switch scenario {
            case .controlPlaneResized: spec.controlPlane.instanceType = "local.medium"
            case .grownAndUpgraded: spec.kubernetesVersion = Self.new
            default: spec.pools[0].instanceType = "local.medium"
            }
        }
    }

    private func announced(by plan: Plan) -> Set<String> {
        let disruptions = plan.disruptions + (plan.forecast?.disruptions ?? [])
        return Set(disruptions.flatMap { disruption in disruption.actions.map { "\($0.rawValue) \(disruption.machine)" } })
    }

    /// Returns the drains, stops and deletions that were completed during `work`.
    private func performed(on harness: Harness, _ work: () async throws -> Void) async throws -> Set<String> {
        let earlier = harness.events.all.count
        try await work()
        var found: Set<String> = []
        for event in harness.events.all.dropFirst(earlier) where event.kind == .stepDone {
            guard let action = event.action, [.drainNode, .stopMachine, .deleteMachine].contains(action) else { continue }
            found.insert("\(action.rawValue) \(event.address?.name ?? "")")
        }
        return found
    }

    @Test(arguments: Scenario.allCases) func reconcileDisruptsWhatItsPreviewLists(_ scenario: Scenario) async throws {
        try await Self.created.copy { harness in
            let spec = try await arrange(scenario, on: harness)
            let reconcile = ReconcileCluster(harness.context)
            let preview = try await reconcile("demo", spec: spec, yes: false) { _ in }.finalResult.plan
            let done = try await performed(on: harness) { _ = try await reconcile("demo", spec: spec, yes: true) { _ in } }
            let (listed, unknown) = (announced(by: preview), preview.forecast?.unknown ?? [])
            #expect(!done.isEmpty)
            #expect(listed == done)
            #expect(unknown.isEmpty)
            let machines = (preview.disruptions + (preview.forecast?.disruptions ?? [])).map(\.machine)
            #expect(Set(machines).count == machines.count, "\(machines)")
        }
    }

    @Test func resizeOfAHealthyClusterIsShownAsItsRoll() async throws {
        try await Self.created.copy { harness in
            let spec = Self.spec { $0.pools[0].instanceType = "local.medium" }
            let preview = try await ReconcileCluster(harness.context)("demo", spec: spec, yes: false) { _ in }.finalResult.plan
            #expect(preview.intent == .roll)
            #expect(preview.forecast == nil)
        }
    }

    /// `web` has a pod on each worker, so it stays up.
    @Test(arguments: [false, true]) func stoppedWorkerIsReplacedWithoutBeingStarted(isSaved: Bool) async throws {
        try await Self.created.copy { harness in
            let workers = ["demo-nodes-a-1", "demo-nodes-a-2"]
            harness.simulator.network(try await harness.uid) { network in
                network.pods = []
                network.deploy(Simulator.Workload("web"), on: workers)
            }
            try await harness.simulator.stopMachine(try await harness.state().identity, name: workers[1])
            let spec = try await arrange(.grownAndResized, on: harness)
            let saved = ApplyPlan(harness.context)
            let file = try await saved.plan("demo", spec: spec, scope: .reconcile(breaksClients: false))
            let preview = isSaved ? file.plan : try await self.preview(spec, on: harness)
            #expect(preview.targets(of: .deleteMachine) == Set(workers) && preview.newMachines.count == 3)
            #expect(preview.forecast == nil && preview.outages == nil)
            let done = try await performed(on: harness) {
                if isSaved { _ = try await saved(file, yes: true) { _ in } } else { try await reconcile(spec, on: harness) }
            }
            #expect(announced(by: preview) == done)
            #expect(harness.simulator.changes.all("startMachine").isEmpty)
        }
    }

    @Test func lostWorkerIsReplacedInTheRollAndCausesNoOutage() async throws {
        try await Self.created.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.pods = []
                network.deploy(Simulator.Workload("web"), on: ["demo-nodes-a-1", "demo-nodes-a-2"])
            }
            let preview = try await preview(try await arrange(.lostWorker, on: harness), on: harness)
            #expect(preview.intent == .roll && preview.newMachines.count == 2)
            #expect(preview.forecast == nil && preview.outages == nil)
        }
    }

    // MARK: Several stages

    private func preview(_ spec: Cluster, on harness: Harness) async throws -> Plan {
        try await ReconcileCluster(harness.context)("demo", spec: spec, yes: false) { _ in }.finalResult.plan
    }

    /// Returns the plans that the run has shown.
    @discardableResult
    private func reconcile(_ spec: Cluster, on harness: Harness) async throws -> [Plan] {
        let shown = Mutex<[Plan]>([])
        _ = try await ReconcileCluster(harness.context)("demo", spec: spec, yes: true) { plan in shown.withLock { $0.append(plan) } }
        return shown.withLock { $0 }
    }

    private func stop(_ harness: Harness) async throws {
        _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
        harness.simulator.changes.clear()
    }

    private func workers(_ harness: Harness) -> [String] {
        harness.simulator.with { $0.machines.values.map(\.record) }.filter { $0.role == .worker }.map(\.name).sorted()
    }

    /// The guess is the newest machine, but the older one turns out to have fewer pods.
    @Test func stoppedClusterShrinksByTheNumberThatItsPreviewGave() async throws {
        try await Self.created.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.pods = []
                network.deploy(Simulator.Workload("web"), on: ["demo-nodes-a-2", "demo-nodes-a-2"])
            }
            try await stop(harness)
            let spec = Self.spec { $0.pools[0].count = 1 }
            let preview = try await preview(spec, on: harness)
            #expect(preview.limits?.choices == [PlanLimits.Choice(count: 1, among: ["demo-nodes-a-1", "demo-nodes-a-2"])])
            #expect(preview.forecast?.unknown == [Deferral.apiDown.explanation])
            let shown = try await reconcile(spec, on: harness)
            #expect(shown.map(\.stage) == [nil, 2])
            #expect(shown.first?.forecast == preview.forecast)
            #expect(workers(harness) == ["demo-nodes-a-2"])
        }
    }

    @Test func refusalAfterTheStartLeavesTheSpecAndSaysSo() async throws {
        try await Self.created.copy { harness in
            harness.simulator.network(try await harness.uid) { $0.deploy("cache", replicas: 4, usesEmptyDir: true) }
            let before = try await harness.state().desired
            try await stop(harness)
            let spec = try await arrange(.grownAndResized, on: harness)
            let error = try await expectError(.refused) { try await reconcile(spec, on: harness) }
            #expect(error.cause.hasSuffix("started demo-control-plane-a-1, demo-nodes-a-1, demo-nodes-a-2; the new spec is not stored"))
            #expect(try await harness.state().desired == before)
            #expect(workers(harness) == ["demo-nodes-a-1", "demo-nodes-a-2"])
        }
    }

    @Test func refusalThatNeedsNoAPILeavesAStoppedClusterStopped() async throws {
        try await Self.created.copy { harness in
            try await stop(harness)
            let before = try await harness.state()
            let spec = Self.spec { $0.controlPlane.zones = ["local-b"] }
            let previewed = try await expectError(.refused) { _ = try await preview(spec, on: harness) }
            let applied = try await expectError(.refused) { try await reconcile(spec, on: harness) }
            #expect(previewed.cause.contains("cannot be changed in place") && applied.cause == previewed.cause)
            #expect(try await harness.state() == before && harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func applicationThatIsStillStartingIsProtectedFromTheNextStage() async throws {
        try await Self.created.copy { harness in
            var web = Simulator.Workload("web")
            web.startSeconds = 90
            harness.simulator.network(try await harness.uid) { [web] network in
                network.pods = []
                network.deploy(web, on: ["demo-nodes-a-1", "demo-nodes-a-2"])
            }
            try await stop(harness)
            let error = try await expectError(.refused) { try await reconcile(Self.spec { $0.pools[0].count = 0 }, on: harness) }
            #expect(error.cause.contains("Deployment default/web") && error.cause.hasSuffix("the new spec is not stored"), "\(error)")
            #expect(workers(harness) == ["demo-nodes-a-1", "demo-nodes-a-2"])
        }
    }

    @Test func runThatNeedsMoreThanItShowedStops() async throws {
        try await Self.created.copy { harness in
            let spec = Self.spec { $0.pools[0].count = 3 }
            try await stop(harness)
            _ = try await ReplaceSpec(harness.context)(spec)
            harness.events.watch { [simulator = harness.simulator] event in
                if event.kind == .runFinished { simulator.with { $0.machines[Harness.worker] = nil } }
            }
            let error = try await expectError(.refused) { try await reconcile(spec, on: harness) }
            #expect(error.cause.contains("more than its plan showed: create 1 more machine in pool nodes, delete demo-nodes-a-1"))
            #expect(error.cause.hasSuffix("; created demo-nodes-a-3"))
            #expect(workers(harness) == ["demo-nodes-a-2", "demo-nodes-a-3"])
            try await reconcile(spec, on: harness)
            #expect(workers(harness).count == 3)
        }
    }

    @Test func workerThatFailsToStartDoesNotBlockItsReplacement() async throws {
        try await Self.created.copy { harness in
            try await stop(harness)
            harness.simulator.fail { call, _ in
                call == "startMachine \(Harness.worker)" ? SlipwayError(.failed, doing: "starting it", cause: "no capacity") : nil
            }
            try await reconcile(Self.spec { $0.pools[0].instanceType = "local.medium" }, on: harness)
            #expect(workers(harness) == ["demo-nodes-a-3", "demo-nodes-a-4"])
        }
    }

    /// The worker hangs after its start, or its kubelet dies before the node is admitted.
    @Test(arguments: [Action.Name.connect, .admitNode]) func brokenWorkerOfAStoppedClusterIsNotAwaited(step: Action.Name) async throws {
        try await Self.created.copy { harness in
            try await stop(harness)
            harness.clock.slowDown()
            harness.events.watch { [simulator = harness.simulator] event in
                guard event.kind == .stepStarted, event.action == step, event.address?.machine == Harness.worker else { return }
                simulator.machine(Harness.worker) { machine in
                    if step == .connect { machine.hangs = true } else { machine.services[.kubelet] = .failed }
                }
            }
            try await reconcile(Self.spec { $0.pools[0].instanceType = "local.medium" }, on: harness)
            #expect(workers(harness) == ["demo-nodes-a-3", "demo-nodes-a-4"])
            #expect(try await harness.store.notes(of: harness.state()).stoppedApplications == nil)
            let events = harness.events.all
            let failure = try #require(events.firstIndex { $0.kind == .stepFailed && $0.action == step })
            // The engine may report the end of another step only after the failure.
            let end = try #require(events[failure...].firstIndex { $0.kind == .runFinished })
            let lastOther = try #require(events[..<end].last { $0.kind == .stepDone })
            #expect(events[failure].message.contains("after the rest of the cluster"))
            #expect(events[failure].time.timeIntervalSince(lastOther.time) < 35)
        }
    }

    @Test func rerunAfterAKilledStartWaitsForTheStartedPods() async throws {
        try await Self.created.copy { harness in
            var web = Simulator.Workload("web")
            web.startSeconds = 90
            harness.simulator.network(try await harness.uid) { [web] network in
                network.pods = []
                network.deploy(web, on: ["demo-nodes-a-1", "demo-nodes-a-2"])
            }
            try await stop(harness)
            let spec = Self.spec { $0.pools[0].count = 0 }
            harness.events.watch { [interrupt = harness.interrupt] in if $0.kind == .runFinished { interrupt.request() } }
            await #expect(throws: (any Error).self) { try await reconcile(spec, on: harness) }
            var context = harness.context
            context.interrupt = Interrupt()
            let error = try await expectError(.refused) { _ = try await ReconcileCluster(context)("demo", spec: spec, yes: true) { _ in } }
            #expect(error.cause.contains("Deployment default/web"), "\(error)")
            #expect(workers(harness) == ["demo-nodes-a-1", "demo-nodes-a-2"])
        }
    }

    @Test func releaseThatTheSourceLacksFailsThePreviewAndStoresNothing() async throws {
        try await Self.created.copy { harness in
            let before = try await harness.state()
            let spec = Self.spec { $0.kubernetesVersion = KubernetesVersion(major: 1, minor: 36, patch: 2) }
            harness.simulator.changes.clear()
            let previewed = try await expectError(.unreachable) { _ = try await preview(spec, on: harness) }
            let applied = try await expectError(.unreachable) { try await reconcile(spec, on: harness) }
            #expect(previewed.cause.contains("1.36.2") && applied.cause.contains("1.36.2"))
            #expect(try await harness.state() == before && harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func upgradeStartsAStoppedClusterBeforeItsBackup() async throws {
        try await Self.created.copy { harness in
            try await stop(harness)
            _ = try await UpgradeCluster(harness.context)("demo", yes: true) { _ in }
            let backups = try await BackupStore("demo", in: harness.store).records(uid: try await harness.uid)
            #expect(backups.map(\.desired.spec.kubernetesVersion) == [Self.old])
            let state = try await harness.state()
            #expect(state.desired.spec.kubernetesVersion == Self.new && !state.isBetweenReleases)
        }
    }

    /// Without a surge, the roll can't begin while a worker that stays is down.
    @Test func repairComesFirstIfTheRollHasNoBudgetWithoutIt() async throws {
        try await Self.created.copy { harness in
            func spec(_ count: Int, _ type: String) -> Cluster {
                Self.spec { spec in
                    spec.pools[0].count = count
                    spec.pools[0].instanceType = type
                    spec.pools[0].update.maxSurge = .count(0)
                    spec.pools[0].update.maxUnavailable = .count(1)
                }
            }
            try await harness.update(spec(3, "local.medium"))
            harness.simulator.machine("demo-nodes-a-3") { $0.services[.kubelet] = .inactive }
            let preview = try await preview(spec(3, "local.medium"), on: harness)
            #expect(preview.intent == .roll && preview.disruptions.isEmpty)
            #expect(preview.forecast?.disruptions.map(\.machine) == ["demo-nodes-a-1", "demo-nodes-a-2"])
            #expect(preview.forecast?.unknown == [])
            try await reconcile(spec(3, "local.medium"), on: harness)
            #expect(workers(harness) == ["demo-nodes-a-3", "demo-nodes-a-4", "demo-nodes-a-5"])
        }
    }

    @Test func stoppedWorkerIsAdmittedBeforeTheOnlyAPIServerStops() async throws {
        try await Self.created.copy { harness in
            let spec = try await arrange(.controlPlaneResized, on: harness)
            let plan = try await ReconcileCluster(harness.context)("demo", spec: spec, yes: false) { _ in }.finalResult.plan
            let admission = try #require(plan.steps.first { $0.action.name == .admitNode && $0.address.name.hasPrefix("demo-nodes") })
            #expect(plan.steps.first { $0.action.name == .cordonNode }?.after.contains(admission.id) == true)
        }
    }

    @Test func addedWorkerIsAdmittedBeforeTheOnlyAPIServerStops() async throws {
        try await Self.created.copy { harness in
            var spec = try await harness.state().desired
            spec.spec.controlPlane.instanceType = "local.medium"
            spec.spec.pools[0].count += 1
            let plan = try await ReconcileCluster(harness.context)("demo", spec: spec, yes: false) { _ in }.finalResult.plan
            let added = try #require(plan.newMachines.first)
            let cordon = try #require(plan.steps.first { $0.action.name == .cordonNode })
            #expect(cordon.after.contains(Step.id(Address(.node, added.name), .admitNode)))
        }
    }
}
