import Bootstrap
import ClusterModel
import Engine
import Foundation
import PKI
import Planning
import Rehearsal
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Recovering a running cluster after all or part of its store is lost.
@Suite struct RecoveryTests {
    /// An operator's own SSH key, authorized in addition to Slipway's.
    private static let operatorKey = SSHKeyPair()

    private static func spec(workers: Int = 2, controlPlane: Int = 3) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.controlPlane.count = controlPlane
        cluster.spec.access.sshPublicKeys = [operatorKey.authorizedKey(comment: "ann@example.com")]
        cluster.spec.pools[0].labels = ["tier": "web"]
        cluster.spec.pools[0].update.maxSurge = .count(2)
        return cluster
    }

    private static let made = CreatedCluster(spec())

    private func withCluster<Result>(_ body: (Harness) async throws -> Result) async throws -> Result {
        try await Self.made.copy(updatesStoreTag: true, body)
    }

    private func recovering(_ harness: Harness, key: SSHKeyPair? = nil, mayStart: Bool = false) -> OperationContext {
        var context = harness.context
        context.recovery = RecoveryRequest(sshKey: key?.privateKeyFile, mayStart: mayStart)
        return context
    }

    /// Runs the equivalent of `slipway update cluster demo --recover [--ssh-key FILE] [--yes]`.
    @discardableResult
    private func recover(
        _ harness: Harness, key: SSHKeyPair? = nil, spec: Cluster? = nil, yes: Bool = false
    ) async throws -> OperationResult {
        try await UpdateCluster(recovering(harness, key: key, mayStart: yes))("demo", spec: spec, yes: yes) { _ in }
    }

    private func lose(_ harness: Harness, _ names: String...) throws {
        for name in names { try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo/\(name)") }
    }

    private func loseStore(_ harness: Harness) throws {
        try FileManager.default.removeItem(atPath: harness.store.root)
        try FileManager.default.removeItem(atPath: harness.store.key.keyFile.path)
    }

    /// Expects the state to match `before` except for its serial, and the cluster to validate, grow and be deleted normally.
    private func expectRecovered(_ harness: Harness, like before: ClusterState, sourceLocation: SourceLocation = #_sourceLocation)
        async throws
    {
        var after = try await harness.state()
        #expect(after.serial > before.serial, sourceLocation: sourceLocation)
        after.serial = before.serial
        #expect(after == before, sourceLocation: sourceLocation)
        #expect(try await harness.update(yes: false).plan.isEmpty, "there is nothing to do", sourceLocation: sourceLocation)
        #expect(try await harness.validate() == [:], sourceLocation: sourceLocation)
        harness.simulator.changes.clear()
        _ = try await harness.update(Self.spec(workers: 3))
        #expect(harness.simulator.changes.all.filter { $0.hasPrefix("createMachine") } == ["createMachine demo-nodes-a-3"])
        #expect(try await harness.validate() == [:], sourceLocation: sourceLocation)
        _ = try await harness.delete()
        #expect(harness.simulator.isEmpty, sourceLocation: sourceLocation)
        #expect(try await harness.store.clusters().isEmpty, sourceLocation: sourceLocation)
    }

    // MARK: The state document is lost

    @Test func lostStateIsRebuiltFromTagsAndRecoveryBundles() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            let secrets = try await harness.store.readSecrets("demo")
            try lose(harness, "state.json", "journal.jsonl")
            let without = try await expectError(.notFound) { _ = try await harness.update() }
            #expect(without.hint?.contains("--recover") == true)
            harness.simulator.changes.clear()
            let result = try await recover(harness)
            #expect(result.plan.isEmpty)
            #expect(harness.simulator.changes.all.isEmpty, "nothing but the store was touched")
            #expect(try await harness.store.readSecrets("demo") == secrets)
            #expect(
                harness.events.all.contains {
                    $0.message == "rebuilt the state of cluster demo: 5 machines by their tags, the spec from its control plane"
                })
            #expect(try await harness.store.runs("demo").contains { $0.hasSuffix("-recover") })
            try await expectRecovered(harness, like: before)
        }
    }

    @Test func recoveryOfIntactStoreDoesNothing() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            _ = try await recover(harness)
            #expect(try await harness.state() == before)
            #expect(try await !harness.store.runs("demo").contains { $0.hasSuffix("-recover") })
        }
    }

    @Test func everyCommandSupportsRecovery() async throws {
        let commands: [(String, @Sendable (OperationContext) async throws -> Bool)] = [
            ("validate", { try await ValidateCluster($0)("demo").isHealthy }),
            ("get", { try await Inspect($0).machines("demo").count == 5 }),
            ("stop", { try await StopCluster($0)("demo", yes: false) { _ in }.report == nil }),
            ("create", { try await CreateCluster($0)(Self.spec(), yes: true) { _ in }.plan.isEmpty }),
            ("roll", { try await RollCluster($0)("demo", yes: true) { _ in }.plan.isEmpty }),
        ]
        for (name, command) in commands {
            try await withCluster { harness in
                try lose(harness, "state.json")
                #expect(try await command(recovering(harness)), "\(name)")
                #expect(try await harness.state().machines.count == 5, "\(name)")
            }
        }
    }

    @Test func lostMachinesAreFoundThroughNodesAndEtcdMembers() async throws {
        try await withCluster { harness in
            harness.simulator.with { $0.machines["demo-nodes-a-2"] = nil }
            harness.simulator.with { $0.machines["demo-control-plane-a-2"] = nil }
            let before = try await harness.state()
            try lose(harness, "state.json")
            let plan = try await recover(harness).plan
            #expect(Set(try await harness.state().machines.keys) == Set(before.machines.keys))
            #expect(plan.steps.contains { $0.id == "etcd/demo-control-plane-a-2#leave-etcd" })
            #expect(harness.events.all.contains { $0.message.contains("demo-control-plane-a-2, demo-nodes-a-2") == true })
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
            #expect(Set(try await harness.state().machines.keys).isSuperset(of: ["demo-control-plane-a-4", "demo-nodes-a-3"]))
        }
    }

    @Test(arguments: [true, false]) func nodeOfLostMachineIsDeletedIfAPIWasDownDuringRecovery(appliesAtOnce: Bool) async throws {
        try await withCluster { harness in
            try lose(harness, "state.json", "journal.jsonl")
            harness.simulator.with { contents in
                contents.machines[Harness.worker] = nil
                for name in contents.machines.keys where name.contains("control-plane") {
                    contents.machines[name]?.services[.apiserver] = .inactive
                }
            }
            try await recover(harness, yes: appliesAtOnce)
            if !appliesAtOnce { _ = try await harness.update() }
            #expect(try await harness.validate() == [:])
        }
    }

    /// Bundles are missing if they were damaged, or if an earlier release created the cluster.
    @Test func recoveryWithoutBundlesRequiresSpec() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            harness.simulator.with { contents in for name in contents.machines.keys { contents.machines[name]?.recoveryBundle.value = nil }
            }
            for name in before.machines.keys { harness.simulator.machine(name) { $0.recoveryDigest = nil } }
            try lose(harness, "state.json")
            let error = try await expectError(.refused) { try await recover(harness) }
            #expect(
                error.hint
                    == "only the spec is missing, so pass the one that was applied last: slipway update cluster demo --recover -f FILE")
            #expect(error.cause.contains("the machine has no recovery bundle"))
            let plan = try await recover(harness, spec: Self.spec()).plan
            #expect(plan.steps.allSatisfy { $0.action.name == .storeRecoveryBundle }, "\(plan.steps.map(\.id))")
            _ = try await harness.update()
            var expected = before
            expected.lineage = try await harness.state().lineage
            try await expectRecovered(harness, like: expected)
        }
    }

    @Test func interruptedCreateResumesWithoutState() async throws {
        try await Harness.with { harness in
            harness.simulator.fail { what, _ in
                what.hasPrefix("run on demo-control-plane-a-1") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { _ = try await harness.create(Self.spec(controlPlane: 1)) }
            harness.simulator.fail(nil)
            let uid = try await harness.uid
            try lose(harness, "state.json")
            _ = try await CreateCluster(recovering(harness))(Self.spec(controlPlane: 1), yes: true) { _ in }
            #expect(try await harness.uid == uid)
            #expect(try await harness.validate() == [:])
        }
    }

    // MARK: The whole store is lost

    @Test func lostStoreIsRebuiltWithOperatorsKey() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            let secrets = try #require(try await harness.store.readSecrets("demo"))
            try loseStore(harness)
            _ = try await recover(harness, key: Self.operatorKey)
            #expect(harness.events.all.contains { $0.message.hasPrefix("created the key \(harness.store.key.keyFile.path)") == true })
            #expect(try await harness.store.readSecrets("demo") == secrets, "no secret was regenerated")
            try await expectRecovered(harness, like: before)
        }
    }

    @Test func unauthorizedKeyIsRefused() async throws {
        try await withCluster { harness in
            try loseStore(harness)
            let error = try await expectError(.refused) { try await recover(harness, key: SSHKeyPair()) }
            #expect(error.cause.hasPrefix("no control plane machine accepts the SSH key"))
            #expect(error.hint?.contains("--recover --ssh-key FILE") == true)
            #expect(error.cause.contains("demo-control-plane-a-1: the host does not let root in with this key"))
            #expect(try await harness.store.readState("demo") == nil)
        }
    }

    /// The newest of the cluster's own bundles wins.
    @Test func oldAndForeignBundlesAreIgnored() async throws {
        try await withCluster { harness in
            let old = harness.simulator.with { $0.machines["demo-control-plane-a-1"]?.recoveryBundle }
            harness.simulator.machine("demo-control-plane-a-2") { $0.hangs = true }
            var other = Self.spec()
            other.spec.pools[0].labels["tier"] = "new"
            _ = try? await harness.update(other)
            let before = try await harness.state()
            harness.simulator.machine("demo-control-plane-a-2") { machine in
                machine.hangs = false
                machine.recoveryBundle = old ?? machine.recoveryBundle
            }
            // Another cluster's bundle, with its own secrets and the highest serial.
            let foreign = try ClusterSecrets.generate(clusterName: "demo", now: harness.clock.now)
            let bundle = RecoveryBundle(
                cluster: before.identity, lineage: before.lineage, serial: 9999, desired: Fixtures.cluster(), secrets: foreign.encoded())
            harness.simulator.machine("demo-control-plane-a-3") { $0.recoveryBundle.value = bundle.bytes }
            try loseStore(harness)
            _ = try await recover(harness, key: Self.operatorKey)
            #expect(try await harness.state().desired == other)
        }
    }

    @Test func machinesWithoutHostKeyTagAreNotLoggedInTo() async throws {
        try await withCluster { harness in
            // Without the tag, Slipway can't tell these machines from an impostor at their addresses.
            let names = ["demo-control-plane-a-1", "demo-control-plane-a-2", "demo-control-plane-a-3"]
            for name in names { harness.simulator.machine(name) { $0.record.tags[Tag.hostKey] = nil } }
            try loseStore(harness)
            let error = try await expectError(.refused) { try await recover(harness, key: Self.operatorKey) }
            #expect(error.cause.contains("no tag has its host key"))
        }
    }

    @Test func lostSecretsAreRecovered() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            try lose(harness, "secrets.enc", "backups/secrets.enc")
            let refused = try await expectError(.refused) { _ = try await harness.update() }
            #expect(refused.hint?.contains("--recover --ssh-key") == true)
            try await expectError(.refused) { try await recover(harness) }
            _ = try await recover(harness, key: Self.operatorKey)
            #expect(try await harness.state() == before)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func secretsAreRecoveredFromSpareCopy() async throws {
        try await withCluster { harness in
            let secrets = try await harness.store.readSecrets("demo")
            try lose(harness, "secrets.enc")
            _ = try await recover(harness)
            #expect(try await harness.store.readSecrets("demo") == secrets)
        }
    }

    @Test func commandsNameLostSecretsAsTheCause() async throws {
        try await withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            try lose(harness, "secrets.enc")
            let elsewhere = harness.other(store: "elsewhere").store
            let commands: [@Sendable (OperationContext) async throws -> Void] = [
                { _ = try await BackupCluster($0)("demo") },
                { _ = try await RestoreCluster($0)("demo", yes: false) { _ in } },
                { _ = try await RotateCluster($0)("demo", Set(KeyRotation.Kind.allCases), yes: false) { _ in } },
                { _ = try await AdminAccess($0).login("demo", machine: Harness.worker) },
                { _ = try await Inspect($0).addons("demo") },
                { _ = try await RehearseCluster($0)("demo") },
                { _ = try await MoveState($0, to: elsewhere)("demo") },
            ]
            for command in commands {
                let error = try await expectError(.refused) { try await command(harness.context) }
                #expect(error.cause.contains("secrets are missing") && error.hint?.contains("--recover") == true)
            }
            #expect(!FileManager.default.fileExists(atPath: "\(elsewhere.root)/demo"), "a refused move creates nothing")
            let problems = try await ValidateCluster(harness.context)("demo").distinctProblems
            #expect(problems.count == 1 && problems.first?.cause.contains("secrets are missing") == true)
            #expect(problems.allSatisfy { $0.remedy.contains("--recover") })
        }
    }

    @Test func backupIsRestoredAfterLosingSecretsAndControlPlane() async throws {
        try await withCluster { harness in
            _ = try await BackupCluster(harness.context)("demo")
            try lose(harness, "secrets.enc", "backups/secrets.enc")
            harness.simulator.with { $0.machines = $0.machines.filter { $0.value.record.role != .controlPlane } }
            let error = try await expectError(.refused) { try await recover(harness) }
            #expect(error.hint?.contains("slipway restore cluster demo") == true)
            _ = try await RestoreCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try await harness.validate() == [:])
            #expect(try await harness.state().machines[Harness.worker] != nil, "the workers are kept")
        }
    }

    /// Each backup is stored with the secrets that decrypt it.
    @Test(arguments: [["secrets.enc"], ["secrets.enc", "state.json", "journal.jsonl"]])
    func secretsAreRecoveredFromBackup(_ files: [String]) async throws {
        try await withCluster { harness in
            let secrets = try await harness.store.readSecrets("demo")
            _ = try await BackupCluster(harness.context)("demo")
            for file in files + ["backups/secrets.enc"] { try lose(harness, file) }
            _ = try await recover(harness)
            #expect(try await harness.store.readSecrets("demo") == secrets)
            #expect(try await harness.validate() == [:])
        }
    }

    // MARK: No secrets and no key

    @Test func deleteIsOnlyOptionWithoutSecretsOrKey() async throws {
        try await withCluster { harness in
            try loseStore(harness)
            let error = try await expectError(.refused) { try await recover(harness) }
            #expect(error.hint?.contains("--ssh-key FILE") == true && error.hint?.contains("slipway delete cluster demo --yes") == true)
            #expect(try await harness.store.clusters().isEmpty, "nothing was written")
            _ = try await harness.deleteLost()
            #expect(harness.simulator.isEmpty)
            try await expectError(.notFound) { try await recover(harness, key: Self.operatorKey) }
        }
    }

    /// The rest of the lost state is deleted too, so that the name can be reused.
    @Test func deleteWithoutStateRemovesSecrets() async throws {
        try await withCluster { harness in
            try lose(harness, "state.json")
            _ = try await harness.deleteLost()
            #expect(harness.simulator.isEmpty)
            #expect(try await harness.store.clusters().isEmpty)
            _ = try await harness.create()
            #expect(try await harness.validate() == [:])
        }
    }

    // MARK: No second initialisation

    @Test func unreachableClusterIsNeverReinitialised() async throws {
        for key in [nil, Self.operatorKey] {
            try await withCluster { harness in
                for number in 1...3 { harness.simulator.machine("demo-control-plane-a-\(number)") { $0.hangs = true } }
                if key == nil { try lose(harness, "state.json") } else { try loseStore(harness) }
                harness.simulator.changes.clear()
                for spec in [nil, Self.spec()] {
                    let error = try await expectError(.refused) { try await recover(harness, key: key, spec: spec, yes: true) }
                    #expect(error.cause.contains("no control plane machine is reachable"))
                    #expect(error.cause.contains("it was initialised once, and is never initialised again"))
                }
                #expect(harness.simulator.changes.all.isEmpty)
                // A create is refused too.
                let create = try await expectError(.refused) { _ = try await harness.create(Self.spec()) }
                #expect(
                    create.cause.contains(
                        key == nil ? "was created from this store, which has lost its state" : "created from a store at this path"))
                #expect(harness.simulator.changes.all.isEmpty)
            }
        }
    }

    /// The control plane is lost with its data, and tags alone aren't enough to recover.
    @Test func clusterWithoutControlPlaneNodesIsRefused() async throws {
        try await withCluster { harness in
            harness.simulator.with { contents in for number in 1...3 { contents.machines["demo-control-plane-a-\(number)"] = nil } }
            try loseStore(harness)
            let error = try await expectError(.refused) { try await recover(harness, key: Self.operatorKey) }
            #expect(error.cause.contains("is reachable: it has none"))
        }
    }

    /// A host reboot stops all machines. With --yes the control plane is started so that its bundles can be read.
    @Test func stoppedControlPlaneNodesAreStartedOnlyWithYes() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            try loseStore(harness)
            harness.simulator.reboot()
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await recover(harness, key: Self.operatorKey) }
            #expect(error.hint == "add --yes to bring up the network and start the control plane, so that it can be read")
            #expect(harness.simulator.changes.all.isEmpty)
            _ = try await recover(harness, key: Self.operatorKey, yes: true)
            try await expectRecovered(harness, like: before)
        }
    }

    @Test func createRefusesNameOfLostCluster() async throws {
        try await withCluster { harness in
            try loseStore(harness)
            harness.simulator.changes.clear()
            for yes in [false, true] {
                let error = try await expectError(.refused) { _ = try await harness.create(Self.spec(), yes: yes) }
                #expect(error.hint?.contains("slipway update cluster demo --recover") == true)
            }
            #expect(harness.simulator.changes.all.isEmpty)
            #expect(try await harness.store.clusters().isEmpty)
            // Another store may use the same name.
            let other = harness.other(store: "other")
            for _ in 0..<5 { _ = other.context.run.randomHex(8) }
            _ = try await other.create(yes: false)
        }
    }

    // MARK: SSH keys in the spec

    @Test func newSSHKeyReachesExistingMachines() async throws {
        try await withCluster { harness in
            let new = SSHKeyPair()
            var spec = Self.spec()
            spec.spec.access.sshPublicKeys = [new.authorizedKey(comment: "bob@example.com")]
            harness.simulator.changes.clear()
            let result = try await harness.update(spec)
            let changes = harness.simulator.changes.all
            let others = changes.filter { change in
                !["deliver", "content", "recovery kit", "api ", Tag.appliedSerial].contains { change.contains($0) }
            }
            #expect(others == [], "machines and services are left alone")
            #expect(result.plan.steps.count { $0.action.name == .installContent } == 5)
            for name in try await harness.state().machines.keys {
                let lines = harness.simulator.with { $0.machines[name]?.files["/root/.ssh/authorized_keys"]?.text } ?? ""
                #expect(lines.hasSuffix("\n\(new.authorizedKey(comment: "bob@example.com"))\n") && lines.split(separator: "\n").count == 2)
            }
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
            // The key that was removed from the spec no longer works.
            try loseStore(harness)
            try await expectError(.refused) { try await recover(harness, key: Self.operatorKey) }
            _ = try await recover(harness, key: new)
            #expect(try await harness.state().desired == spec)
        }
    }

    @Test func unreachableCloudIsNotTreatedAsEmpty() async throws {
        try await Harness.with { harness in
            var context = OperationContext(
                run: harness.clock.context, store: harness.store,
                infrastructure: { place in
                    guard place.provider == .local else { throw SlipwayError(.unreachable, doing: "asking AWS", cause: "no answer") }
                    return try harness.context.infrastructure(place)
                })
            context.recovery = RecoveryRequest(places: [CloudLocation(.aws), CloudLocation(.local)])
            try await expectError(.unreachable) { _ = try await UpdateCluster(context)("demo", yes: false) { _ in } }
        }
    }
}
