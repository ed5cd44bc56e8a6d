import Bootstrap
import ClusterModel
import Foundation
import PKI
import Planning
import SimulatedCloud
import StateStore
import Subprocess
import TestSupport
import Testing

@testable import AWSCloud
@testable import Operations

/// Backups that a control plane uploads to S3 with its role's permissions can be read with the cluster's secrets.
@Suite(.enabled(if: S3Server.python != nil, "$SLIPWAY_TEST_S3_PYTHON names a Python with the server")) struct UploadedBackupTests {
    private static let store = "s3://slipway-test/clusters"
    private static let made = CreatedCluster(
        {
            var cluster = Fixtures.cluster()
            cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "us-east-1"))
            cluster.spec.backups = BackupSpec(keep: 2, store: store)
            return cluster
        }(), provider: .aws)

    /// The output of `instance.py`.
    private struct Service: Decodable {
        var s3: String
        var instance: [String: String]
        var admin: [String: String]
    }

    /// Runs `body` on a cluster whose only control plane node has uploaded three backups.
    /// - Parameter padding: The number of extra bytes in the last backup.
    private func withCopies(padding: Int = 0, _ body: (Harness, OperationContext, _ ids: [String]) async throws -> Void) async throws {
        try await Self.made.copy(updatesStoreTag: true) { harness in
            let state = try await harness.state()
            let permission = try #require(DesiredAWSNetwork(state.desired.spec).permitted.last)
            let policy = try RolePermissions.document(for: permission, cluster: state.identity, region: "us-east-1")
            let script = URL(filePath: #filePath).appending(path: "../../../instance.py").standardized.path
            let process = try await ServerProcess.started(
                try #require(S3Server.python), [script, "slipway-test", policy],
                environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"])
            defer { process.end() }
            let service = try JSONDecoder().decode(Service.self, from: Data(process.firstLine.utf8))
            let ids = ["20261221T100000Z-7", "20261221T110000Z-8", "20261221T120000Z-9"]
            for id in ids { try await send(id, padding: id == ids.last ? padding : 0, from: state, harness, service) }
            var context = harness.context
            context.sentBackups = { folder, _ in
                try S3StateStore(bucket: folder.bucket, prefix: folder.prefix, environment: service.admin).backups
            }
            try await body(harness, context, ids)
        }
    }

    /// Runs `body` on a local cluster that has an access key for an S3-compatible server, and has uploaded one backup there.
    private func withOwnServer(_ body: (Harness, _ id: String) async throws -> Void) async throws {
        try await Harness.withCluster { harness in
            let script = URL(filePath: #filePath).appending(path: "../../../instance.py").standardized.path
            let policy = #"{"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "*", "Resource": "*"}]}"#
            let process = try await ServerProcess.started(
                try #require(S3Server.python), [script, "slipway-test", policy],
                environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"])
            defer { process.end() }
            let service = try JSONDecoder().decode(Service.self, from: Data(process.firstLine.utf8))
            var cluster = Fixtures.cluster()
            cluster.spec.backups = BackupSpec(store: Self.store)
            cluster.spec.backups?.endpoint = service.s3
            try await harness.update(cluster)
            #expect(try await ValidateCluster(harness.context)("demo").warnings.contains { $0.cause.contains("no access key") })
            let login = Secret(["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].compactMap { service.admin[$0] }.joined(separator: ":"))
            _ = try await StoreLogin(harness.context).forBackups(of: "demo", login: login, yes: true) { _ in }
            // The file doesn't name the key, and the stored one is kept.
            #expect(try await harness.update(cluster).plan.isEmpty)
            try await send("20261221T100000Z-7", padding: 0, from: try await harness.state(), harness, service)
            try await body(harness, "20261221T100000Z-7")
        }
    }

    @Test func storedAccessKeyOpensAnotherServerEvenAfterADelete() async throws {
        try await withOwnServer { harness, id in
            #expect(try await Inspect(harness.context).backups("demo").map(\.id) == [id])
            try await harness.delete()
            try await restore(harness.context)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func wrongAccessKeyIsReportedAndBlocksADeleteUntilTheBucketIsGivenUp() async throws {
        try await withOwnServer { harness, _ in
            _ = try await StoreLogin(harness.context).forBackups(of: "demo", login: Secret("id:wrong"), yes: true) { _ in }
            #expect(harness.events.all.contains { $0.message.contains("could not list the backups") })
            harness.simulator.changes.clear()
            for deletingBackups in [true, false] {
                let error = await #expect(throws: SlipwayError.self) {
                    try await DeleteCluster(harness.context)(
                        "demo", lostAt: CloudLocation(.local), yes: true, deletingBackups: deletingBackups
                    ) { _ in }
                }
                #expect(error?.hint?.contains("backups=") == true && harness.simulator.changes.all.isEmpty)
            }
            _ = try await ReplaceSpec(harness.context)(Fixtures.cluster())
            try await harness.delete()
        }
    }

    @Test func accessKeyIsNotSentToANewEndpoint() async throws {
        var stored = Fixtures.cluster()
        stored.spec.backups = BackupSpec(store: Self.store)
        stored.spec.backups?.endpoint = "https://one.example.com"
        var moved = stored
        moved.spec.backups?.endpoint = "https://two.example.com"
        stored.spec.backups?.login = "0123456789abcdef"
        #expect(try moved.merged(with: stored).spec.backups?.login == nil)
    }

    /// Runs the machine's upload script against temporary folders.
    private func send(_ id: String, padding: Int, from state: ClusterState, _ harness: Harness, _ service: Service) async throws {
        let files = FileManager.default
        for folder in ["etc", "var/etcd-backups"] {
            try files.createDirectory(atPath: "\(harness.folder)/\(folder)", withIntermediateDirectories: true)
        }
        let secrets = try ClusterSecrets(decoding: try #require(try await harness.store.readSecrets("demo")))
        try secrets.bytes(of: .encryptionKeys).revealText().write(
            toFile: "\(harness.folder)/etc/encryption.yaml", atomically: true, encoding: .utf8)
        try ("etcd at \(id)" + String(repeating: "x", count: padding)).write(
            toFile: "\(harness.folder)/var/etcd-backups/\(id).db.gz", atomically: true, encoding: .utf8)

        let controlPlaneNode = try #require(state.machines[Harness.controlPlaneNode])
        let content = try NodeContent.render(
            NodeContentInput(
                cluster: state.identity, spec: state.desired.spec, machine: controlPlaneNode.definition,
                secretsVersion: secrets.versionID))
        func text(_ name: String) throws -> String {
            guard case .text(let text) = try #require(content.files.first { $0.path.hasSuffix(name) }).content else { return "" }
            return text
        }
        let script = try text("/slipway-etcd-backup-send")
            .replacing("/var/lib/slipway", with: "\(harness.folder)/var").replacing("/etc/kubernetes", with: "\(harness.folder)/etc")
        let command = try text("/slipway-etcd-backup.service").firstMatch(of: /ExecStart=(.*)/).map { $0.1.split(separator: " ") }
        let arguments = try #require(command).dropFirst().map {
            String($0).replacing("https://slipway-test.s3.us-east-1.amazonaws.com", with: "\(service.s3)/slipway-test")
                .replacing("/etc/kubernetes", with: "\(harness.folder)/etc")
        }
        if let login = state.desired.spec.backups?.storedLogin {
            try secrets.bytes(of: .registryLogin(login)).revealText().write(
                toFile: "\(harness.folder)/etc/backup-login.key", atomically: true, encoding: .utf8)
        }
        let variables = service.instance.merging(["PATH": "/usr/bin:/bin"]) { $1 }
        let result = try await Subprocess.run(
            .name("sh"), arguments: Arguments(["-c", script, "script", id] + arguments),
            environment: .custom(Dictionary(uniqueKeysWithValues: variables.map { (Environment.Key(stringLiteral: $0.key), $0.value) })),
            output: .string(limit: 1 << 16), error: .string(limit: 1 << 16))
        #expect(result.terminationStatus.isSuccess, "\(result.standardOutput)\n\(result.standardError)")
    }

    private func restore(_ context: OperationContext) async throws {
        _ = try await RestoreCluster(context)("demo", yes: true) { _ in }
    }

    @Test func newestAreKeptAndRestoreLostControlPlane() async throws {
        try await withCopies { harness, context, ids in
            let listed = try await Inspect(context).backups("demo")
            #expect(listed.map(\.id) == ids.suffix(2) && listed.allSatisfy { $0.places == [Self.store] && $0.size > 0 })
            harness.simulator.with { $0.machines[Harness.controlPlaneNode] = nil }
            try await restore(context)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func largeBackupIsDownloadedInRanges() async throws {
        let padding = 2 * BackupStore.partSize
        try await withCopies(padding: padding) { harness, context, ids in
            let state = try await harness.state()
            let sent = try #require(try await UploadedBackups(Self.store, of: state.identity, state.desired.spec, context))
            let key = BackupKey(try ClusterSecrets(decoding: try #require(try await harness.store.readSecrets("demo"))))
            let copy = try await sent.open(ids[2], key: key)
            #expect(copy.file.size == "etcd at \(ids[2])".utf8.count + padding)
        }
    }

    @Test func deletedClusterIsRestoredFromUploadedBackups() async throws {
        try await withCopies { harness, context, ids in
            func delete(backups: Bool) async throws {
                _ = try await DeleteCluster(context)("demo", lostAt: CloudLocation(.aws), yes: true, deletingBackups: backups) { _ in }
            }
            func drill() async throws -> [String] {
                let report = try await ValidateBackup.simulated(context)("demo")
                return [report.source] + report.differences.flatMap(\.broughtBack)
            }
            #expect(try await drill() == [Self.store, "etcd at \(ids[2])"])
            try await delete(backups: false)
            #expect(try await Inspect(context).backups("demo").map(\.places) == [[Self.store], [Self.store]])
            #expect(try await drill() == [Self.store, "etcd at \(ids[2])"], "the store now has a record in format 2")
            try await restore(context)
            #expect(try await harness.validate() == [:])
            try await delete(backups: true)
            let none = try await expectError(.notFound) { _ = try await Inspect(context).backups("demo") }
            #expect(none.cause != "")
            let folder = try S3Folder(Self.store)
            #expect(try await context.sentBackups(folder, [:]).list("demo").isEmpty)
        }
    }

    /// A bucket that can be listed, but fails to remove files.
    private struct FailingBucket: FileStorage {
        let base: any FileStorage

        var location: String { base.location }
        func sizes(_ folder: String) async throws -> [String: Int] { try await base.sizes(folder) }
        func read(_ path: String) async throws -> [UInt8]? { try await base.read(path) }
        func read(_ path: String, from offset: Int, count: Int) async throws -> [UInt8]? {
            try await base.read(path, from: offset, count: count)
        }
        func write(_ path: String, _ bytes: [UInt8]) async throws { try await base.write(path, bytes) }
        func remove(_ paths: [String]) async throws { throw SlipwayError(.unreachable, doing: "removing backups", cause: "no route") }
        func removeLeftovers(_ folder: String) async throws {}
    }

    @Test func secondDeleteRemovesTheBackupsAfterTheBucketFailed() async throws {
        try await withCopies { harness, context, _ in
            func delete(_ context: OperationContext) async throws {
                _ = try await DeleteCluster(context)("demo", lostAt: CloudLocation(.aws), yes: true, deletingBackups: true) { _ in }
            }
            let bucket = try context.sentBackups(try S3Folder(Self.store), [:])
            var failing = context
            failing.sentBackups = { _, _ in FailingBucket(base: bucket) }
            _ = try await expectError(.unreachable) { try await delete(failing) }
            #expect(try await harness.store.readState("demo") == nil)
            #expect(try await bucket.list("demo").count == 2)
            try await delete(context)
            #expect(try await bucket.list("demo").isEmpty)
            #expect(try await BackupStore("demo", in: harness.store).records(uid: nil).isEmpty)
        }
    }

    @Test func unreachableBucketHidesNoOtherBackup() async throws {
        try await Self.made.copy(updatesStoreTag: true) { harness in
            var context = harness.context
            context.sentBackups = { _, _ in throw SlipwayError(.unreachable, doing: "listing backups", cause: "no route to the bucket") }
            let made = try await BackupCluster(context)("demo")
            #expect(try await Inspect(context).backups("demo").map(\.id) == [made.id])
            #expect(harness.events.all.contains { $0.message.contains("no route to the bucket") })
        }
    }
}
