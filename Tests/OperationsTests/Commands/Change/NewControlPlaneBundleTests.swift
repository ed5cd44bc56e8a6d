import Bootstrap
import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Every command that creates a control plane machine gives it the current recovery bundle.
@Suite struct NewControlPlaneBundleTests {
    enum Command: CaseIterable, Sendable {
        case update, roll, deleteMachine, keeper
        /// The first phase of a reconcile, which has to stand on its own if a later one fails.
        case repair
    }

    private static let old = "demo-control-plane-b-2"

    private static let created: CreatedCluster = {
        var cluster = Fixtures.cluster()
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        var repair = RepairSpec()
        repair.controlPlane = true
        cluster.spec.repair = repair
        return CreatedCluster(cluster)
    }()

    private func repair(_ harness: Harness) async throws {
        let run = PlanRun(command: .reconcile, planner: { try await $0.plan(Planner.repair) })
        _ = try await harness.context.execute(run, on: "demo", yes: true) { _ in }
    }

    private func expectSuccessorWithCurrentBundle(_ harness: Harness) async throws {
        let state = try await harness.state()
        let names = state.machines.controlPlane.map { $0.name }
        #expect(names.count == 3 && !names.contains(Self.old))
        for name in names {
            let stored = harness.simulator.with { $0.machines[name]?.recoveryBundle.value }
            let bundle = try RecoveryBundle(try #require(stored, "\(name)"))
            #expect(bundle.lineage == state.lineage, "\(name)")
            #expect(bundle.desired == state.desired, "\(name)")
        }
        let pending = try await harness.update(yes: false).plan.targets(of: .storeRecoveryBundle)
        #expect(pending.isEmpty)
    }

    @Test(arguments: Command.allCases) func successorHasTheCurrentBundle(after command: Command) async throws {
        try await Self.created.copy { harness in
            try await harness.pass(3600)
            if ![.roll, .deleteMachine].contains(command) { harness.remove(Self.old) }
            switch command {
            case .update: try await harness.update()
            case .repair: try await repair(harness)
            case .keeper: try await harness.watch(harness.keeper(), for: 120)
            case .roll:
                let options = RollCluster.Options(selection: .machine(Self.old))
                _ = try await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            case .deleteMachine:
                _ = try await DeleteMachine(harness.context)("demo", machine: Self.old, yes: true, consents: Consents()) { _ in }
            }
            try await expectSuccessorWithCurrentBundle(harness)
        }
    }

    @Test func resumedRepairStoresTheBundleThatFailed() async throws {
        try await Self.created.copy { harness in
            harness.remove(Self.old)
            harness.simulator.fail { what, _ in
                what.contains("recovery kit") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: (any Error).self) { try await repair(harness) }
            harness.simulator.fail(nil)
            try await repair(harness)
            try await expectSuccessorWithCurrentBundle(harness)
        }
    }
}
