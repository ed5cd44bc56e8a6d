import ClusterModel
import Engine
import Foundation
import PKI
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Restoring the store from an older copy must not roll the cluster back.
@Suite struct OlderStateTests {
    private static let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let operatorKey = SSHKeyPair()
    private static let three: CreatedCluster = {
        var cluster = Fixtures.cluster(workers: 2)
        cluster.spec.kubernetesVersion = version
        cluster.spec.controlPlane.count = 3
        cluster.spec.access.sshPublicKeys = [operatorKey.authorizedKey(comment: "ann")]
        return CreatedCluster(cluster, versions: [version])
    }()

    private func routes(_ harness: Harness) async throws -> [String: String] {
        let uid = try await harness.uid
        return try #require(harness.simulator.with { $0.networks[uid]?.routes })
    }

    private func secrets(_ harness: Harness) async throws -> ClusterSecrets {
        try ClusterSecrets(decoding: try #require(try await harness.store.readSecrets("demo")))
    }

    /// Expects mutating commands to refuse with a `--recover` hint and change nothing, and expects recovery to succeed.
    private func expectRefusedThenRecovered(
        _ harness: Harness, _ cause: String, sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        harness.simulator.changes.clear()
        let commands: [(OperationContext) async throws -> Void] = [
            { _ = try await UpdateCluster($0)("demo", yes: true) { _ in } },
            { _ = try await RollCluster($0)("demo", yes: true) { _ in } },
            { _ = try await RotateCluster($0)("demo", [.encryptionKey], yes: true) { _ in } },
            { _ = try await StopCluster($0)("demo", yes: true) { _ in } },
        ]
        for command in commands {
            let error = try await expectError(.refused, sourceLocation: sourceLocation) { try await command(harness.context) }
            #expect(error.cause.contains(cause), "\(error)", sourceLocation: sourceLocation)
            #expect(error.hint?.hasSuffix("slipway update cluster demo --recover") == true, sourceLocation: sourceLocation)
        }
        let report = try await ValidateCluster(harness.context)("demo")
        #expect(report.conditions.first?.name == .store && !report.isHealthy, sourceLocation: sourceLocation)
        #expect(report.conditions.flatMap(\.problems).allSatisfy { $0.remedy.hasSuffix("--recover") }, sourceLocation: sourceLocation)
        #expect(harness.simulator.changes.all.isEmpty, sourceLocation: sourceLocation)

        var context = harness.context
        context.recovery = RecoveryRequest()
        let plan = try await UpdateCluster(context)("demo", yes: false) { _ in }.plan
        #expect(plan.isEmpty, "\(plan.steps.map(\.id))", sourceLocation: sourceLocation)
        #expect(harness.simulator.changes.all.isEmpty, sourceLocation: sourceLocation)
        #expect(try await harness.validate() == [:], sourceLocation: sourceLocation)
    }

    // MARK: Machines

    @Test func recoveryAdoptsMachinesCreatedAfterCopy() async throws {
        try await Harness.withCluster { harness in
            let copy = try FolderCopy(of: harness.store.root)
            _ = try await harness.update(Fixtures.cluster(workers: 2))
            let (before, state) = (try await routes(harness), try await harness.state())
            try harness.restoreStore(copy)
            try await expectRefusedThenRecovered(harness, "demo-nodes-a-2 was created after it")
            #expect(try await routes(harness) == before)
            let after = try await harness.state()
            #expect(after.machines == state.machines && after.desired == state.desired && after.serial > state.serial)
        }
    }

    /// The file's cloud has none of the cluster's machines, so searching there would rebuild an empty state.
    @Test func recoverySearchesStoredCloudInsteadOfFilesCloud() async throws {
        try await Harness.withCluster { harness in
            let copy = try FolderCopy(of: harness.store.root)
            _ = try await harness.update(Fixtures.cluster(workers: 2))
            let machines = try await harness.state().machines
            try harness.restoreStore(copy)
            var file = Fixtures.cluster()
            file.spec.cloud.provider = .simulated
            let there = harness.context
            let elsewhere = Harness(folder: harness.folder, simulator: Simulator(provider: .simulated), store: "state").context
            var context = there
            context.infrastructure = { place in try (place.provider == .local ? there : elsewhere).infrastructure(place) }
            try await RecoverCluster(context, RecoveryRequest())("demo", spec: file)
            #expect(try await harness.state().machines == machines)
        }
    }

    /// After a resize by an earlier release, nothing shows that the copy is older, so the cloud's instance types win.
    @Test(arguments: [false, true]) func machineResizedAfterCopyKeepsItsSize(isStopped: Bool) async throws {
        try await Harness.withCluster { harness in
            let copy = try FolderCopy(of: harness.store.root)
            var larger = Fixtures.cluster()
            larger.spec.pools[0].instanceType = "local.medium"
            larger.spec.pools[0].update.strategy = .inPlace
            _ = try await RollCluster(harness.context)("demo", spec: larger, yes: true) { _ in }
            try harness.restoreStore(copy)
            try await harness.forgetAppliedSerial()
            if isStopped { harness.simulator.reboot() }
            let plan = try await harness.update().plan
            #expect(plan.warnings.contains { $0.contains("rolling-update") }, "\(plan.warnings)")
            #expect(try await harness.state().machines[Harness.worker]?.instanceType == "local.medium")
            #expect(try await harness.update().plan.isEmpty)
            try await harness.update(larger)
            #expect(try await RollCluster(harness.context)("demo", yes: false) { _ in }.plan.isEmpty)
        }
    }

    /// Recovery would adopt nothing at this point, so the hint is to finish the delete.
    @Test func interruptedDeleteMustBeFinishedFromOlderCopy() async throws {
        try await Harness.withCluster { harness in
            let copy = try FolderCopy(of: harness.store.root)
            _ = try await harness.update(Fixtures.cluster(workers: 2))
            try harness.restoreStore(copy)
            harness.simulator.fail { what, _ in
                what.hasPrefix("deleteMachine") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            let uid = try await harness.uid
            let refusal = try await expectError(.refused) { _ = try await harness.delete() }
            #expect(refusal.hint?.hasSuffix("slipway delete cluster demo --uid \(uid) --yes") == true)
            await #expect(throws: RunFailure.self) {
                _ = try await DeleteCluster(harness.context)("demo", lostAt: CloudLocation(.local), uid: uid, yes: true) { _ in }
            }
            harness.simulator.fail(nil)
            let error = try await expectError(.refused) { _ = try await harness.update() }
            #expect(error.hint == "finish it with: slipway delete cluster demo --yes", "\(error)")
            _ = try await harness.delete()
            #expect(harness.simulator.isEmpty)
        }
    }

    /// The older copy lists a deleted machine whose pod range now belongs to another one.
    @Test func staleMachineDoesNotTakeLiveMachinesRoute() async throws {
        try await Harness.withCluster { harness in
            _ = try await harness.update(Fixtures.cluster(workers: 2))
            let copy = try FolderCopy(of: harness.store.root)
            let gone = try #require(try await harness.state().machines["demo-nodes-a-2"])
            _ = try await harness.update(Fixtures.cluster(workers: 1))
            _ = try await harness.update(Fixtures.cluster(workers: 2))
            #expect(try await routes(harness)["\(gone.podCIDR)"] == "demo-nodes-a-3")
            try harness.restoreStore(copy)
            try await expectRefusedThenRecovered(harness, "demo-nodes-a-3 was created after it")
            #expect(try await routes(harness)["\(gone.podCIDR)"] == "demo-nodes-a-3")
            #expect(try await harness.state().machines["demo-nodes-a-2"] == nil)
        }
    }

    /// Every machine in the copy has been replaced, which must not be mistaken for a lost quorum.
    @Test func recoveryAdoptsClusterRolledAfterCopy() async throws {
        try await Self.three.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            _ = try await RollCluster(harness.context)("demo", options: .init(selection: .all), yes: true) { _ in }
            let machines = try await harness.state().machines
            try harness.restoreStore(copy)
            try await expectRefusedThenRecovered(harness, "were created after it")
            #expect(try await Set(harness.state().machines.keys) == Set(machines.keys))
            _ = try await harness.update(nil)
            #expect(try await harness.validate() == [:])
        }
    }

    // MARK: Keys and authorities

    @Test(arguments: [true, false]) func rotationIsNotRolledBack(isWholeStore: Bool) async throws {
        try await Self.three.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            let old = try Data(contentsOf: URL(filePath: "\(harness.store.root)/demo/secrets.enc"))
            _ = try await RotateCluster(harness.context)("demo", [.encryptionKey], yes: true) { _ in }
            let latest = try await secrets(harness)
            if isWholeStore {
                try harness.restoreStore(copy)
            } else {
                try old.write(to: URL(filePath: "\(harness.store.root)/demo/secrets.enc"))
            }
            #expect(try await secrets(harness).encryptionKey != latest.encryptionKey)
            try await expectRefusedThenRecovered(harness, "they were rotated since")
            #expect(try await secrets(harness).versionID == latest.versionID)
            #expect(try await secrets(harness).encryptionKeys == latest.encryptionKeys)
        }
    }

    @Test func recoveryWorksAfterAuthoritiesAndMachinesWereReplaced() async throws {
        try await Self.three.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            let kinds = Set(KeyRotation.Kind.allCases).subtracting([.loginKey])
            _ = try await RotateCluster(harness.context)("demo", kinds, yes: true) { _ in }
            let latest = try await secrets(harness)
            try harness.restoreStore(copy)
            try await expectRefusedThenRecovered(harness, "were created after it")
            #expect(try await secrets(harness).versionID == latest.versionID)
        }
    }

    /// No machine can report the rotation, because none accepts the copy's key any more.
    @Test func rotatedLoginKeyRequiresOperatorsKeyToRecover() async throws {
        try await Self.three.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            _ = try await RotateCluster(harness.context)("demo", [.loginKey], yes: true) { _ in }
            let latest = try await secrets(harness)
            try harness.restoreStore(copy)
            harness.simulator.changes.clear()
            var context = harness.context
            for recovery in [nil, RecoveryRequest()] {
                context.recovery = recovery
                let error = try await expectError(.refused) { _ = try await UpdateCluster(context)("demo", yes: true) { _ in } }
                #expect(error.hint?.hasSuffix("slipway update cluster demo --recover --ssh-key FILE") == true, "\(error)")
            }
            context.recovery = RecoveryRequest(sshKey: Self.operatorKey.privateKeyFile)
            #expect(try await UpdateCluster(context)("demo", yes: false) { _ in }.plan.isEmpty)
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await secrets(harness).versionID == latest.versionID)
            #expect(try await harness.validate() == [:])
        }
    }

    /// Some Secrets are already encrypted with the new key, which the copy doesn't have.
    @Test func interruptedRotationResumesAfterRecovery() async throws {
        try await Self.three.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            harness.simulator.network(try await harness.uid) {
                $0.objects["Secret/default/login"] = ["kind": "Secret", "metadata": ["name": "login", "namespace": "default"]]
            }
            harness.simulator.fail { what, _ in
                what.hasPrefix("api rewrite") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: (any Error).self) {
                _ = try await RotateCluster(harness.context)("demo", [.encryptionKey], yes: true) { _ in }
            }
            harness.simulator.fail(nil)
            let begun = try await secrets(harness)
            #expect(begun.rotation?.stage == .keysUsed)
            try harness.restoreStore(copy)
            try await expectRefusedThenRecovered(harness, "they were rotated since")
            #expect(try await secrets(harness) == begun)
            _ = try await RotateCluster(harness.context)("demo", [], yes: true) { _ in }
            #expect(try await secrets(harness).rotation == nil)
            #expect(try await harness.validate() == [:])
        }
    }

    /// A new control plane node gets its bundle last, like the others in a rotation.
    @Test func machineWithoutBundleDoesNotBlockRecoveryFromFirstStageOfRotation() async throws {
        try await Self.three.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            let bundles = harness.simulator.with { $0.machines.mapValues(\.recoveryBundle) }
            harness.simulator.fail { what, _ in
                what.contains("recovery kit") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: (any Error).self) {
                _ = try await RotateCluster(harness.context)("demo", [.encryptionKey], yes: true) { _ in }
            }
            harness.simulator.fail(nil)
            #expect(try await secrets(harness).rotation?.stage == .introduced)
            #expect(harness.simulator.with { $0.machines.mapValues(\.recoveryBundle) } == bundles)
            harness.simulator.machine(Harness.controlPlaneNode) { $0.recoveryBundle.value = nil }
            try harness.restoreStore(copy)
            var context = harness.context
            context.recovery = RecoveryRequest()
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    @Test(arguments: [false, true]) func workersMarkDoesNotOutdateTheStore(recovers: Bool) async throws {
        try await Self.three.copy { harness in
            let before = try await secrets(harness)
            let worker = try #require(try await harness.state().machines.values.first { $0.role == .worker }).name
            harness.simulator.machine(worker) { $0.secrets = "7-0123abcd" }
            var context = harness.context
            if recovers { context.recovery = RecoveryRequest() }
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            #expect(try await secrets(harness) == before)
            // A rotation delivers files to that worker too.
            _ = try await RotateCluster(harness.context)("demo", [.encryptionKey], yes: true) { _ in }
            #expect(try await secrets(harness).generation < 7)
            #expect(try await harness.validate() == [:])
        }
    }

    /// The machines can't be observed at planning time.
    @Test func stoppedMachinesKeepNewerSecrets() async throws {
        try await Self.three.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            _ = try await RotateCluster(harness.context)("demo", [.encryptionKey], yes: true) { _ in }
            let bundles = harness.simulator.with { $0.machines.mapValues(\.recoveryBundle) }
            try harness.restoreStore(copy)
            // Earlier releases of Slipway don't set this tag.
            harness.simulator.network(try await harness.uid) { $0.tags[Tag.secrets] = nil }
            try await harness.forgetAppliedSerial()
            harness.simulator.reboot()
            harness.simulator.changes.clear()
            let failure = try await #require(throws: RunFailure.self) { _ = try await harness.update() }
            #expect(failure.report.errors.contains { $0.code == .refused && $0.cause.contains("they were rotated since") })
            #expect(harness.simulator.with { $0.machines.mapValues(\.recoveryBundle) } == bundles)
            #expect(harness.simulator.changes.all.allSatisfy { !$0.contains("deliver") && !$0.contains("recovery kit") })
            var context = harness.context
            context.recovery = RecoveryRequest()
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    /// The latest keys were lost with the control plane, and so was the data that they encrypted.
    @Test func storesKeysAreUsedWhenControlPlaneIsLost() async throws {
        try await Self.three.copy { harness in
            let made = try await BackupCluster(harness.context)("demo")
            let copy = try FolderCopy(of: harness.store.root)
            _ = try await RotateCluster(harness.context)("demo", [.encryptionKey], yes: true) { _ in }
            try harness.restoreStore(copy)
            for name in try await harness.state().machines.keys where name.contains("control-plane") {
                harness.simulator.with { $0.machines[name] = nil }
            }
            try await expectError(.refused) { _ = try await RestoreCluster(harness.context)("demo", backup: made.id, yes: true) { _ in } }
            var context = harness.context
            context.recovery = RecoveryRequest()
            _ = try await RestoreCluster(context)("demo", backup: made.id, yes: true) { _ in }
            #expect(harness.events.all.contains { $0.message.contains("no longer exist anywhere") })
            #expect(try await harness.validate() == [:])
        }
    }

    // MARK: Slipway versions

    @Test func olderSlipwayDoesNotOverwriteNewerFiles() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.release = "9.1.0" }
            #expect(try await harness.update().plan.isEmpty, "an empty plan overwrites nothing")
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { _ = try await harness.update(Fixtures.cluster(workers: 2)) }
            #expect(error.cause.contains("the machine has files from Slipway 9.1.0, and this is Slipway \(SlipwayVersion.text)"))
            #expect(error.hint == "install Slipway 9.1.0 or a later release")
            #expect(harness.simulator.changes.all.isEmpty)
            // A custom build doesn't count as a later release.
            for own in ["\(SlipwayVersion.text)-12-gabcdef0", "mine"] {
                harness.simulator.machine(Harness.worker) { $0.release = own }
                _ = try await harness.update(Fixtures.cluster(workers: 2))
            }
            #expect(try await harness.validate() == [:])
        }
    }
}
