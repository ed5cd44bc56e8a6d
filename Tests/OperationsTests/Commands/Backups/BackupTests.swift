import Bootstrap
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

    private func restore(_ harness: Harness, _ backup: String? = nil, yes: Bool = true) async throws -> [OperationResult] {
        try await RestoreCluster(harness.context)("demo", backup: backup, yes: yes) { _ in }
    }

    private func lose(_ machines: [String], _ harness: Harness) {
        harness.simulator.with { contents in for machine in machines { contents.machines[machine] = nil } }
    }

    // MARK: Creating

    @Test func backupIsKeptInStoreAndOnMachine() async throws {
        try await Harness.withCluster { harness in
            let made = try await BackupCluster(harness.context)("demo")
            let listed = try await Inspect(harness.context).backups("demo")
            #expect(listed.map(\.id) == [made.id] && listed[0].places == [harness.store.backups.location, Harness.controlPlaneNode])
            #expect(listed[0].taken != nil && listed[0].size > 0)
            // No file of the backup contains plaintext.
            let files = try await harness.store.backups.list("demo")
            #expect(files.map { $0.split(separator: "/").last } == ["0000.part", "backup.json", "secrets.enc"])
            for file in files {
                let text = String(decoding: try #require(try await harness.store.backups.read(file)), as: UTF8.self)
                #expect(!text.contains("etcd at"), "\(file)")
            }
        }
    }

    @Test func oldBackupsArePruned() async throws {
        try await Harness.withCluster { harness in
            var made: [String] = []
            for _ in 1...4 {
                made.append(try await BackupCluster(harness.context)("demo", keep: 2).id)
                try await harness.clock.context.sleep(.seconds(5))
            }
            let records = try await BackupStore("demo", in: harness.store).records(uid: nil)
            #expect(records.map(\.id) == made.suffix(2))
            #expect(try await harness.store.backups.list("demo").count == 6, "the pruned backups leave no files")
        }
    }

    @Test func backupFailsWhenControlPlaneIsUnreachable() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
            let error = try await expectError(.unreachable) { _ = try await BackupCluster(harness.context)("demo") }
            #expect(error.hint?.contains("slipway get backups demo") == true)
        }
    }

    // MARK: Restoring

    /// The formation file would make the only member look as if it still had to join the others.
    @Test func restoreEndsTheMembersInterruptedJoin() async throws {
        try await Harness.withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            harness.simulator.machine(Harness.controlPlaneNode) { $0.files[EtcdFormation.path] = SimulatedFile("") }
            _ = try await restore(harness)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func restoreReplacesOnlyControlPlaneNode() async throws {
        try await Harness.withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            lose([Harness.controlPlaneNode], harness)
            let refused = try await expectError(.refused) { _ = try await harness.update() }
            #expect(refused.hint?.contains("slipway restore cluster demo") == true)
            harness.simulator.changes.clear()
            let preview = try await restore(harness, yes: false)
            #expect(preview.count == 1 && preview[0].plan.steps.contains { $0.action.name == .restoreEtcd && $0.action.isIrreversible })
            #expect(harness.simulator.changes.all.isEmpty)
            _ = try await restore(harness)
            #expect(try await harness.validate() == [:])
            #expect(try await harness.state().machines.keys.sorted() == ["demo-control-plane-a-2", Harness.worker])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func restoreUsesSurvivingControlPlaneNode() async throws {
        try await Self.three.copy { harness in
            let controlPlane = try await harness.state().machines.keys.filter { $0.contains("control-plane") }.sorted()
            let copy = try await BackupCluster(harness.context)("demo")
            lose(Array(controlPlane.prefix(2)), harness)
            let results = try await restore(harness, copy.id)
            #expect(results.first?.plan.newMachines.isEmpty == true, "the data is restored on the surviving node first")
            #expect(try await harness.validate() == [:])
            let members = harness.simulator.with { $0.networks.values.first?.etcd.voters.count }
            #expect(members == 3)
        }
    }

    /// An earlier restore was killed after the cloud created the machine and before the state recorded it.
    @Test func restoreAdoptsUnrecordedControlPlaneNode() async throws {
        try await Self.three.copy { harness in
            let controlPlane = try await harness.state().machines.keys.filter { $0.contains("control-plane") }.sorted()
            let copy = try await BackupCluster(harness.context)("demo")
            lose([controlPlane[0]], harness)
            let session = try await harness.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            var entry = try #require(try await harness.state().machines[controlPlane[1]])
            entry.providerID = nil
            try await session.record(.machineIntended(entry))
            await session.release()
            _ = try await restore(harness, copy.id)
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func restoreOfHealthyClusterKeepsItsMachines() async throws {
        try await Self.three.copy { harness in
            _ = try await BackupCluster(harness.context)("demo")
            let before = try await harness.state().machines.keys.sorted()
            let results = try await restore(harness)
            #expect(try await harness.state().machines.keys.sorted() == before && results.allSatisfy { $0.plan.newMachines.isEmpty })
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func restoreRecreatesDeletedCluster() async throws {
        try await Harness.withCluster { harness in
            let uid = try await harness.uid
            _ = try await BackupCluster(harness.context)("demo")
            try await harness.delete()
            #expect(try await Inspect(harness.context).backups("demo").count == 1, "it outlives its cluster")
            let error = try await expectError(.refused) { _ = try await restore(harness, yes: false) }
            #expect(error.cause.contains("1 control plane") && harness.simulator.isEmpty)
            _ = try await restore(harness)
            #expect(try await harness.uid == uid)
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func restoreIntoNewNameCopiesCluster() async throws {
        try await Harness.withCluster { harness in
            func copy(_ name: String, yes: Bool = true) async throws {
                _ = try await RestoreCluster(harness.context)(name, from: "demo", yes: yes) { _ in }
            }
            // This harness's random sequence starts over, so skip past the first cluster's uid.
            while harness.clock.context.randomHex(8) != (try await harness.uid) {}
            let none = try await expectError(.notFound) { try await copy("copy") }
            #expect(none.hint == "create one in the store first: slipway backup cluster demo")
            _ = try await BackupCluster(harness.context)("demo")
            let asked = try await expectError(.refused) { try await copy("copy", yes: false) }
            #expect(asked.cause.hasPrefix("a copy of demo would be created from backup "))
            try await expectError(.usage) { try await copy("No Name") }

            // The second run stands for a retry after a kill, and must continue with the same cluster.
            for _ in 1...2 { try await copy("copy") }
            let made = try #require(try await harness.store.readState("copy"))
            #expect(made.machines.keys.sorted() == ["copy-control-plane-a-1", "copy-nodes-a-1"])
            #expect(made.uid != (try await harness.uid))
            #expect(try await harness.validate("copy") == [:])
            #expect(try await harness.validate() == [:], "the original is unaffected")

            // The copy can decrypt the original's data, but doesn't accept the original's certificates.
            let secrets = try await [harness.store.readSecrets("demo"), harness.store.readSecrets("copy")].map {
                try ClusterSecrets(decoding: try #require($0))
            }
            #expect(secrets[0].encryptionKey != secrets[1].encryptionKey && secrets[1].reads(dataOf: secrets[0]))
            #expect(secrets[0].serviceAccountKey == secrets[1].serviceAccountKey, "pods of this release have tokens that never expire")
            #expect(secrets[0].authority(.kubernetes).certificatePEM != secrets[1].authority(.kubernetes).certificatePEM)

            var other = Fixtures.cluster()
            other.metadata.name = "other"
            _ = try await harness.create(other)
            let stranger = try await expectError(.exists) { try await copy("other") }
            #expect(stranger.cause == "the cluster exists and is not a copy of demo")
        }
    }

    /// Otherwise the name would point to two clusters.
    @Test func copyDoesNotTakeOriginalsDNSName() async throws {
        try await Harness.with(simulator: Simulator(provider: .aws, isIsolated: true)) { harness in
            var cluster = Fixtures.cluster(zones: ["eu-central-1a"])
            cluster.spec.controlPlane.zones = ["eu-central-1a"]
            cluster.spec.cloud = CloudSpec(
                provider: .aws, aws: AWSCloudSpec(region: "eu-central-1", dnsName: "api.example.com", hostedZone: "Z0123456789ABC"))
            cluster.spec.access = AccessSpec(api: [Fixtures.cidr("10.0.0.0/8")], ssh: [Fixtures.cidr("10.0.0.0/8")])
            _ = try await harness.create(cluster)
            _ = try await BackupCluster(harness.context)("demo")
            _ = try await RestoreCluster(harness.context)("copy", from: "demo", yes: true) { _ in }
            let aws = try #require(try await harness.store.readState("copy")?.desired.spec.cloud.aws)
            #expect(aws.dnsName == nil && aws.hostedZone == nil)
            #expect(try await harness.state().desired.spec.cloud.aws?.dnsName == "api.example.com")
            #expect(harness.events.all.contains { $0.message.hasPrefix("api.example.com still points to demo") })
            #expect(try await harness.validate("copy") == [:])
        }
    }

    /// With a shared key, the copy's administrator could sign tokens for the original.
    @Test func copyGetsOwnSigningAndEncryptionKeys() async throws {
        let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [version])) { harness in
            var cluster = Fixtures.cluster()
            cluster.spec.kubernetesVersion = version
            _ = try await harness.create(cluster)
            let login: JSONValue = ["kind": "Secret", "metadata": ["name": "login", "namespace": "default"]]
            harness.simulator.network(try await harness.uid) { $0.objects["Secret/default/login"] = login }
            _ = try await BackupCluster(harness.context)("demo")
            harness.simulator.changes.clear()
            _ = try await RestoreCluster(harness.context)("copy", from: "demo", yes: true) { _ in }
            let secrets = try await [harness.store.readSecrets("demo"), harness.store.readSecrets("copy")].map {
                try ClusterSecrets(decoding: try #require($0))
            }
            #expect(secrets[0].serviceAccountKey != secrets[1].serviceAccountKey)
            #expect(secrets[0].encryptionKey != secrets[1].encryptionKey)
            #expect(harness.simulator.changes.all.last == "api rewrite /api/v1/namespaces/default/secrets/login")
            #expect(try await harness.validate("copy") == [:])
        }
    }

    /// The backup has the release with Slipway's labels, so an update of the copy would uninstall it.
    @Test func copyLeavesReleasesAloneThatTheOriginalHasLetGo() async throws {
        try await Harness.withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            let original = try await harness.state().desired
            var entry = ManifestSpec(name: "shop")
            entry.helm.managed = false
            var lettingGo = original
            lettingGo.spec.helmReleases = [entry]
            for spec in [lettingGo, original] {
                try await harness.context.locked("demo", "replace") { try await $0.record(.desired(spec)) }
            }
            _ = try await RestoreCluster(harness.context)("copy", from: "demo", yes: true) { _ in }
            #expect(try await harness.store.readState("copy")?.unmanagedReleases == [entry.releaseID])
        }
    }

    @Test func deleteRemovesBackupsOnRequest() async throws {
        try await Harness.withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            _ = try await DeleteCluster(harness.context)("demo", lostAt: CloudLocation(.local), yes: true, deletingBackups: true) { _ in }
            #expect(try await harness.store.backups.list("demo") == [])
        }
    }

    @Test func restoreAcceptsEtcdctlSnapshotFile() async throws {
        try await Harness.withCluster { harness in
            let file = "\(harness.folder)/etcd.db"
            try Data("a snapshot".utf8).write(to: URL(filePath: file))
            lose([Harness.controlPlaneNode], harness)
            _ = try await restore(harness, file)
            #expect(try await harness.validate() == [:])
        }
    }

    // MARK: Refusing

    @Test func damagedBackupFailsBeforeAnyChange() async throws {
        try await Harness.withCluster { harness in
            let made = try await BackupCluster(harness.context)("demo")
            harness.simulator.machine(Harness.controlPlaneNode) { machine in
                machine.files = machine.files.filter { !$0.key.contains("etcd-backups") }
            }
            let part = try #require(try await harness.store.backups.list("demo").first { $0.hasSuffix(".part") })
            var bytes = try #require(try await harness.store.backups.read(part))
            bytes[bytes.count / 2] ^= 1
            try await harness.store.backups.write(part, bytes)
            harness.simulator.changes.clear()
            let error = try await expectError(.failed) { _ = try await restore(harness, made.id) }
            #expect(error.cause.contains("cannot be decrypted"))
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func missingBackupErrorNamesAlternatives() async throws {
        try await Harness.withCluster { harness in
            let none = try await expectError(.notFound) { _ = try await restore(harness) }
            #expect(none.hint?.contains("--backup FILE") == true)
            let unknown = try await expectError(.notFound) { _ = try await restore(harness, "/no/such/file") }
            #expect(unknown.cause.contains("neither the id of a backup nor a file"))
        }
    }

    /// The node may still be serving the data that the restore replaces.
    @Test func unreachableRunningControlPlaneNodeBlocksRestore() async throws {
        try await Self.three.copy { harness in
            _ = try await BackupCluster(harness.context)("demo")
            let silent = try #require(try await harness.state().machines.keys.sorted().first { $0.contains("control-plane") })
            harness.simulator.machine(silent) { $0.hangs = true }
            let error = try await expectError(.unreachable) { _ = try await restore(harness) }
            #expect(error.address == Address(.machine, silent))
            // Once stopped through the cloud, the node serves nothing, and the restore starts it.
            harness.simulator.machine(silent) { machine in
                (machine.hangs, machine.record.status) = (false, .stopped)
                for service in machine.services.keys { machine.services[service] = .inactive }
            }
            _ = try await restore(harness)
            #expect(try await harness.validate() == [:])
            #expect(try await harness.state().machines[silent] != nil)
        }
    }
}
