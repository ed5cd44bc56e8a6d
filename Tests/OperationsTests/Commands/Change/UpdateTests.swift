import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct UpdateTests {
    @Test func unknownClusterErrorListsKnownClusters() async throws {
        try await Harness.with { harness in
            let none = try await expectError(.notFound) { _ = try await harness.update() }
            #expect(none.hint?.contains("is --state right?") == true)
            var other = Fixtures.cluster()
            other.metadata.name = "other"
            _ = try await harness.create(other, yes: false)
            let error = try await expectError(.notFound) { _ = try await harness.update() }
            #expect(error.hint == "the store has: other")
        }
    }

    @Test func updateCreatesPreviewedCluster() async throws {
        try await Harness.with { harness in
            _ = try await harness.create(yes: false)
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func specFromFileIsStoredOnlyWithYes() async throws {
        try await Harness.withCluster { harness in
            let larger = Fixtures.cluster(workers: 2)
            harness.simulator.changes.clear()
            let preview = try await harness.update(larger, yes: false)
            #expect(preview.report == nil && !preview.plan.isEmpty)
            #expect(try await harness.state().desired.spec.pools[0].count == 1)
            #expect(harness.simulator.changes.all.isEmpty)
            _ = try await harness.update(larger)
            #expect(try await harness.state().desired.spec.pools[0].count == 2)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func fileThatConflictsWithAStoredFieldIsRefused() async throws {
        try await Harness.withCluster { harness in
            var file = Fixtures.cluster()
            (file.spec.kubernetesVersion, file.spec.podSecurity) = (nil, .baseline)
            let errors = [
                try await expectError(.invalidSpec) { _ = try await harness.update(file) },
                try await expectError(.invalidSpec) { _ = try await ReplaceSpec(harness.context)(file) },
                try await expectError(.invalidSpec) { _ = try await RollCluster(harness.context)("demo", spec: file, yes: true) { _ in } },
                try await expectError(.invalidSpec) {
                    _ = try await ReconcileCluster(harness.context)("demo", spec: file, yes: true) { _ in }
                },
                try await expectError(.invalidSpec) {
                    _ = try await RestoreCluster(harness.context)("demo", spec: file, yes: true) { _ in }
                },
                try await expectError(.invalidSpec) { _ = try await ValidateHosts(harness.context)(file) },
            ]
            #expect(errors.allSatisfy { $0.cause.contains("1.20.2 has no Pod Security") && $0.hint?.contains("get spec demo") == true })
            #expect(try await harness.state().desired.spec.podSecurity == nil)
        }
    }

    @Test func addingWorkersRestartsNothing() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.changes.clear()
            _ = try await harness.update(Fixtures.cluster(workers: 3))
            let touched = harness.simulator.changes.all.filter { $0.contains(Harness.controlPlaneNode) || $0.contains(Harness.worker) }
            #expect(touched == ["run on \(Harness.controlPlaneNode): keep the recovery kit"], "only the bundle's spec is updated")
            #expect(
                Set(try await harness.state().machines.keys) == [
                    Harness.controlPlaneNode, Harness.worker, "demo-nodes-a-2", "demo-nodes-a-3",
                ])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func specChangeWithoutMachineChangesIsStored() async throws {
        try await Harness.withCluster { harness in
            var protected = Fixtures.cluster()
            protected.spec.deletionProtection = true
            #expect(try await harness.update(protected).plan.steps.map(\.action.name) == [.storeRecoveryBundle])
            #expect(try await harness.state().desired.spec.deletionProtection)
            let error = try await expectError(.refused) { _ = try await harness.delete() }
            #expect(error.cause.contains("deletionProtection"))
            #expect(!harness.simulator.isEmpty)
        }
    }

    @Test func updateRestartsClusterAfterHostReboot() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.reboot()
            #expect(try await !harness.validate().isEmpty)
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
            #expect(harness.simulator.changes.all("createMachine").isEmpty, "stopped machines are started, never replaced")
        }
    }

    @Test func lostControlPlaneNodeIsRefusedAndNothingIsTouched() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.with { $0.machines[Harness.controlPlaneNode] = nil }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { _ = try await harness.update() }
            #expect(error.cause.contains(Harness.controlPlaneNode))
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func lostEtcdDataIsRefusedAndNothingIsTouched() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { machine in
                machine.hasEtcdData = false
                machine.services[.etcd] = .failed
            }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { _ = try await harness.update() }
            #expect(error.cause.contains("/var/lib/etcd/member"))
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func replacingTheSpecTouchesNothingAndNamesTheDifferences() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.changes.clear()
            #expect(try await ReplaceSpec(harness.context)(Fixtures.cluster()).isEmpty)
            let serial = try await harness.state().serial
            #expect(
                try await ReplaceSpec(harness.context)(Fixtures.cluster(workers: 3)) == [
                    Reason("spec.pools[nodes].count", old: "1", new: "3")
                ])
            #expect(try await harness.state().serial == serial + 1)
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.update(yes: false).plan.steps.count { $0.action.name == .createMachine } == 2)
        }
    }

    @Test func replacingSpecOfUnknownClusterCreatesNothing() async throws {
        try await Harness.with { harness in
            try await expectError(.notFound) { _ = try await ReplaceSpec(harness.context)(Fixtures.cluster()) }
            #expect(try await harness.store.clusters().isEmpty)
        }
    }
}
