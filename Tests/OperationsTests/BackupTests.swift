import ClusterModel
import Foundation
import PKI
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Backing up and restoring a cluster's objects.
@Suite struct BackupTests {
    private static let three = CreatedCluster(
        {
            var cluster = Fixtures.cluster(zones: ["local-a", "local-b", "local-c"])
            cluster.spec.controlPlane.count = 3
            return cluster
        }())

    private func restore(_ bench: Bench, _ backup: String? = nil, yes: Bool = true) async throws -> [OperationResult] {
        try await RestoreCluster(bench.context)("demo", backup: backup, yes: yes) { _ in }
    }

    private func lose(_ machines: [String], _ bench: Bench) {
        bench.world.with { contents in for machine in machines { contents.machines[machine] = nil } }
    }

    // MARK: Creating

    @Test func backupIsKeptInStoreAndOnMachine() async throws {
        try await Bench.withCluster { bench in
            let made = try await BackupCluster(bench.context)("demo")
            let listed = try await Inspect(bench.context).backups("demo")
            #expect(listed.map(\.id) == [made.id] && listed[0].places == [bench.store.backups.location, Bench.controlPlaneNode])
            #expect(listed[0].taken != nil && listed[0].size > 0)
            // No file of the backup contains plaintext.
            let files = try await bench.store.backups.list("demo")
            #expect(files.map { $0.split(separator: "/").last } == ["0000.part", "backup.json", "secrets.enc"])
            for file in files {
                let text = String(decoding: try #require(try await bench.store.backups.read(file)), as: UTF8.self)
                #expect(!text.contains("etcd at"), "\(file)")
            }
        }
    }

    @Test func oldBackupsArePruned() async throws {
        try await Bench.withCluster { bench in
            var made: [String] = []
            for _ in 1...4 {
                made.append(try await BackupCluster(bench.context)("demo", keep: 2).id)
                try await bench.clock.context.sleep(.seconds(5))
            }
            let records = try await BackupShelf("demo", in: bench.store).records(uid: nil)
            #expect(records.map(\.id) == made.suffix(2))
            #expect(try await bench.store.backups.list("demo").count == 6, "the pruned backups leave no files")
        }
    }

    @Test func backupFailsWhenControlPlaneIsUnreachable() async throws {
        try await Bench.withCluster { bench in
            bench.world.machine(Bench.controlPlaneNode) { $0.hangs = true }
            let error = try await expectError(.unreachable) { _ = try await BackupCluster(bench.context)("demo") }
            #expect(error.hint?.contains("slipway get backups demo") == true)
        }
    }

    // MARK: Restoring

    @Test func restoreReplacesOnlyControlPlaneNode() async throws {
        try await Bench.withCluster { bench in
            _ = try await BackupCluster(bench.context)("demo")
            lose([Bench.controlPlaneNode], bench)
            let refused = try await expectError(.refused) { _ = try await bench.update() }
            #expect(refused.hint?.contains("slipway restore cluster demo") == true)
            bench.world.changes.clear()
            let preview = try await restore(bench, yes: false)
            #expect(preview.count == 1 && preview[0].plan.steps.contains { $0.action.name == .restoreEtcd && $0.action.isIrreversible })
            #expect(bench.world.changes.all.isEmpty)
            _ = try await restore(bench)
            #expect(try await bench.validate() == [:])
            #expect(try await bench.state().machines.keys.sorted() == ["demo-control-plane-a-2", Bench.worker])
            #expect(try await bench.update().plan.isEmpty)
        }
    }

    @Test func restoreUsesSurvivingControlPlaneNode() async throws {
        try await Self.three.copy { bench in
            let controlPlane = try await bench.state().machines.keys.filter { $0.contains("control-plane") }.sorted()
            let copy = try await BackupCluster(bench.context)("demo")
            lose(Array(controlPlane.prefix(2)), bench)
            let results = try await restore(bench, copy.id)
            #expect(results.first?.plan.newMachines.isEmpty == true, "the data is restored on the surviving node first")
            #expect(try await bench.validate() == [:])
            let members = bench.world.with { $0.networks.values.first?.etcd.voters.count }
            #expect(members == 3)
        }
    }

    /// An earlier restore was killed after the cloud created the machine and before the state recorded it.
    @Test func restoreAdoptsUnrecordedControlPlaneNode() async throws {
        try await Self.three.copy { bench in
            let controlPlane = try await bench.state().machines.keys.filter { $0.contains("control-plane") }.sorted()
            let copy = try await BackupCluster(bench.context)("demo")
            lose([controlPlane[0]], bench)
            let session = try await bench.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            var entry = try #require(try await bench.state().machines[controlPlane[1]])
            entry.providerID = nil
            try await session.record(.machineIntended(entry))
            await session.release()
            _ = try await restore(bench, copy.id)
            #expect(try await bench.validate() == [:])
            #expect(try await bench.update().plan.isEmpty)
        }
    }

    @Test func restoreOfHealthyClusterKeepsItsMachines() async throws {
        try await Self.three.copy { bench in
            _ = try await BackupCluster(bench.context)("demo")
            let before = try await bench.state().machines.keys.sorted()
            let results = try await restore(bench)
            #expect(try await bench.state().machines.keys.sorted() == before && results.allSatisfy { $0.plan.newMachines.isEmpty })
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func restoreRecreatesDeletedCluster() async throws {
        try await Bench.withCluster { bench in
            let uid = try await bench.uid
            _ = try await BackupCluster(bench.context)("demo")
            try await bench.delete()
            #expect(try await Inspect(bench.context).backups("demo").count == 1, "it outlives its cluster")
            let error = try await expectError(.refused) { _ = try await restore(bench, yes: false) }
            #expect(error.cause.contains("1 control plane") && bench.world.isEmpty)
            _ = try await restore(bench)
            #expect(try await bench.uid == uid)
            #expect(try await bench.validate() == [:])
            #expect(try await bench.update().plan.isEmpty)
        }
    }

    @Test func restoreIntoNewNameCopiesCluster() async throws {
        try await Bench.withCluster { bench in
            func copy(_ name: String, yes: Bool = true) async throws {
                _ = try await RestoreCluster(bench.context)(name, from: "demo", yes: yes) { _ in }
            }
            // This harness's random sequence starts over, so skip past the first cluster's uid.
            while bench.clock.context.randomHex(8) != (try await bench.uid) {}
            let none = try await expectError(.notFound) { try await copy("copy") }
            #expect(none.hint == "create one in the store first: slipway backup cluster demo")
            _ = try await BackupCluster(bench.context)("demo")
            let asked = try await expectError(.refused) { try await copy("copy", yes: false) }
            #expect(asked.cause.hasPrefix("a copy of demo would be created from backup "))
            try await expectError(.usage) { try await copy("No Name") }

            // The second run stands for a retry after a kill, and must continue with the same cluster.
            for _ in 1...2 { try await copy("copy") }
            let made = try #require(try await bench.store.readState("copy"))
            #expect(made.machines.keys.sorted() == ["copy-control-plane-a-1", "copy-nodes-a-1"])
            #expect(made.uid != (try await bench.uid))
            #expect(try await bench.validate("copy") == [:])
            #expect(try await bench.validate() == [:], "the original is unaffected")

            // The copy can decrypt the original's data, but doesn't accept the original's certificates.
            let secrets = try await [bench.store.readSecrets("demo"), bench.store.readSecrets("copy")].map {
                try ClusterSecrets(decoding: try #require($0))
            }
            #expect(secrets[0].encryptionKey != secrets[1].encryptionKey && secrets[1].reads(dataOf: secrets[0]))
            #expect(secrets[0].serviceAccountKey == secrets[1].serviceAccountKey, "pods of this release have tokens that never expire")
            #expect(secrets[0].authority(.kubernetes).certificatePEM != secrets[1].authority(.kubernetes).certificatePEM)

            var other = Fixtures.cluster()
            other.metadata.name = "other"
            _ = try await bench.create(other)
            let stranger = try await expectError(.exists) { try await copy("other") }
            #expect(stranger.cause == "the cluster exists and is not a copy of demo")
        }
    }

    /// Otherwise the name would point to two clusters.
    @Test func copyDoesNotTakeOriginalsDNSName() async throws {
        try await Bench.with(world: SimulatedWorld(provider: .aws, isIsolated: true)) { bench in
            var cluster = Fixtures.cluster(zones: ["eu-central-1a"])
            cluster.spec.controlPlane.zones = ["eu-central-1a"]
            cluster.spec.cloud = CloudSpec(
                provider: .aws, aws: AWSCloudSpec(region: "eu-central-1", dnsName: "api.example.com", hostedZone: "Z0123456789ABC"))
            cluster.spec.access = AccessSpec(api: [Fixtures.cidr("10.0.0.0/8")], ssh: [Fixtures.cidr("10.0.0.0/8")])
            _ = try await bench.create(cluster)
            _ = try await BackupCluster(bench.context)("demo")
            _ = try await RestoreCluster(bench.context)("copy", from: "demo", yes: true) { _ in }
            let aws = try #require(try await bench.store.readState("copy")?.desired.spec.cloud.aws)
            #expect(aws.dnsName == nil && aws.hostedZone == nil)
            #expect(try await bench.state().desired.spec.cloud.aws?.dnsName == "api.example.com")
            #expect(bench.events.all.contains { $0.message.hasPrefix("api.example.com still points to demo") })
            #expect(try await bench.validate("copy") == [:])
        }
    }

    /// With a shared key, the copy's administrator could sign tokens for the original.
    @Test func copyGetsOwnSigningAndEncryptionKeys() async throws {
        let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
        try await Bench.with(world: SimulatedWorld(isIsolated: true, versions: [version])) { bench in
            var cluster = Fixtures.cluster()
            cluster.spec.kubernetesVersion = version
            _ = try await bench.create(cluster)
            let login: JSONValue = ["kind": "Secret", "metadata": ["name": "login", "namespace": "default"]]
            bench.world.network(try await bench.uid) { $0.objects["Secret/default/login"] = login }
            _ = try await BackupCluster(bench.context)("demo")
            bench.world.changes.clear()
            _ = try await RestoreCluster(bench.context)("copy", from: "demo", yes: true) { _ in }
            let secrets = try await [bench.store.readSecrets("demo"), bench.store.readSecrets("copy")].map {
                try ClusterSecrets(decoding: try #require($0))
            }
            #expect(secrets[0].serviceAccountKey != secrets[1].serviceAccountKey)
            #expect(secrets[0].encryptionKey != secrets[1].encryptionKey)
            #expect(bench.world.changes.all.last == "api rewrite /api/v1/namespaces/default/secrets/login")
            #expect(try await bench.validate("copy") == [:])
        }
    }

    @Test func deleteRemovesBackupsOnRequest() async throws {
        try await Bench.withCluster { bench in
            _ = try await BackupCluster(bench.context)("demo")
            _ = try await DeleteCluster(bench.context)("demo", lostAt: CloudPlace(.local), yes: true, deletingBackups: true) { _ in }
            #expect(try await bench.store.backups.list("demo") == [])
        }
    }

    @Test func restoreAcceptsEtcdctlSnapshotFile() async throws {
        try await Bench.withCluster { bench in
            let file = "\(bench.folder)/etcd.db"
            try Data("a snapshot".utf8).write(to: URL(filePath: file))
            lose([Bench.controlPlaneNode], bench)
            _ = try await restore(bench, file)
            #expect(try await bench.validate() == [:])
        }
    }

    // MARK: Refusing

    @Test func damagedBackupFailsBeforeAnyChange() async throws {
        try await Bench.withCluster { bench in
            let made = try await BackupCluster(bench.context)("demo")
            bench.world.machine(Bench.controlPlaneNode) { machine in
                machine.files = machine.files.filter { !$0.key.contains("etcd-backups") }
            }
            let part = try #require(try await bench.store.backups.list("demo").first { $0.hasSuffix(".part") })
            var bytes = try #require(try await bench.store.backups.read(part))
            bytes[bytes.count / 2] ^= 1
            try await bench.store.backups.write(part, bytes)
            bench.world.changes.clear()
            let error = try await expectError(.failed) { _ = try await restore(bench, made.id) }
            #expect(error.cause.contains("cannot be decrypted"))
            #expect(bench.world.changes.all.isEmpty)
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func missingBackupErrorNamesAlternatives() async throws {
        try await Bench.withCluster { bench in
            let none = try await expectError(.notFound) { _ = try await restore(bench) }
            #expect(none.hint?.contains("--backup FILE") == true)
            let unknown = try await expectError(.notFound) { _ = try await restore(bench, "/no/such/file") }
            #expect(unknown.cause.contains("neither the id of a backup nor a file"))
        }
    }

    /// The node may still be serving the data that the restore replaces.
    @Test func unreachableRunningControlPlaneNodeBlocksRestore() async throws {
        try await Self.three.copy { bench in
            _ = try await BackupCluster(bench.context)("demo")
            let silent = try #require(try await bench.state().machines.keys.sorted().first { $0.contains("control-plane") })
            bench.world.machine(silent) { $0.hangs = true }
            let error = try await expectError(.unreachable) { _ = try await restore(bench) }
            #expect(error.address == Address(.machine, silent))
            // Once stopped through the cloud, the node serves nothing, and the restore starts it.
            bench.world.machine(silent) { machine in
                (machine.hangs, machine.record.status) = (false, .stopped)
                for service in machine.services.keys { machine.services[service] = "inactive" }
            }
            _ = try await restore(bench)
            #expect(try await bench.validate() == [:])
            #expect(try await bench.state().machines[silent] != nil)
        }
    }
}
