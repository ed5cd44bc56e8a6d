import ClusterModel
import Foundation
import PKI
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// Rotating a cluster's certificate authorities and keys.
@Suite(.tier(.sampled)) struct RotateTests {
    private static let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let made: CreatedCluster = {
        var cluster = Fixtures.cluster(workers: 1)
        cluster.spec.kubernetesVersion = version
        return CreatedCluster(cluster, versions: [version])
    }()

    private func rotate(_ harness: Harness, _ kinds: Set<KeyRotation.Kind> = [], yes: Bool = true) async throws -> [OperationResult] {
        try await RotateCluster(harness.context)("demo", kinds, yes: yes) { _ in }
    }

    private func secrets(_ harness: Harness) async throws -> ClusterSecrets {
        try ClusterSecrets(decoding: try #require(try await harness.store.readSecrets("demo")))
    }

    /// Returns the distinct Kubernetes CA bundles on the machines.
    private func trusted(_ harness: Harness) -> Set<String> {
        harness.simulator.with { contents in Set(contents.machines.values.map { $0.files["/etc/kubernetes/pki/ca.crt"]?.text ?? "" }) }
    }

    /// Returns the authorized SSH keys, by machine.
    private func logins(_ harness: Harness) -> [String: [String]] {
        harness.simulator.with { contents in
            contents.machines.mapValues { machine in
                (machine.files["/root/.ssh/authorized_keys"]?.text ?? "").split(separator: "\n")
                    .map { $0.split(separator: " ").prefix(2).joined(separator: " ") }
            }
        }
    }

    @Test func fullRotationReplacesAllKeysAndAuthorities() async throws {
        try await Self.made.copy { harness in
            let before = try await secrets(harness)
            // API servers only ever add to this ConfigMap.
            let published = "ConfigMap/kube-system/extension-apiserver-authentication"
            harness.simulator.network(try await harness.uid) { $0.objects[published] = ["data": ["client-ca-file": "old"]] }
            let copy = try await BackupCluster(harness.context)("demo")
            let machines = harness.simulator.with { Set($0.machines.keys) }
            let shown = try await rotate(harness, Set(KeyRotation.Kind.allCases), yes: false)
            #expect(shown.count == 1 && shown[0].report == nil && !shown[0].plan.isEmpty)
            #expect(try await secrets(harness) == before)

            _ = try await rotate(harness, Set(KeyRotation.Kind.allCases))
            let after = try await secrets(harness)
            #expect(after.rotation == nil && after.authority(.etcd) != before.authority(.etcd))
            #expect(after.serviceAccountKey != before.serviceAccountKey && after.encryptionKey != before.encryptionKey)
            #expect(trusted(harness) == [after.trusted(.kubernetes)])
            #expect(logins(harness).values.allSatisfy { $0 == [after.sshKey.authorizedKey(comment: "")] } && after.sshKey != before.sshKey)
            let changes = harness.simulator.changes.all
            let (told, deleted) = (
                changes.lastIndex { $0.hasSuffix(": deliver") },
                changes.lastIndex { $0.hasSuffix("delete ConfigMap/extension-apiserver-authentication") }
            )
            #expect(try #require(told) < (try #require(deleted)), "the ConfigMap must be deleted after the last restart")
            #expect(harness.simulator.with { Set($0.machines.keys) } != machines, "pods keep trusting the CA they started with")
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
            _ = try await RestoreCluster(harness.context)("demo", backup: copy.id, yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func encryptionKeyRotationReplacesNoMachine() async throws {
        try await Self.made.copy { harness in
            let machines = harness.simulator.with { Set($0.machines.keys) }
            let results = try await rotate(harness, [.encryptionKey])
            #expect(results.allSatisfy { $0.plan.newMachines.isEmpty })
            #expect(harness.simulator.with { Set($0.machines.keys) } == machines)
            #expect(try await secrets(harness).encryptionKeys.count == 2)
        }
    }

    @Test func secretsAreRewrittenAfterAnInterruptedRollOfAll() async throws {
        try await Self.made.copy { harness in
            let secret: JSONValue = ["kind": "Secret", "metadata": ["name": "db", "namespace": "default"]]
            harness.simulator.network(try await harness.uid) { $0.objects["Secret/default/db"] = secret }
            func fail(at call: String) {
                harness.simulator.fail { what, _ in what.hasPrefix(call) ? SlipwayError(.failed, doing: what, cause: "killed") : nil }
            }
            fail(at: "api rewrite")
            await #expect(throws: (any Error).self) { try await rotate(harness, [.encryptionKey, .serviceAccountKey]) }
            fail(at: "createMachine")
            await #expect(throws: (any Error).self) {
                try await RollCluster(harness.context)("demo", options: RollCluster.Options(selection: .all), yes: true) { _ in }
            }
            try #require(try await harness.state().rolling != nil && harness.simulator.changes.all("api rewrite").isEmpty)
            harness.simulator.fail(nil)
            _ = try await rotate(harness)
            #expect(harness.simulator.changes.all("api rewrite") == ["api rewrite /api/v1/namespaces/default/secrets/db"])
        }
    }

    @Test func loginKeyRotationReplacesAndRestartsNothing() async throws {
        try await Self.made.copy { harness in
            let machines = harness.simulator.with { Set($0.machines.keys) }
            harness.simulator.changes.clear()
            let results = try await rotate(harness, [.loginKey])
            let steps = Set(results.flatMap(\.plan.steps).map(\.action.name))
            #expect(steps == [.connect, .installContent, .storeRecoveryBundle, .waitForAPI, .admitNode], "\(steps)")
            #expect(harness.simulator.changes.all.allSatisfy { !$0.contains("restart") })
            let new = try await secrets(harness).sshKey.authorizedKey(comment: "")
            #expect(logins(harness) == Dictionary(uniqueKeysWithValues: machines.map { ($0, [new]) }))
            #expect(try await harness.validate() == [:])
        }
    }

    /// An older copy of the store has only the old key.
    @Test func loginKeyRotationWarnsWithoutOperatorKey() async throws {
        try await Self.made.copy { harness in
            func isWarned(_ kinds: Set<KeyRotation.Kind>) async throws -> Bool {
                let warnings = try await rotate(harness, kinds, yes: false).flatMap(\.plan.warnings)
                return warnings.contains { $0.contains("access.sshPublicKeys is empty") }
            }
            #expect(try await isWarned([.loginKey]))
            #expect(try await !isWarned([.encryptionKey]))
            var cluster = try await harness.state().desired
            var onHosts = cluster
            onHosts.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
            let begun = try await secrets(harness).introducing([.loginKey], clusterName: "demo", now: harness.clock.context.now())
            #expect(begun.warning(onCopiesOf: cluster) != nil)
            #expect(begun.warning(onCopiesOf: onHosts) == nil)
            cluster.spec.access.sshPublicKeys = [SSHKeyPair().authorizedKey(comment: "ann")]
            _ = try await harness.update(cluster)
            #expect(try await !isWarned([.loginKey]))
        }
    }

    /// The old key is kept until every machine has the new one.
    @Test func unreachableOrStoppedMachinesStayAccessible() async throws {
        try await Self.made.copy { harness in
            harness.simulator.machine(Harness.worker) { $0.hangs = true }
            await #expect(throws: (any Error).self) { _ = try await rotate(harness, [.loginKey]) }
            #expect(try await secrets(harness).rotation?.stage == .introduced)
            harness.simulator.machine(Harness.worker) { $0.hangs = false }
            #expect(logins(harness)[Harness.worker]?.count == 1 && logins(harness)[Harness.controlPlaneNode]?.count == 2)
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            _ = try await rotate(harness)
            #expect(logins(harness).values.allSatisfy { $0.count == 1 })
            #expect(try await harness.validate() == [:])
        }
    }

    /// A pod trusts the CA it started with for its whole lifetime, and the only control plane node is not replaced.
    @Test func podsOnKeptMachineAreRestarted() async throws {
        try await Self.made.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.deploy("web", replicas: 2, minAvailable: 1)
                for index in network.pods.indices {
                    (network.pods[index].node, network.pods[index].phase) = (Harness.controlPlaneNode, "Running")
                    network.pods[index].isReady = true
                }
            }
            func pods() async throws -> Set<String> {
                let uid = try await harness.uid
                return harness.simulator.with { Set($0.networks[uid]?.pods.filter { !$0.isEnding }.map(\.uid) ?? []) }
            }
            let before = try await pods()
            _ = try await rotate(harness, [.authorities])
            #expect(harness.simulator.with { $0.machines[Harness.controlPlaneNode] != nil })
            let after = try await pods()
            #expect(after.count == before.count && after.isDisjoint(with: before))
        }
    }

    @Test func podBlockedByBudgetIsEventuallyDeleted() async throws {
        @Sendable func pod(_ name: String, uid: String, controller: String?) -> PodObservation {
            PodObservation(
                namespace: "default", name: name, uid: uid, node: "a", phase: "Running", isReady: true, podIP: nil, labels: [:],
                controller: controller.map { .init(kind: "ReplicaSet", name: $0) })
        }
        let deleted = Mutex<[JSONValue?]>([])
        let api = FakeClusterAccess { answers in
            answers.podsOnNode = { _ in [pod("bare", uid: "1", controller: nil), pod("web-1", uid: "2", controller: "web")] }
            answers.pods = { _ in [pod("web", uid: deleted.withLock { $0.isEmpty } ? "2" : "3", controller: "web")] }
            answers.evict = { _ in .blocked(reason: "this is the only member") }
            answers.delete = { object in deleted.withLock { $0.append(object["metadata"]?["uid"]) } }
        }
        let left = try await PodRestart(api: api, run: TestClock().context, consents: Consents(), say: { _ in })(on: "a")
        #expect(deleted.withLock { $0 } == ["2"])
        #expect(left.map(\.name) == ["bare"], "no controller would re-create it")
    }

    /// No certificate can outlive its CA, so an update doesn't help once the CA is about to expire.
    @Test func expiringAndExpiredAuthoritiesRequireRotation() async throws {
        let command = "slipway rotate cluster demo --authorities --yes"
        try await Self.made.copy { harness in
            try await harness.clock.context.sleep(.seconds(3600 * 86_400))
            let problems = try await ValidateCluster(harness.context)("demo").conditions.flatMap(\.problems)
            #expect(problems.map(\.remedy.text) == ["run: \(command)"])
            let plan = try await harness.update().plan
            #expect(plan.isEmpty && plan.warnings.count { $0.hasSuffix(command) } == 1)

            try await harness.clock.context.sleep(.seconds(60 * 86_400))
            let error = try await expectError(.refused) { _ = try await rotate(harness, Set(KeyRotation.Kind.allCases)) }
            #expect(error.hint?.hasSuffix(command) == true)
            _ = try await rotate(harness, [.authorities])
            #expect(try await secrets(harness).caExpiry > harness.clock.now)
            #expect(trusted(harness) == [try await secrets(harness).apiAuthority])
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    /// Rotates everything in a run that the failpoints may kill.
    /// - Returns: A harness for the next run.
    private func rotateAll(_ harness: Harness, through failpoints: Failpoints) async throws -> Harness {
        let simulator = Simulator(copying: harness.simulator, failpoints: failpoints)
        var context = Harness(folder: harness.folder, simulator: simulator, store: "state", clock: harness.clock).context
        context.store = FailpointStore(harness.store, failpoints: failpoints)
        do {
            _ = try await RotateCluster(context)("demo", Set(KeyRotation.Kind.allCases), yes: true) { _ in }
        } catch {
            guard failpoints.isDead else { throw error }
        }
        return Harness(folder: harness.folder, simulator: Simulator(copying: simulator), store: "state", clock: harness.clock)
    }

    /// The run is killed right after each stage is stored, and at failpoints in between. The same command must finish that rotation without
    /// starting a new one.
    @Test func killedRotationResumes() async throws {
        let all = Failpoints()
        _ = try await Self.made.copy { harness in try await rotateAll(harness, through: all) }
        let names = all.names
        let stored: [Int] = names.indices.filter { names[$0] == "secrets: recorded" }.map { $0 + 1 }
        let first = try #require(stored.first)
        // The last save completes the rotation.
        let end = try #require(stored.last)
        #expect(stored.count > 3)
        let parts = TestDepth.isLong ? 60 : 3
        let spread: [Int] = (1..<parts).map { part in first + part * (end - first) / parts }
        for last in Set(stored.dropLast()).union(spread).sorted() {
            try await Self.made.copy { harness in
                let failpoints = Failpoints(last: last)
                let next = try await rotateAll(harness, through: failpoints)
                let place = "killed at \(last), \(failpoints.names.last ?? "")"
                try #require(failpoints.isDead, "there was no point \(last)")
                let begun = try await secrets(next)
                try await expectError(.refused) { _ = try await rotate(next, [.authorities]) }
                _ = try await rotate(next, Set(KeyRotation.Kind.allCases))
                let ended = try await secrets(next)
                #expect(ended.rotation == nil && ended.encryptionKeys.count == 2, "\(place)")
                #expect(begun.trusted(.etcd).contains(ended.trusted(.etcd)), "\(place)")
                #expect(trusted(next) == [ended.trusted(.kubernetes)], "\(place)")
                #expect(try await next.validate() == [:], "\(place)")
            }
        }
    }

    @Test func invalidRotationsAreRefused() async throws {
        try await Harness.withCluster { harness in
            try await expectError(.usage) { _ = try await rotate(harness) }
            let error = try await expectError(.refused) { _ = try await rotate(harness, [.serviceAccountKey]) }
            #expect(error.cause.contains("1.20.2 have tokens that never expire"))
            #expect(try await secrets(harness).rotation == nil)
        }
    }
}
