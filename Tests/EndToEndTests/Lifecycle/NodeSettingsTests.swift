import Foundation
import TestTiers
import Testing

/// Changes flags, kubelet settings and files on real machines. Part of `make test-long`.
@Suite("NodeSettingsTests", .tier(.long), .serialized, .harness("node-settings"), .needsMachines)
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

            // A script might write the file, so the spec is accepted.
            try await update(
                store, 1, "components.featureGates=", "controlPlane.setupScript=date",
                "components.apiServer.flags.audit-policy-file=/etc/missing"
            ).expectErrors(contain: "/etc/missing", "previous")
            try await cluster.kubectl("get", "--raw", "/readyz")

            // Systemd reports this service as started before it exits.
            try await update(store, 1, "components.apiServer.flags.audit-policy-file=", "components.scheduler.flags.config=/etc/missing")
                .expectErrors(contain: "kube-scheduler", "previous")

            try await deliverSecretFile(cluster, to: workers[1])

            try await update(
                store, 0, "components=", "pools.nodes.kubelet=", "pools.nodes.files=", "pools.nodes.setupScript=", "podSecurity=",
                "controlPlane.setupScript=")
            try await createPrivilegedPod(store, in: "default").expect(0)
            try check(try await store.on(workers[1], of: Self.name, "cat /etc/issue") == issue, "the original is not back")
            _ = try await until(within: .seconds(60), "both workers offer 110 pods") { try await podLimits() == "110 110" ? true : nil }
            try await runPodUnderCrun(cluster)
            try await store.slipway("update", "cluster", Self.name, "--detailed-exit-code").expect(0)
            try await store.slipway("delete", "cluster", Self.name, "--yes").expect(0)
        }
    }

    /// Debian 12's crun refuses OCI versions after 1.1, and hosts that have controllers in both cgroup versions.
    private static let crunWrapper = """
        #!/bin/sh
        case " $* " in *" create "*) ;; *) exec /usr/bin/crun "$@" ;; esac
        bundle=$(printf '%s\\n' "$@" | sed -n '/^--bundle$/{n;p;}')
        sed -i 's/"ociVersion":"[^"]*"/"ociVersion":"1.0.2"/' "$bundle/config.json"
        if grep -qs . /sys/fs/cgroup/unified/cgroup.controllers; then
            exec unshare --mount --propagation slave sh -c 'umount /sys/fs/cgroup/unified && exec /usr/bin/crun "$@"' crun "$@"
        fi
        exec /usr/bin/crun "$@"

        """

    private func runPodUnderCrun(_ cluster: TwoZoneCluster) async throws {
        let (store, harness) = (cluster.store, cluster.harness)
        let runtime = "pools.nodes.runtimes=[{name: crun, binary: /usr/local/bin/crun}]"
        let selected = ["get", "nodes", "-l", "slipway.dev/runtime-crun", "-o", "jsonpath={.items[*].metadata.name}"]
        func nodesWithCrun() async throws -> String {
            try await store.run("kubectl", ["--context", Self.name] + selected).expect(0).output
        }
        try await update(store, 1, runtime).expectErrors(contain: "/usr/local/bin/crun")
        try check(try await nodesWithCrun().isEmpty, "a node without crun attracts its pods")

        let download = """
            mkdir -p "$0/root" && cd "$0"
            download() { apt-get -qq -o APT::Sandbox::User=root download crun libyajl2; }
            download || { apt-get -qq update && download; }
            for package in *.deb; do dpkg-deb --extract "$package" root; done
            tar -cf crun.tar -C root usr
            """
        try await harness.run("sh", ["-euc", download, "\(harness.folder)/crun"]).expect(0)
        let archive = Array(try Data(contentsOf: URL(filePath: "\(harness.folder)/crun/crun.tar")))
        let workers = try await cluster.workers()
        for worker in workers {
            _ = try await store.on(worker, of: Self.name, "tar -xp -C / --keep-directory-symlink --no-overwrite-dir", input: archive)
            _ = try await store.on(
                worker, of: Self.name, "cat >/usr/local/bin/crun && chmod 755 /usr/local/bin/crun", input: Array(Self.crunWrapper.utf8))
        }
        try await update(store, 0, runtime)
        try check(try await nodesWithCrun() == workers.joined(separator: " "), "the label is not on exactly the workers")

        let pod = """
            apiVersion: v1
            kind: Pod
            metadata: {name: crun}
            spec:
              runtimeClassName: crun
              terminationGracePeriodSeconds: 1
              containers: [{name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never}]

            """
        try await cluster.kubectl("apply", "-f", "-", input: pod)
        try await cluster.kubectl("wait", "--for=condition=Ready", "pod/crun", "--timeout=180s")
        try check(
            try await cluster.kubectl("get", "pod", "crun", "-o", "jsonpath={.spec.nodeSelector}").contains("runtime-crun"), "no selector")
        let node = try await cluster.kubectl("get", "pod", "crun", "-o", "jsonpath={.spec.nodeName}")
        let id = try await cluster.kubectl("get", "pod", "crun", "-o", "jsonpath={.status.containerStatuses[0].containerID}")
        // crun can't read the state of a container that runc created.
        let state = try await store.on(
            node, of: Self.name, "/usr/bin/crun --root /run/containerd/runc/k8s.io state \(id.trimmingPrefix("containerd://"))")
        try check(state.contains("\"running\""), "crun doesn't run the container: \(state)")

        try await cluster.kubectl("delete", "pod", "crun")
        try await update(store, 0, "pools.nodes.runtimes=")
        try check(try await cluster.kubectl("get", "runtimeclasses", "-o", "name").isEmpty, "the RuntimeClass is left")
        try check(try await nodesWithCrun().isEmpty, "a label is left")
    }

    /// A dry run on the server passes through admission, and leaves no pod behind.
    private func createPrivilegedPod(_ store: Store, in namespace: String) async throws -> ProgramResult {
        try await store.run(
            "kubectl",
            ["--context", Self.name, "--namespace", namespace, "run", "root", "--image=none", "--privileged", "--dry-run=server"])
    }

    /// Merges a second spec with a secret file for every node, undoes a bad change of it, and takes it away again.
    private func deliverSecretFile(_ cluster: TwoZoneCluster, to worker: String) async throws {
        let (store, folder) = (cluster.store, cluster.harness.folder)
        let (first, second) = ("planted-\(UUID().uuidString)", "planted-\(UUID().uuidString)")
        func apply(_ token: String, script: String, status: Int32) async throws {
            let defaults = "{files: [{path: /etc/app/token, source: token, secret: true}], setupScript: '\(script)'}"
            try Data("\u{FEFF}\(token)\r\n".utf8).write(to: URL(filePath: "\(folder)/token"))
            try Data("spec: {nodeDefaults: \(defaults)}".utf8).write(to: URL(filePath: "\(folder)/secret.yaml"))
            let result = try await store.slipway("update", "cluster", "-f", "\(folder)/base.yaml", "-f", "\(folder)/secret.yaml", "--yes")
                .expect(status)
            try check(!(result.output + result.errors).contains(token), "the output has the secret")
        }
        // The scheduler's flag from the last step is still pending, and a group's own script would run instead of the default one.
        try await update(store, 0, "components.scheduler=", "controlPlane.setupScript=", "pools.nodes.setupScript=")
        let spec = try await store.slipway("get", "spec", Self.name).expect(0).output
        try Data(spec.utf8).write(to: URL(filePath: "\(folder)/base.yaml"))
        try await apply(first, script: "exit 0", status: 0)
        try await apply(second, script: "cat /etc/app/token; false", status: 1)
        let expected = "600 " + Data("\u{FEFF}\(first)\r\n".utf8).base64EncodedString()
        let search = """
            sum=$(sha256sum </etc/app/token | cut -c 1-64)
            find /etc /run/slipway /opt/slipway/libexec /var/log -type f -perm -004 -exec grep -lse planted- -e "$sum" {} + || :
            """
        for machine in [Self.controlPlane, worker] {
            let found = try await store.on(machine, of: Self.name, "echo $(stat -c %a /etc/app/token) $(base64 -w0 /etc/app/token)")
            try check(found.hasPrefix(expected), "\(machine) doesn't have the first content with mode 600")
            let readable = try await store.on(machine, of: Self.name, search)
            try check(readable.allSatisfy(\.isWhitespace), "every user can read the secret or its digest in \(readable)")
        }
        try await update(store, 0, "nodeDefaults=")
        _ = try await store.on(worker, of: Self.name, "test ! -e /etc/app/token")
    }

    @discardableResult
    private func update(_ store: Store, _ status: Int32, _ assignments: String...) async throws -> ProgramResult {
        try await store.harness.run(store.harness.binary, ["set", "cluster", Self.name] + assignments, environment: store.environment)
            .expect(0)
        return try await store.slipway("update", "cluster", Self.name, "--yes").expect(status)
    }
}
