import ClusterModel
import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Recovery from a lost store, lost machines and failed rolls, on real machines. The tests run in source order and share one cluster, so
/// the rolls also show that a recovered cluster can get new machines.
@Suite("RecoveryTests", .tier(.sampled), .serialized, .harness("recovery"), .needsMachines)
struct RecoveryTests {
    private static let name = TwoZoneCluster.name

    // MARK: Lost data

    @Test("a new SSH key in the spec reaches existing machines, and restarts nothing")
    func newSSHKeyReachesExistingMachines() async throws {
        try await withHarness { harness in
            let lost = try await RecoveryCluster(harness, name: Self.name)
            try await lost.create()
            let before = try await lost.starts()
            try await lost.installOperatorKey()
            for machine in try await lost.store.machines(lost.name) {
                let printed = try await lost.ssh(machine, "hostname").expect(0).output
                try check(printed == "\(machine.name)\n", "\(machine.name) says it is \(printed)")
            }
            try check(try await lost.starts() == before, "services were restarted for a key")
            try await lost.store.expectHealthy(lost.name)
        }
    }

    @Test("a lost state is rebuilt unchanged from tags and control plane nodes")
    func lostStateIsRebuilt() async throws {
        try await withHarness { harness in
            let lost = try await RecoveryCluster(harness, name: Self.name)
            try await lost.create()
            let before = try await lost.describe()
            for file in ["state.json", "journal.jsonl", "backups"] {
                try FileManager.default.removeItem(atPath: "\(lost.store.folder(of: lost.name))/\(file)")
            }
            try await lost.store.slipway("update", "cluster", lost.name, "--yes").expect(66).expectErrors(contain: "--recover")
            let recovered = try await lost.store.slipway("update", "cluster", lost.name, "--recover", "--yes").expect(0)
            try recovered.expectErrors(contain: "rebuilt the state of cluster \(lost.name): 2 machines by their tags", "no changes")
            try await lost.expectDescription(before)
            try await lost.store.expectHealthy(lost.name, wait: "8m")
            // Regular runs already add machines to a cluster that lost its whole store.
            if TestDepth.isLong { try await lost.grow() }
        }
    }

    @Test("a cluster that lost its only control plane node is restored from a backup, without restarting its pods")
    func lostControlPlaneIsRestored() async throws {
        try await withHarness { harness in
            let lost = try await RecoveryCluster(harness, name: Self.name)
            try await lost.create()
            let store = lost.store
            _ = try await store.kubectl(lost.name, "create", "configmap", "before")
            try await store.kubectl(lost.name, "create", "secret", "generic", "deleted", "--from-literal=a=b")
            try await store.slipway("backup", "cluster", lost.name).expect(0)
            _ = try await store.kubectl(lost.name, "create", "configmap", "after")
            try await store.kubectl(lost.name, "delete", "secret", "deleted")
            // The drill predicts the effects that the restore below has.
            let drill = try await store.slipway("validate", "backup", lost.name).expect(0).output
            for line in drill.split(separator: "\n") { harness.say("    | \(line)") }
            let rows = drill.split(separator: "\n").map { $0.split(separator: " ").prefix(4).joined(separator: " ") }
            try check(rows.contains("default ConfigMap 1 0") && rows.contains("default Secret 0 1"), "the drill printed \(drill)")
            let worker = try unwrap(try await store.machines(lost.name).first { $0.role == "worker" }, "there is no worker")
            let containers = "ctr -n k8s.io tasks list -q | sort"
            let running = try await store.on(worker.name, of: lost.name, containers)

            let host = try await HostMachines(lost.name, of: store)
            let controlPlaneNode = try unwrap(host.leaders().first { $0.key.contains("control-plane") }, "no control plane node runs")
            kill(controlPlaneNode.value, SIGKILL)
            _ = try await until("\(controlPlaneNode.key) has stopped") {
                host.members().contains { $0.machine == controlPlaneNode.key } ? nil : true
            }
            try FileManager.default.removeItem(atPath: "\(host.folder(in: harness))/machines/\(controlPlaneNode.key)")
            try await store.slipway("update", "cluster", lost.name, "--yes").expect(77).expectErrors(
                contain: "slipway restore cluster \(lost.name)")
            try await store.slipway("restore", "cluster", lost.name, "--yes").expect(0)
            try await store.expectHealthy(lost.name, wait: "8m")
            try await store.slipway("export", "kubeconfig", lost.name).expect(0)
            let names = try await store.kubectl(lost.name, "get", "configmaps", "-o", "name")
            try check(names.contains("configmap/before") && !names.contains("configmap/after"), "it has \(names)")
            try await store.kubectl(lost.name, "get", "secret", "deleted")
            let nodes = try await store.kubectl(lost.name, "get", "nodes", "-o", "name").split(separator: "\n").count
            let machines = try await store.machines(lost.name).count
            try check(nodes == machines, "\(nodes) nodes of \(machines) machines")
            let still = try await store.on(worker.name, of: lost.name, containers)
            try check(still == running, "the worker runs \(still), and ran \(running)")

            if TestDepth.isLong {
                // Restore again, this time while everything is running.
                try await store.slipway("restore", "cluster", lost.name, "--yes").expect(0)
                try await store.expectHealthy(lost.name, wait: "8m")
            }
            // Changes made through the API after the restore must still reach the nodes.
            try await store.kubectl(
                lost.name, "run", "later", "--image=slipway.invalid/pause:1", "--image-pull-policy=Never", "--restart=Never")
            try await store.kubectl(lost.name, "wait", "pod/later", "--for=condition=Ready", "--timeout=5m")
            try await store.kubectl(lost.name, "delete", "pod", "later", "--grace-period=1")
        }
    }

    @Test("a lost store is rebuilt with the operator's key, even if the control plane is off")
    func lostStoreIsRebuilt() async throws {
        try await withHarness { harness in
            let lost = try await RecoveryCluster(harness, name: Self.name)
            try await lost.create()
            try await lost.installOperatorKey()
            let before = try await lost.describe()
            let host = try await HostMachines(lost.name, of: lost.store)
            try lost.loseStore()
            // With etcd's only member off, Slipway must not start a new cluster, either beside it or in its place.
            let controlPlaneNode = try unwrap(host.leaders().first { $0.key.contains("control-plane") }, "no control plane node runs")
            kill(controlPlaneNode.value, SIGKILL)
            _ = try await until("\(controlPlaneNode.key) has stopped") {
                host.members().contains { $0.machine == controlPlaneNode.key } ? nil : true
            }
            try await lost.recover().expect(77).expectErrors(
                contain: "it was initialised once, and is never initialised again", "add --yes to bring up the network")
            let create = try await harness.run(
                harness.binary, Store.createArguments(lost.name, mirror: harness.mirror), environment: lost.store.environment)
            try create.expect(77).expectErrors(contain: "was created from this store, which has lost its state")
            try await lost.store.slipway("update", "cluster", lost.name, "--recover", "--yes").expect(77).expectErrors(contain: "--ssh-key")
            let recovered = try await lost.recover("--yes").expect(0)
            try recovered.expectErrors(contain: "the spec and the secrets from its control plane", "created the key")
            try await lost.expectDescription(before)
            try await lost.store.expectHealthy(lost.name, wait: "8m")
            try await lost.store.slipway("export", "kubeconfig", lost.name).expect(0)
            if TestDepth.isLong {
                try await lost.grow()
                try await lost.scale(to: 1)
            }
        }
    }

    // MARK: Failed rolls and lost workers

    @Test("a roll that a budget blocks exits 77, names the pod and the budget, and leaves no node cordoned")
    func disruptionBudgetBlocksRoll() async throws {
        try await withCluster { try await $0.expectBudgetBlocksRoll() }
    }

    /// `OperationsTests.RollTests` covers this in regular runs.
    @Test("a roll stops with the old machine still serving if the new one fails to boot, and converges once that is fixed", .tier(.long))
    func rollStopsWhenNewMachineFailsToBoot() async throws {
        try await withCluster { try await $0.expectRollStopsWhenNewMachineFailsToBoot() }
    }

    @Test("reconcile replaces a lost worker, and its pods run again")
    func reconcileReplacesLostWorker() async throws {
        try await withCluster { try await $0.expectLostWorkerReplaced() }
    }

    @Test("the only control plane node is resized in place, keeping its name and data", .tier(.long))
    func singleControlPlaneNodeIsResizedInPlace() async throws {
        try await withCluster { cluster in
            try await LocalControlPlane(store: cluster.store, cluster: Self.name).expectResizedInPlace(to: "local.medium")
        }
    }

    // MARK: Deleting

    @Test("delete removes everything of a recovered cluster")
    func recoveredClusterIsDeleted() async throws {
        try await withCluster { cluster in
            let host = try await HostMachines(Self.name, of: cluster.store)
            try await cluster.store.slipway("delete", "cluster", Self.name, "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, cluster.harness)
        }
    }

    @Test("without secrets or an SSH key, the cluster can only be deleted by its tags")
    func clusterWithoutSecretsOrKeyCanOnlyBeDeleted() async throws {
        try await withHarness { harness in
            let lost = try await RecoveryCluster(harness, name: "gone")
            // Without a key there is no way to log in, so Kubernetes doesn't need to be running.
            let booted = Moment("when its machine has booted") { $0.kind == .stepDone && $0.action == .connect }
            try await lost.store.kill(at: booted, lost.createArguments(workers: 0) + ["--yes"])
            let host = try await HostMachines(lost.name, of: lost.store)
            try lost.loseStore()
            try await lost.store.slipway("update", "cluster", lost.name, "--recover", "--yes").expect(77).expectErrors(
                contain: "there is no SSH key that its machines accept", "slipway delete cluster gone --yes")
            let refused = try await lost.store.slipway("delete", "cluster", lost.name, "--yes").expect(77)
            try check(host.leaders().count == 1, "a machine was deleted")
            let uid = try unwrap(refused.errors.firstMatch(of: /--uid ([0-9a-f]+)/), "the error does not give the cluster's uid").1
            try await lost.store.slipway("delete", "cluster", lost.name, "--uid", String(uid), "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }

    private func withCluster(_ test: String = #function, _ body: (TwoZoneCluster) async throws -> Void) async throws {
        try await withHarness(test) { harness in
            let shared = try await RecoveryCluster(harness, name: Self.name)
            try await shared.create()
            try await body(TwoZoneCluster(store: shared.store))
        }
    }
}

/// A cluster with one control plane node and some workers, and the operator's own SSH key.
private struct RecoveryCluster: Sendable {
    let store: Store
    let name: String
    private let key: String

    private var harness: Harness { store.harness }

    init(_ harness: Harness, name: String) async throws {
        store = harness.store("state")
        self.name = name
        key = "\(harness.folder)/operator-key"
        guard !FileManager.default.fileExists(atPath: key) else { return }
        try await harness.run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "operator", "-f", key]).expect(0)
    }

    /// Returns the `create` arguments, without `--yes`.
    func createArguments(workers: Int) -> [String] {
        [
            "create", "cluster", name, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "1", "--node-count",
            "\(workers)", "--assets", harness.mirror,
        ]
    }

    /// Creates the cluster, unless it exists.
    func create() async throws {
        guard !FileManager.default.fileExists(atPath: "\(store.folder(of: name))/state.json") else { return }
        try await harness.run(harness.binary, createArguments(workers: 1), environment: store.environment).expect(0)
        try await store.slipway("update", "cluster", name, "--yes").expect(0)
        try await store.slipway("export", "kubeconfig", name).expect(0)
        _ = harness.uids
    }

    /// Installs the operator's key on the existing machines, unless an earlier test has.
    func installOperatorKey() async throws {
        let line = try String(contentsOfFile: "\(key).pub", encoding: .utf8).trimmingCharacters(in: .whitespacesAndNewlines)
        guard try await !store.slipway("get", "spec", name).expect(0).output.contains(line) else { return }
        try await store.slipway("set", "cluster", name, "access.sshPublicKeys=['\(line)']").expect(0)
        try await store.slipway("update", "cluster", name, "--yes").expect(0)
    }

    func ssh(_ machine: Store.Machine, _ command: String) async throws -> ProgramResult {
        try await harness.run(
            "ssh",
            [
                "-i", key, "-o", "IdentitiesOnly=yes", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=no", "-o",
                "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR", "root@\(machine.address ?? "")", "--", command,
            ])
    }

    /// Returns the start times of Slipway's units on each machine.
    func starts() async throws -> [String] {
        var all: [String] = []
        for machine in try await store.machines(name) {
            let script = "systemctl show --property=Id,ExecMainStartTimestampMonotonic etcd kube-apiserver kubelet kube-proxy containerd"
            all.append("\(machine.name)\n\(try await store.on(machine.name, of: name, script))")
        }
        return all
    }

    /// Returns everything that `slipway get` prints about the cluster.
    func describe() async throws -> String {
        var all = ""
        for words in [["cluster", name], ["machines", name], ["pools", name], ["spec", name]] {
            all += try await harness.run(harness.binary, ["get"] + words + ["-o", "json"], environment: store.environment).expect(0).output
        }
        // The time comes from the node's lease, which kubelet may not have created yet when a create ends.
        return all.replacing(/"joined" : .*\n */, with: "")
    }

    /// Waits until `describe` returns `expected`. It includes the nodes' readiness, which lags behind a restart.
    func expectDescription(_ expected: String) async throws {
        let deadline = ContinuousClock.now + .seconds(120)
        while true {
            let changes = try await describe().split(separator: "\n").difference(from: expected.split(separator: "\n")).map { change in
                switch change {
                case .insert(_, let line, _): "+\(line)"
                case .remove(_, let line, _): "-\(line)"
                }
            }
            if changes.isEmpty { return }
            try check(ContinuousClock.now < deadline, "the recovered cluster differs: \(changes.joined(separator: " "))")
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// Deletes the state, secrets, logs and encryption key.
    func loseStore() throws {
        try FileManager.default.removeItem(atPath: store.folder(of: name))
        try FileManager.default.removeItem(atPath: harness.keyFile)
    }

    func recover(_ arguments: String...) async throws -> ProgramResult {
        let all = ["update", "cluster", name, "--recover", "--ssh-key", key] + arguments
        let result = try await harness.run(harness.binary, all, environment: store.environment)
        harness.say("\(text(result.seconds))  \(result.status)  slipway update cluster \(name) --recover --ssh-key KEY")
        return result
    }

    /// Changes the number of workers, and checks that the cluster is healthy.
    func scale(to count: Int) async throws {
        try await store.slipway("set", "cluster", name, "spec.pools[nodes].count=\(count)").expect(0)
        try await store.slipway("update", "cluster", name, "--yes").expect(0)
        try await store.expectHealthy(name, wait: "8m")
    }

    /// Adds a worker, and checks that it gets an unused name and that the cluster is healthy.
    func grow() async throws {
        let known = try await store.machines(name).filter { $0.role == "worker" }
        let count = known.count + 1
        try await scale(to: count)
        let workers = try await store.machines(name).filter { $0.role == "worker" }.map(\.name).sorted()
        try check(workers == (1...count).map { "\(name)-nodes-a-\($0)" }, "the workers are \(workers)")
        try await store.slipway("export", "kubeconfig", name).expect(0)
        let nodes = try await store.kubectl(name, "get", "nodes", "--no-headers").split(separator: "\n").count
        try check(nodes == count + 1, "kubectl sees \(nodes) nodes")
    }
}
