import ClusterModel
import Crypto
import CryptoExtras
import Foundation
import HostFiles
import PKI
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// A restore is applied once, however often its command is rerun, and uses the newest data available.
@Suite struct RestoreResumeTests {
    private static func three(_ version: KubernetesVersion = Fixtures.version) -> CreatedCluster {
        var cluster = Fixtures.cluster(zones: ["local-a", "local-b", "local-c"])
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        cluster.spec.kubernetesVersion = version
        return CreatedCluster(cluster, versions: [version])
    }
    private static let old = three()
    private static let current = three(SupportedVersions.example)
    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-b-2", "demo-control-plane-c-3"]

    private func restore(_ harness: Harness, _ backup: String? = nil, yes: Bool = true) async throws -> [OperationResult] {
        try await RestoreCluster(harness.context)("demo", backup: backup, yes: yes) { _ in }
    }

    /// Returns the id of the backup that a restore used.
    private func restoredBackup(_ results: [OperationResult]) -> String? {
        results.flatMap(\.plan.steps).lazy.compactMap { step in
            guard case .etcd(.restoreEtcd(let backup, _, _)) = step.action else { return nil }
            return backup
        }.first
    }

    @Test func partlyDeletedClusterIsRefusedBeforeAnySnapshot() async throws {
        try await Self.current.copy { harness in
            try await harness.context.locked("demo", "delete") { try await $0.record(.deleting) }
            for name in Self.controlPlane.dropFirst() { harness.simulator.with { $0.machines[name] = nil } }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { _ = try await restore(harness) }
            #expect(error.cause == "the cluster is partly deleted")
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    /// Counts the etcd data folders that restores have set aside, by machine.
    private func oldDataFolders(_ harness: Harness) -> [String: Int] {
        harness.simulator.with { contents in
            contents.machines.mapValues { $0.files.keys.count { $0.hasPrefix("/var/lib/etcd/before-") } }.filter { $0.value > 0 }
        }
    }

    private func revision(_ harness: Harness) async throws -> Int {
        let uid = try await harness.uid
        return harness.simulator.with { $0.networks[uid]?.etcd.revision ?? 0 }
    }

    private func failOnce(_ harness: Harness, after fragment: String) {
        let hits = Harness.Events()
        harness.simulator.fail { what, isDone in
            guard isDone, what.contains(fragment), hits.all.isEmpty else { return nil }
            hits.add(RunEvent(time: Date(), elapsed: 0, kind: .message, message: what))
            return SlipwayError(.failed, doing: "testing", cause: "it was interrupted")
        }
    }

    // MARK: Resuming

    @Test(
        arguments: [
            "unpack a copy", "systemctl kill", "aside=before-", "put a copy of etcd's data in place", "systemctl enable", "del --prefix",
            "member add",
        ])
    func interruptedRestoreResumes(_ place: String) async throws {
        try await Self.old.copy { harness in
            _ = try await BackupCluster(harness.context)("demo")
            failOnce(harness, after: place)
            await #expect(throws: (any Error).self) { try await restore(harness) }
            harness.simulator.fail(nil)
            _ = try await restore(harness)
            #expect(try await harness.validate() == [:])
            #expect(oldDataFolders(harness) == Dictionary(uniqueKeysWithValues: Self.controlPlane.map { ($0, 1) }))
            let copies = harness.simulator.changes.all.count { $0.contains("copy etcd's data") }
            #expect(copies == 1, "the restore resumes with its original backup")
            #expect(try await harness.state().restoring == nil)
        }
    }

    /// The failure may be fixed hours later. An update also finishes a restore.
    @Test func finishingRestoreLaterKeepsNewWrites() async throws {
        try await Self.current.copy { harness in
            let copy = try await BackupCluster(harness.context)("demo")
            failOnce(harness, after: "member add")
            await #expect(throws: (any Error).self) { try await restore(harness, copy.id) }
            #expect(try await harness.state().restoring?.isInPlace == true)
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.objects["ConfigMap/default/written-since"] = ["kind": "ConfigMap"] }
            let preview = try await restore(harness, copy.id, yes: false)
            #expect(restoredBackup(preview) == nil && preview.count == 1)
            _ = try await harness.update()
            #expect(try await harness.state().restoring == nil)
            #expect(harness.simulator.with { $0.networks[uid]?.objects["ConfigMap/default/written-since"] } != nil)

            // The first restore is complete, so this starts a new one.
            let before = try await revision(harness)
            #expect(restoredBackup(try await restore(harness, copy.id)) == copy.id)
            #expect(harness.simulator.with { $0.networks[uid]?.objects["ConfigMap/default/written-since"] } == nil)
            #expect(oldDataFolders(harness)[Self.controlPlane[0]] == 2)
            #expect(try await revision(harness) > before)
        }
    }

    @Test func everyRestoreRaisesRevisionAfterClockWasAhead() async throws {
        try await Self.current.copy { harness in
            let first = try await BackupCluster(harness.context)("demo")
            let uid = try await harness.uid
            var highest = 4_000_000_000_000
            harness.simulator.network(uid) { $0.etcd.revision = highest }
            let second = try await BackupCluster(harness.context)("demo")
            for id in [second.id, first.id, first.id, second.id] {
                _ = try await restore(harness, id)
                let now = try await revision(harness)
                #expect(now > highest)
                highest = now
            }
        }
    }

    // MARK: The newest data

    @Test func restoreUsesNewerDataOfSurvivingMachine() async throws {
        try await Self.old.copy { harness in
            let copy = try await BackupCluster(harness.context)("demo")
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.etcd.revision += 500 }
            harness.simulator.with { contents in for name in Self.controlPlane.prefix(2) { contents.machines[name] = nil } }
            // Restarting etcd for the new content would hang without a quorum.
            harness.simulator.machine(Self.controlPlane[2]) { machine in
                machine.specDigest = "00"
                machine.files["/etc/systemd/system/etcd.service"] = SimulatedFile("of an earlier Slipway")
            }
            let preview = try await restore(harness, yes: false)
            #expect(restoredBackup(preview) == "(new snapshot of \(Self.controlPlane[2]))")
            let made = try await BackupCluster(harness.context)("demo")
            #expect(BackupID.revision(made.id) == BackupID.revision(copy.id) + 500)
            #expect(harness.events.all.contains { $0.message.contains("etcd has no leader") })
            let restored = try #require(restoredBackup(try await restore(harness)))
            #expect(BackupID.revision(restored) == BackupID.revision(made.id))
            #expect(try await harness.validate() == [:])
        }
    }

    /// No member responds after a restart, and they had stopped at different revisions.
    @Test func memberWithHighestRevisionWins() async throws {
        try await Self.old.copy { harness in
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.etcd.revision = 5000 }
            for (name, lag) in zip(Self.controlPlane, [5, 0, 9]) {
                harness.simulator.machine(name) { machine in
                    machine.etcdLag = lag
                    machine.services[.etcd] = .inactive
                }
            }
            let results = try await restore(harness)
            #expect(restoredBackup(results).map(BackupID.revision) == 5000)
            #expect(
                results.first?.plan.steps.contains { $0.address.name == "demo" && "\($0.action)".contains(Self.controlPlane[1]) } == true)
        }
    }

    @Test func stoppedControlPlaneRequiresExplicitBackup() async throws {
        try await Self.old.copy { harness in
            let copy = try await BackupCluster(harness.context)("demo")
            harness.simulator.with { contents in for name in Self.controlPlane { contents.machines[name]?.record.status = .stopped } }
            let error = try await expectError(.refused) { _ = try await restore(harness) }
            #expect(error.hint?.contains("slipway start cluster demo --yes") == true)
            _ = try await restore(harness, copy.id)
            #expect(try await harness.validate() == [:])
        }
    }

    /// `slipway start` doesn't know the machine either, so that advice wouldn't help.
    @Test func unrecordedStoppedMachineDoesNotBlockRestore() async throws {
        try await Harness.withCluster { harness in
            let copy = try await BackupCluster(harness.context)("demo")
            var larger = try await harness.state().desired
            larger.spec.controlPlane.count = 3
            harness.simulator.fail { what, isAfter in
                isAfter && what.hasPrefix("createMachine") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: (any Error).self) { try await harness.update(larger) }
            harness.simulator.fail(nil)
            harness.simulator.with { contents in
                contents.machines["demo-control-plane-a-1"] = nil
                for name in contents.machines.keys { contents.machines[name]?.record.status = .stopped }
            }
            #expect(restoredBackup(try await restore(harness, yes: false)) == copy.id)
        }
    }

    // MARK: Nodes

    @Test func restoreRemovesDeletedNodesAndTheirPods() async throws {
        try await Harness.withCluster { harness in
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.deploy("web", replicas: 2) }
            _ = try await harness.validate()
            _ = try await BackupCluster(harness.context)("demo")
            harness.simulator.with { $0.machines[Harness.worker] = nil }
            _ = try await harness.update()
            _ = try await restore(harness)
            let network = try #require(harness.simulator.with { $0.networks[uid] })
            #expect(!network.nodes.contains { $0.name == Harness.worker } && !network.pods.contains { $0.node == Harness.worker })
            #expect(network.pods.count { $0.labels["app"] == "web" } == 2)
        }
    }

    // MARK: Retention

    @Test func futureDatedBackupDoesNotDisplaceNewOne() async throws {
        try await Harness.withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            let backupStore = BackupStore("demo", in: harness.store)
            var early = try #require(try await backupStore.records(uid: nil).first)
            early.id = "20990101T000000Z-0"
            try await backupStore.save(early, secrets: [1])
            let made = try await BackupCluster(harness.context)("demo", keep: 1)
            #expect(try await backupStore.records(uid: nil).map(\.id) == [made.id])
            try await backupStore.save(early, secrets: [1])
            #expect(restoredBackup(try await restore(harness, yes: false)) == made.id)
        }
    }

    @Test func partsOfInterruptedBackupAreCleanedUp() async throws {
        try await Harness.withCluster { harness in
            let files = harness.store.backups
            let now = harness.clock.now.formatted(.iso8601).filter { !"-:".contains($0) }
            for id in ["20261001T000000Z-3", "\(now)-0"] { try await files.write("demo/\(id)/0000.part", [1]) }
            let made = try await BackupCluster(harness.context)("demo")
            func folders() async throws -> Set<String> { Set(try await files.list("demo").map { String($0.split(separator: "/")[1]) }) }
            #expect(try await folders() == [made.id, "\(now)-0"], "a recent backup may still be in progress")
            _ = try await DeleteCluster(harness.context)("demo", lostAt: CloudLocation(.local), yes: true, deletingBackups: true) { _ in }
            #expect(try await folders() == [])
        }
    }

    @Test func folderIsRejectedAsBackup() async throws {
        try await Harness.withCluster { harness in
            let error = try await expectError(.usage) { _ = try await restore(harness, harness.folder) }
            #expect(error.cause.contains("is a folder"))
        }
    }

    /// The data is encrypted the way `slipway-etcd-backup-send` does it, and spans several chunks.
    @Test func largeBackupIsDecryptedInChunks() throws {
        let secrets = try ClusterSecrets.generate(clusterName: "demo", now: Date())
        let text = Data(try #require(secrets.encryptionKeys.first).reveal()).base64EncodedData()
        let copy = [UInt8](repeating: 7, count: 17 << 20) + [1, 2, 3]
        let salt = Array("12345678".utf8)
        let derived = try KDF.Insecure.PBKDF2.deriveKey(
            from: text, salt: salt, using: .sha256, outputByteCount: 48, unsafeUncheckedRounds: 10_000
        ).withUnsafeBytes { [UInt8]($0) }
        let sealed = try AES._CBC.encrypt(copy, using: SymmetricKey(data: derived.prefix(32)), iv: AES._CBC.IV(ivBytes: derived.suffix(16)))
        let body = Array("Salted__".utf8) + salt + [UInt8](sealed)
        let code = HMAC<SHA256>.authenticationCode(for: body, using: SymmetricKey(data: SHA256.hash(data: Data("backup ".utf8) + text)))
        func open(_ bytes: [UInt8]) throws -> (temporary: TemporaryFile, file: AssetFile)? {
            let file = try TemporaryFile()
            try file.append(bytes)
            return try BackupKey(secrets).openSent(file)
        }
        let opened = try #require(try open(body + Array(code)))
        #expect(opened.file.size == copy.count && opened.file.sha256 == SHA256.hash(data: copy).hexadecimal)
        #expect(try opened.temporary.read(from: 17 << 20, count: 9) == [1, 2, 3])
        #expect(try open(body) == nil && open(Array(body.dropLast()) + [0] + Array(code)) == nil && open([1]) == nil)
    }
}
