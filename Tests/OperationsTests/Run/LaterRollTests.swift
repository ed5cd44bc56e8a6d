import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Previews of commands whose roll follows other phases.
@Suite struct LaterRollTests {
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

    /// `web` has a pod on each worker, so it stays up. The only pod of `blog` runs again after the start, and is then evicted.
    @Test(arguments: [false, true]) func stoppedWorkerIsShownAsStartedAndThenRolled(isSaved: Bool) async throws {
        try await Self.created.copy { harness in
            let workers = ["demo-nodes-a-1", "demo-nodes-a-2"]
            harness.simulator.network(try await harness.uid) { network in
                network.pods = []
                network.deploy(Simulator.Workload("web"), on: workers)
                network.deploy(Simulator.Workload("blog", replicas: 1), on: [workers[1]])
            }
            try await harness.simulator.stopMachine(try await harness.state().identity, name: workers[1])
            let spec = try await arrange(.grownAndResized, on: harness)
            let (saved, reconcile) = (ApplyPlan(harness.context), ReconcileCluster(harness.context))
            var file: PlanFile?
            if isSaved { file = try await saved.plan("demo", spec: spec, scope: .reconcile(breaksClients: false)) }
            var shown = file?.plan
            if !isSaved { shown = try await reconcile("demo", spec: spec, yes: false) { _ in }.finalResult.plan }
            let preview = try #require(shown)

            let rolled = workers.map { Disruption(machine: $0, actions: [.drainNode, .deleteMachine]) }
            let outages = (preview.outages ?? []).map { "\($0.application): \($0.cause.rawValue)" }
            #expect(preview.targets(of: .startMachine) == [workers[1]])
            #expect(preview.disruptions.isEmpty)
            #expect(preview.forecast?.disruptions == rolled)
            // A saved plan's first phase is an update, which shows the added worker itself.
            #expect(preview.notes?.last == "the later phases create \(isSaved ? 2 : 3) machines of type local.medium")
            #expect(outages == ["Deployment default/blog: single-replica"])
            guard let file else { return }
            #expect(file.plan.limits == PlanLimits(deletes: workers))
            let done = try await performed(on: harness) { _ = try await saved(file, yes: true) { _ in } }
            #expect(announced(by: preview) == done)
        }
    }

    @Test func lostWorkerIsReplacedFirstAndCausesNoOutage() async throws {
        try await Self.created.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.pods = []
                network.deploy(Simulator.Workload("web"), on: ["demo-nodes-a-1", "demo-nodes-a-2"])
            }
            let spec = try await arrange(.lostWorker, on: harness)
            let preview = try await ReconcileCluster(harness.context)("demo", spec: spec, yes: false) { _ in }.finalResult.plan
            #expect(preview.intent == .repair)
            #expect(preview.forecast?.disruptions.count == 1)
            #expect(preview.outages == nil)
        }
    }

    /// The forecast names the added worker, which the roll replaces. The limits must not, because another command may take its name.
    @Test func savedPlanForecastsItsOwnMachinesButLimitsOnlyExistingOnes() async throws {
        try await Self.created.copy { harness in
            let spec = try await arrange(.grownAndUpgraded, on: harness)
            let file = try await ApplyPlan(harness.context).plan("demo", spec: spec, scope: .reconcile(breaksClients: false))
            #expect(file.plan.forecast?.disruptions == [Disruption(machine: "demo-nodes-a-3", actions: [.drainNode, .deleteMachine])])
            #expect(file.plan.limits == PlanLimits(deletes: [Harness.controlPlaneNode, Harness.worker, "demo-nodes-a-2"]))
        }
    }
}
