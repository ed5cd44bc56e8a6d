import Foundation

extension EndToEndTests {
    /// Checks that the kubeconfig has exactly these contexts, and that only its owner can read it.
    static func expectKubeconfig(_ harness: Harness, contexts: [String]) async throws {
        let found = try await harness.run("kubectl", ["config", "get-contexts", "-o", "name"]).expect(0).output
        try check(found.split(separator: "\n").sorted().map(String.init) == contexts.sorted(), "the kubeconfig's contexts are: \(found)")
        let text = try String(contentsOfFile: harness.kubeconfig, encoding: .utf8)
        try check(text.contains("not-a-secret") && text.contains("https://192.0.2.1:6443"), "the kubeconfig lost its earlier entries")
        let mode = try FileManager.default.attributesOfItem(atPath: harness.kubeconfig)[.posixPermissions] as? Int
        try check(mode == 0o600, "the kubeconfig has mode \(String(mode ?? 0, radix: 8))")
    }

    /// Returns the kubeconfig's contexts for clusters with this name.
    static func contexts(of cluster: String, _ harness: Harness) async throws -> [String] {
        try await harness.run("kubectl", ["config", "get-contexts", "-o", "name"]).expect(0).output.split(separator: "\n").map(String.init)
            .filter { $0 == cluster || $0.hasPrefix("slipway-\(cluster)-") || $0.hasPrefix("\(cluster)-") }
    }

    /// Exports the cluster's kubeconfig and returns the context's name, which differs if another cluster already uses the name.
    static func exportedContext(of cluster: String, in store: Store) async throws -> String {
        let exported = try await store.slipway("export", "kubeconfig", cluster).expect(0)
        let name = try unwrap(exported.errors.firstMatch(of: /context (\S+) in/)?.output.1, "no context is named:\(exported.outputTail)")
        return String(name)
    }

    /// Runs `work` for all stores concurrently, and checks that the runs overlap and succeed.
    static func runConcurrently(_ stores: [Store], _ work: @escaping @Sendable (Store) async throws -> ProgramResult) async throws {
        try await withThrowingTaskGroup(of: (began: ContinuousClock.Instant, ended: ContinuousClock.Instant).self) { group in
            for store in stores {
                group.addTask {
                    let began = ContinuousClock.now
                    try await work(store).expect(0)
                    return (began, ContinuousClock.now)
                }
            }
            var times: [(began: ContinuousClock.Instant, ended: ContinuousClock.Instant)] = []
            for try await time in group { times.append(time) }
            let (began, ended) = try (unwrap(times.map(\.began).max(), "nothing ran"), unwrap(times.map(\.ended).min(), "nothing ran"))
            try check(began < ended, "they ran one after the other")
        }
    }

    /// Checks that nothing of the cluster remains on the host.
    static func expectNothing(_ host: HostMachines, _ harness: Harness) async throws {
        // The kernel removes namespaces and links asynchronously.
        _ = try? await until(within: .seconds(60), "nothing is left") { host.traces().isEmpty ? true : nil }
        let left = host.traces()
        try check(left.isEmpty, "the delete left:\n\(left.joined(separator: "\n"))")
        try check(!FileManager.default.fileExists(atPath: host.folder(in: harness)), "the delete left \(host.folder(in: harness))")
    }

    static func expectStopped(_ machine: Store.Machine, of store: Store) async throws {
        let cluster = String(machine.name.prefix { $0 != "-" })
        _ = try await until("\(machine.name) is stopped") { () -> Bool? in
            try await store.machines(cluster).contains { $0.name == machine.name && $0.status == "stopped" } ? true : nil
        }
    }

    /// Checks that etcd isn't running and hasn't created new data.
    static func expectEtcdDown(_ sharedCluster: SharedCluster, _ control: Store.Machine) async throws {
        let found = try await sharedCluster.on(
            control, "systemctl is-active etcd; pidof etcd && echo runs; ls /var/lib/etcd | grep -v away; true")
        let lines = found.split(separator: "\n").map(String.init)
        try check(lines == ["failed"] || lines == ["inactive"], "etcd on \(control.name): \(found)")
    }

    /// Returns the inodes and creation times of etcd's data folders, which change if etcd is initialised again.
    static func etcdFiles(_ cluster: String, _ store: Store) async throws -> String {
        try await store.on(
            "\(cluster)-control-plane-a-1", of: cluster, "stat --format '%n %i %w' /var/lib/etcd/member /var/lib/etcd/member/wal")
    }

    /// Adds and removes a hard link to the worker's kubelet, as happens whenever another cluster on this host has a machine.
    static func linkKubeletAsAnotherClusterWould(_ sharedCluster: SharedCluster) async throws {
        let cloud = try await HostMachines(SharedCluster.name, of: sharedCluster.store).folder(in: sharedCluster.harness)
        let kubelet = "\(cloud)/machines/\(try sharedCluster.worker.name)/wanted/opt/slipway/bin/kubelet"
        try FileManager.default.linkItem(atPath: kubelet, toPath: "\(cloud)/kubelet")
        try FileManager.default.removeItem(atPath: "\(cloud)/kubelet")
    }

    /// Returns true for the output of `slipway ssh ... cat KEY`. The test requested those secrets, so the search skips them.
    static func isRequestedSecret(_ data: Data) -> Bool {
        data.starts(with: Data("FILE /etc/".utf8)) || data.starts(with: Data("apiVersion: apiserver".utf8))
    }

    /// Prints the address, namespace and name of every pod.
    static let listPods = """
        from kubernetes import client, config
        config.load_kube_config()
        for pod in client.CoreV1Api().list_pod_for_all_namespaces(watch=False).items:
            print(pod.status.pod_ip, pod.metadata.namespace, pod.metadata.name)
        """
}
