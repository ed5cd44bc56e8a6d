import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

extension ValidateBackup {
    /// Returns a drill whose only object is a Secret that is named after the snapshot's content.
    static func simulated(_ context: OperationContext, unlisted: [String: String] = [:]) -> ValidateBackup {
        ValidateBackup(context) { snapshot in
            let name = String(decoding: try Data(contentsOf: URL(filePath: snapshot.file.path)), as: UTF8.self)
            let key = ObjectInventory.Key(kind: "Secret", namespace: "default", name: name)
            return ObjectInventory(objects: [key: ObjectInventory.Version(uid: "u", resourceVersion: "1")], unlisted: unlisted)
        }
    }
}

/// The restore drill's choice of backup, its verdicts and its comparison. `RestoreDrillTests` runs the real servers.
@Suite struct ValidateBackupTests {
    private func drill(_ harness: Harness, _ backup: String? = nil, unlisted: [String: String] = [:]) async throws -> BackupReport {
        try await ValidateBackup.simulated(harness.context, unlisted: unlisted)("demo", backup: backup)
    }

    private func backUp(_ harness: Harness) async throws -> String {
        try await harness.clock.context.sleep(.seconds(5))
        return try await BackupCluster(harness.context)("demo").id
    }

    @Test func newestOrNamedBackupIsOpenedWithoutLockOrChange() async throws {
        try await Harness.withCluster { harness in
            let none = try await expectError(.notFound) { _ = try await drill(harness) }
            #expect(none.hint == "create one first: slipway backup cluster demo")
            let (old, new) = (try await backUp(harness), try await backUp(harness))
            // The newest snapshot is now only on its machine.
            let store = BackupStore("demo", in: harness.store)
            try await store.remove(store.records(uid: nil).filter { $0.id == new })
            let session = try await harness.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            harness.simulator.changes.clear()
            let (newest, named) = (try await drill(harness), try await drill(harness, old))
            await session.release()
            #expect(newest.source == Harness.controlPlaneNode && newest.differences.flatMap(\.broughtBack) == ["etcd at \(new)"])
            #expect(named.source == store.files.location && named.differences.flatMap(\.broughtBack) == ["etcd at \(old)"])
            #expect(newest.durable?.backup == old && newest.durable?.source == store.files.location && named.durable == nil)
            #expect(named.secrets == 1 && harness.simulator.changes.all.isEmpty)
            _ = try await expectError(.notFound) { _ = try await drill(harness, "20200101T000000Z-1") }
        }
    }

    @Test func snapshotOnAMachineDoesNotHideThatTheStoredBackupIsDamaged() async throws {
        try await Harness.withCluster { harness in
            let (old, new) = (try await backUp(harness), try await backUp(harness))
            let store = BackupStore("demo", in: harness.store)
            try await store.remove(store.records(uid: nil).filter { $0.id == new })
            try await harness.store.backups.write("demo/\(old)/0000.part", [1])
            let error = try await expectError(.no) { _ = try await drill(harness) }
            #expect(error.cause.contains("damaged"))
        }
    }

    @Test func deletedClusterNeedsOnlyItsBackupAndTheKey() async throws {
        try await Harness.withCluster { harness in
            let id = try await backUp(harness)
            try await harness.delete()
            let report = try await drill(harness)
            #expect(report.backup == id && report.notCompared == "the store has no state for it")
            let file = "\(harness.folder)/snapshot.db"
            try Data("from a file".utf8).write(to: URL(filePath: file))
            #expect(try await drill(harness, file).differences.flatMap(\.broughtBack) == ["from a file"])
            try await harness.store.backups.remove(["demo/\(id)/secrets.enc"])
            let error = try await expectError(.no) { _ = try await drill(harness) }
            #expect(error.cause.contains("its keys are missing"))
        }
    }

    @Test(arguments: [("0000.part", "truncated or damaged"), ("backup.json", "backup.json is damaged")])
    func truncatedBackupFailsAlthoughAnOlderOneIsIntact(_ name: String, _ cause: String) async throws {
        try await Harness.withCluster { harness in
            let (old, new) = (try await backUp(harness), try await backUp(harness))
            let path = "demo/\(new)/\(name)"
            let bytes = try #require(try await harness.store.backups.read(path))
            try await harness.store.backups.write(path, Array(bytes.dropLast(5)))
            let error = try await expectError(.no) { _ = try await drill(harness) }
            #expect(error.cause.contains(cause) && error.doing.contains(new))
            #expect(try await drill(harness, old).backup == old)
        }
    }

    @Test func messagesUseTheArgumentsOfTheCommand() async throws {
        try await Harness.withCluster { harness in
            let folder = try await expectError(.usage) { _ = try await drill(harness, "\(harness.folder)") }
            #expect(folder.hint?.contains("--backup") == false)
            let unknown = try await expectError(.notFound) { _ = try await drill(harness, "20200101T000000Z-1") }
            #expect(unknown.hint == "create one first: slipway backup cluster demo")
            let file = "\(harness.folder)/snapshot.db"
            let absent = try await expectError(.notFound) { _ = try await drill(harness, file) }
            #expect(absent.hint == "list the backups: slipway get backups demo")
            try Data("from a file".utf8).write(to: URL(filePath: file))
            let damaged = try await expectError(.no) { _ = try await drill(harness, file, unlisted: ["Pod": "unexpected EOF"]) }
            #expect(damaged.doing == "validating backup \(file)")
        }
    }

    @Test func missingKeyFails() async throws {
        try await Harness.withCluster { harness in
            _ = try await backUp(harness)
            var context = harness.context
            context.store = FileStateStore(root: harness.store.root, keyFile: KeyFile(path: "\(harness.folder)/none"))
            let drill = ValidateBackup.simulated(context)
            let error = try await expectError(.no) { _ = try await drill("demo") }
            #expect(error.hint?.contains("--key-file") == true && error.hint?.contains("secrets.enc") == false)
        }
    }

    @Test func unreadableKindFailsUnlessItNeedsAWebhook() async throws {
        try await Harness.withCluster { harness in
            _ = try await backUp(harness)
            let secret = try await expectError(.no) { _ = try await drill(harness, unlisted: ["Secret": "unable to transform key"]) }
            #expect(secret.cause.contains("decrypts") && secret.log == ["unable to transform key"])
            _ = try await expectError(.no) { _ = try await drill(harness, unlisted: ["Pod": "unexpected EOF"]) }
            let report = try await drill(harness, unlisted: ["W.x.test": "conversion webhook for x.test/v1, Kind=W failed"])
            #expect(Array(report.skippedKinds.keys) == ["W.x.test"])
        }
    }

    @Test func differencesAreGroupedByNamespaceAndKind() {
        /// Each line has a namespace, kind, name, uid and resource version.
        func inventory(_ lines: String..., unlisted: [String: String] = [:]) -> ObjectInventory {
            var inventory = ObjectInventory(unlisted: unlisted)
            for words in lines.map({ $0.split(separator: " ").map(String.init) }) {
                let key = ObjectInventory.Key(kind: words[1], namespace: words[0] == "-" ? nil : words[0], name: words[2])
                inventory.objects[key] = ObjectInventory.Version(uid: words[3], resourceVersion: words[4])
            }
            return inventory
        }
        let published = "kube-system ConfigMap extension-apiserver-authentication 9"
        let backup = inventory(
            "a Pod same 1 1", "a Pod edited 2 1", "a Pod again 3 1", "b Secret deleted 4 1", "\(published) 1", unlisted: ["W.x": "webhook"])
        let live = inventory("a Pod same 1 1", "a Pod edited 2 7", "a Pod again 5 8", "- Node new 6 9", "a W.x w 7 1", "\(published) 2")
        let expected = [
            BackupReport.Difference(namespace: nil, kind: "Node", lost: ["new"]),
            BackupReport.Difference(namespace: "a", kind: "Pod", lost: ["again"], broughtBack: ["again"], reverted: ["edited"]),
            BackupReport.Difference(namespace: "b", kind: "Secret", broughtBack: ["deleted"]),
        ]
        #expect(backup.differences(from: live) == expected)
    }
}
