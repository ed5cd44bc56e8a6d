import Foundation
import Testing

/// Changes flags, kubelet settings and files on real machines. Part of `make test-long`.
@Suite("NodeSettingsTests", .serialized, .harness("node-settings"), .enabled(if: Setup.mayRun, Comment(rawValue: Setup.missing ?? "")))
struct NodeSettingsTests {
    private static let name = TwoZoneCluster.name
    private static let controlPlane = "\(name)-control-plane-a-1"

    @Test("good settings arrive, bad ones are refused or undone, and removed ones leave")
    func settingsAreAppliedSafely() async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            let cluster = TwoZoneCluster(store: store)
            try await cluster.create(workers: 2)
            let workers = try await cluster.workers()
            let issue = try await store.on(workers[1], of: Self.name, "cat /etc/issue")
            func podLimits() async throws -> String {
                try await cluster.kubectl("get", "nodes", "-l", "slipway.dev/pool=nodes", "-o", "jsonpath={.items[*].status.capacity.pods}")
            }

            try await update(
                store, 0, "components.featureGates={ImageVolume: true}", "components.apiServer.flags.event-ttl=2h",
                "components.etcd.flags.snapshot-count=5000", "components.kubeProxy.flags.iptables-min-sync-period=2s",
                "pools.nodes.kubelet.maxPods=200", "pools.nodes.files=[{path: /etc/issue, content: '$x %h'}]",
                "pools.nodes.setupScript=cp /etc/issue /root/seen", "podSecurity=restricted")
            try check(try await store.on(workers[1], of: Self.name, "cat /root/seen").hasPrefix("$x %h"), "the script didn't see the file")
            _ = try await until(within: .seconds(60), "both workers offer 200 pods") { try await podLimits() == "200 200" ? true : nil }
            let process = "pid=$(systemctl show --property=MainPID --value kube-apiserver); echo $pid; tr '\\0' ' ' </proc/$pid/cmdline"
            let running = try await store.on(Self.controlPlane, of: Self.name, process)
            try check(running.contains("--event-ttl=2h") && running.contains("ImageVolume=true"), running)
            try await createPrivilegedPod(store, in: "default").expect(1).expectErrors(contain: "violates PodSecurity")
            try await createPrivilegedPod(store, in: "kube-system").expect(0)
            try await store.slipway("validate", "cluster", Self.name, "--deep", "--wait", "3m").expect(0)

            try await update(store, 65, "components.featureGates={NoSuchGate: true}").expectErrors(contain: "NoSuchGate")
            try check(try await store.on(Self.controlPlane, of: Self.name, process) == running, "the API server was restarted")

            try await update(store, 1, "components.featureGates=", "components.apiServer.flags.audit-policy-file=/etc/missing")
                .expectErrors(contain: "/etc/missing", "previous")
            try await cluster.kubectl("get", "--raw", "/readyz")

            // Systemd reports this service as started before it exits.
            try await update(store, 1, "components.apiServer.flags.audit-policy-file=", "components.scheduler.flags.config=/etc/missing")
                .expectErrors(contain: "kube-scheduler", "previous")

            try await update(
                store, 0, "components=", "pools.nodes.kubelet=", "pools.nodes.files=", "pools.nodes.setupScript=", "podSecurity=")
            try await createPrivilegedPod(store, in: "default").expect(0)
            try check(try await store.on(workers[1], of: Self.name, "cat /etc/issue") == issue, "the original is not back")
            _ = try await until(within: .seconds(60), "both workers offer 110 pods") { try await podLimits() == "110 110" ? true : nil }
            try await store.slipway("update", "cluster", Self.name, "--detailed-exit-code").expect(0)
            try await store.slipway("delete", "cluster", Self.name, "--yes").expect(0)
        }
    }

    /// A dry run on the server passes through admission, and leaves no pod behind.
    private func createPrivilegedPod(_ store: Store, in namespace: String) async throws -> ProgramResult {
        try await store.run(
            "kubectl",
            ["--context", Self.name, "--namespace", namespace, "run", "root", "--image=none", "--privileged", "--dry-run=server"])
    }

    @discardableResult
    private func update(_ store: Store, _ status: Int32, _ assignments: String...) async throws -> ProgramResult {
        try await store.harness.run(store.harness.binary, ["set", "cluster", Self.name] + assignments, environment: store.environment)
            .expect(0)
        return try await store.slipway("update", "cluster", Self.name, "--yes").expect(status)
    }
}
