import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Breaks one real cluster in many ways. `validate` has to name each fault, and pass again after the repair.
@Suite("HealthCheckTests", .tier(.sampled), .serialized, .harness("health"), .needsMachines)
struct HealthCheckTests {
    struct Fault: Sendable, CustomTestStringConvertible {
        enum Place { case api, controlPlane, worker }

        var testDescription: String
        /// Where the two scripts run. In them, `$RANGE` is the worker's pod range and `$NODE` its name.
        var place: Place
        var cause: String
        var repair: String
        /// Part of the line that `validate` prints.
        var line: String

        init(_ title: String, on place: Place, cause: String, repair: String, line: String) {
            (testDescription, self.place, self.cause, self.repair, self.line) = (title, place, cause, repair, line)
        }

        static func firewall(_ title: String, rules: [String], line: String) -> Fault {
            Fault(
                title, on: .worker, cause: rules.map { "iptables -w -I \($0)" }.joined(separator: "; "),
                repair: rules.map { "iptables -w -D \($0)" }.joined(separator: "; "), line: line)
        }

        static func frozen(_ unit: String, on place: Place, line: String) -> Fault {
            Fault(
                "a frozen \(unit)", on: place, cause: "systemctl kill --kill-whom main --signal STOP \(unit)",
                repair: "systemctl kill --kill-whom main --signal CONT \(unit)", line: line)
        }

        static func object(_ title: String, _ yaml: String, line: String) -> Fault {
            Fault(title, on: .api, cause: "k apply -f - <<END\n\(yaml)\nEND", repair: "k delete -f - <<END\n\(yaml)\nEND", line: line)
        }
    }

    struct Round: Sendable, CustomTestStringConvertible {
        var faults: [Fault]

        var testDescription: String { faults.map(\.testDescription).joined(separator: ", ") }
    }

    private static func webhook(_ client: String) -> String {
        """
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingWebhookConfiguration
        metadata: {name: policy}
        webhooks:
          - {name: policy.example.com, clientConfig: \(client), sideEffects: None, admissionReviewVersions: [v1],
             rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
        """
    }

    /// The faults of a list are caused together. `validate` reports only one problem with a node's pod traffic, so those are separate. A
    /// component that is frozen for long loses its lease, so it comes last.
    private static let daily: [[Fault]] = [
        [
            .object(
                "a webhook without pods", webhook("{service: {namespace: default, name: policy}}"),
                line: "the webhook policy.example.com refuses all requests"),
            .firewall(
                "a closed kubelet port", rules: ["INPUT -p tcp --dport 10250 -j REJECT --reject-with tcp-reset"],
                line: "node/$NODE: the API server can't reach its kubelet"),
            .frozen("kube-scheduler", on: .controlPlane, line: "/kube-scheduler: it runs, but fails its health check"),
        ],
        [
            .object(
                "a dead aggregated API",
                """
                apiVersion: apiregistration.k8s.io/v1
                kind: APIService
                metadata: {name: v1.stats.example.com}
                spec: {group: stats.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true,
                       service: {namespace: default, name: stats}}
                """, line: "the aggregated API v1.stats.example.com is unavailable"),
            Fault(
                "a unit that keeps restarting", on: .worker,
                cause: "systemd-run --unit slipway-loop -p Restart=always -p RestartSec=0.3 -p StartLimitIntervalSec=0 false; sleep 2",
                repair: "systemctl stop slipway-loop", line: "service/$NODE/slipway-loop: it keeps restarting"),
            .frozen("kube-controller-manager", on: .controlPlane, line: "/kube-controller-manager: it runs, but fails its health check"),
        ],
        [
            Fault(
                "a worker without Service rules", on: .worker, cause: "iptables -w -t nat -F KUBE-SERVICES",
                repair: "systemctl restart kube-proxy", line: "node/$NODE: its pods can't reach Services")
        ],
        [
            .firewall(
                "a worker whose pods can't be reached", rules: ["INPUT -i host0 -d $RANGE -j DROP", "FORWARD -i host0 -d $RANGE -j DROP"],
                line: "node/$NODE: no other node reaches its pods")
        ],
        [
            Fault(
                "an unfiltered pod bridge", on: .worker, cause: "sysctl -w net.bridge.bridge-nf-call-iptables=0",
                repair: "sysctl -w net.bridge.bridge-nf-call-iptables=1", line: "node/$NODE: bridge-nf-call-iptables is off")
        ],
    ]

    private static let long: [Fault] = [
        .object(
            "a webhook whose URL is down", webhook("{url: 'https://127.0.0.1:9/'}"), line: "no pod can be created: Internal error occurred"),
        .object(
            "a critical pod outside kube-system",
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: ingress, namespace: default}
            spec: {priorityClassName: system-cluster-critical, nodeSelector: {disk: none}, containers: [{name: a, image: "slipway.invalid/pause:1"}]}
            """, line: "pod/default/ingress: the pod has no node yet"),
        Fault(
            "a scheduler without permissions", on: .api, cause: "k delete clusterrolebinding system:kube-scheduler",
            repair: "k create clusterrolebinding system:kube-scheduler --clusterrole system:kube-scheduler --user system:kube-scheduler",
            line: "kube-scheduler has lost its permissions"),
        Fault(
            "a controller without permissions", on: .api, cause: "k delete clusterrolebinding system:controller:replicaset-controller",
            repair: "r=system:controller:replicaset-controller; "
                + "k create clusterrolebinding $r --clusterrole $r --serviceaccount kube-system:replicaset-controller",
            line: "replicaset-controller may not watch pods"),
        Fault(
            "a kube-proxy without permissions", on: .api, cause: "k delete clusterrolebinding system:node-proxier",
            repair: "k create clusterrolebinding system:node-proxier --clusterrole system:node-proxier --user system:kube-proxy",
            line: "kube-proxy has lost its permissions"),
        .frozen("containerd", on: .worker, line: "node/$NODE: containerd runs, but doesn't respond"),
        .frozen("kubelet", on: .worker, line: "node/$NODE: kubelet runs, but doesn't respond"),
        .frozen("kube-proxy", on: .worker, line: "node/$NODE: kube-proxy fails its health check"),
        .firewall(
            "a small MTU", rules: ["INPUT -d $RANGE -p icmp -m length --length 1300:65535 -j DROP"],
            line: "node/$NODE: full-size packets from"),
        .firewall("a worker that doesn't forward", rules: ["FORWARD -i host0 -j DROP"], line: "node/$NODE: no other node reaches its pods"),
        .firewall(
            "a worker that drops TCP", rules: ["FORWARD -i host0 -p tcp -j DROP"],
            line: "node/$NODE: no other node reaches its pods over TCP"),
        .firewall(
            "blocked DNS queries", rules: ["FORWARD -s $RANGE -p udp -m conntrack --ctorigdst 10.96.0.10 -j DROP"],
            line: "node/$NODE: its pods get no answer from the DNS Service"),
        .firewall(
            "lost DNS queries",
            rules: ["FORWARD -s $RANGE -p udp --dport 53 -m conntrack --ctorigdst 10.96.0.10 -d $RANGE -j DROP"],
            line: "addon/dns: some DNS queries from pods on $NODE get no answer"),
        Fault(
            "IP forwarding off", on: .worker, cause: "sysctl -w net.ipv4.ip_forward=0", repair: "sysctl -w net.ipv4.ip_forward=1",
            line: "node/$NODE: IP forwarding is off"),
        Fault(
            "a read-only disk", on: .worker, cause: "mount -o bind,ro /var/lib/containerd /var/lib/containerd",
            repair: "umount --lazy /var/lib/containerd", line: "host/$NODE: /var/lib/containerd is read-only"),
        Fault(
            "no inodes", on: .worker, cause: "mount -t tmpfs -o nr_inodes=2 none /var/log && touch /var/log/last",
            repair: "umount --lazy /var/log", line: "host/$NODE: the disk of /var/log is running out of inodes"),
        Fault(
            "no pod address left", on: .worker,
            cause: "cd /var/lib/cni/networks/slipway; for n in $(seq 2 254); do touch ${RANGE%.*}.$n; done",
            repair: "find /var/lib/cni/networks/slipway -name '[0-9]*' -empty -delete", line: "host/$NODE: all pod addresses"),
        Fault(
            "all workers tainted", on: .api, cause: "k taint nodes -l slipway.dev/pool=nodes hold=yes:NoSchedule",
            repair: "k taint nodes -l slipway.dev/pool=nodes hold:NoSchedule-", line: "no node of pool nodes takes pods"),
        Fault(
            "DNS scaled to 0", on: .api, cause: "k -n kube-system scale deployment coredns --replicas 0",
            repair: "k -n kube-system scale deployment coredns --replicas 2",
            line: "addon/dns: Deployment kube-system/coredns is scaled to 0"),
        Fault(
            "an add-on that may have no pods", on: .api,
            cause: "k -n kube-system create quota none --hard pods=0 && k -n kube-system delete pods -l k8s-app=kube-dns",
            repair: "k -n kube-system delete quota none && k -n kube-system rollout restart deployment coredns",
            line: "addon/dns: Deployment kube-system/coredns has 0 of 2 pods ready"),
    ]

    /// The long form causes each fault alone.
    private static var rounds: [Round] {
        guard TestDepth.isLong else { return daily.map { Round(faults: $0) } }
        let all: [Fault] = Array(daily.joined()) + long
        return all.map { Round(faults: [$0]) }
    }

    private static let name = "health"

    /// Returns the store of a cluster with one control plane node, two workers, DNS and storage. Creates it if needed.
    private func cluster(_ harness: Harness) async throws -> Store {
        let store = harness.store("state")
        guard !FileManager.default.fileExists(atPath: "\(store.folder(of: Self.name))/state.json") else { return store }
        let mirror = try await PodImage.mirrorWithAddons(harness)
        try await store.slipway(
            "create", "cluster", Self.name, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "1", "--node-count", "2",
            "--assets", mirror
        ).expect(0)
        try await store.slipway("set", "cluster", Self.name, "spec.addons=[{name: dns}, {name: storage}]").expect(0)
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try await store.slipway("export", "kubeconfig", Self.name).expect(0)
        try await store.expectHealthy(Self.name)
        return store
    }

    @Test(arguments: rounds)
    func validateReportsFault(_ round: Round) async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            let machines = try await store.machines(Self.name)
            // Some faults only show on a worker that runs a pod.
            let node = try await store.kubectl(
                Self.name, "get", "pods", "-n", "kube-system", "-l", "k8s-app=kube-dns", "-o", "jsonpath={.items[*].spec.nodeName}")
            let worker = try unwrap(machines.last { $0.role == "worker" && node.contains($0.name) }, "no worker runs DNS: \(node)")
            func run(_ script: String, on place: Fault.Place) async throws {
                let script = "set -e; RANGE=\(worker.podCIDR); k() { kubectl --context \(Self.name) \"$@\"; }\n\(script)"
                switch place {
                case .api: try await store.run("sh", ["-c", script]).expect(0)
                case .controlPlane: try await store.on(try machines.control.name, of: Self.name, script)
                case .worker: try await store.on(worker.name, of: Self.name, script)
                }
            }
            for fault in round.faults { try await run(fault.cause, on: fault.place) }
            var missing = round.faults.map { $0.line.replacing("$NODE", with: worker.name) }
            var report: Store.Report?
            // Repair even if the fault isn't reported, so that it doesn't fail the other cases.
            _ = try? await until(within: .seconds(90), round.testDescription) { () -> Bool? in
                report = try await store.validate(Self.name)
                let text = report?.text ?? ""
                missing.removeAll { text.contains($0) }
                return missing.isEmpty ? true : nil
            }
            for fault in round.faults.reversed() { try await run(fault.repair, on: fault.place) }
            harness.say("\(round.testDescription):\(report?.text ?? "")")
            try await store.expectHealthy(Self.name, wait: "3m")
            try check(report?.text.contains("no name can be looked up") != true, "DNS is blamed:\(report?.text ?? "")")
            try check(missing.isEmpty, "validate doesn't say \(missing):\(report?.text ?? "")")
        }
    }

    @Test(.tier(.long)) func deepCheckLeavesNothingBehind() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            func objects() async throws -> String {
                try await store.kubectl(Self.name, "get", "jobs,pods,services,pvc,pv", "-n", "kube-public", "-o", "name")
            }
            func deepCheck(endedBy signal: Int32) async throws -> ProgramResult {
                try await store.slipway("validate", "cluster", Self.name, "--deep") { program in
                    _ = try await until("the test has objects") { try await objects().contains("job") ? true : nil }
                    program.send(signal)
                }
            }
            let output = try await store.slipway("validate", "cluster", Self.name, "--deep").expect(0).output
            try check(output.contains("Services and DNS; a volume mounts"), "validate says: \(output)")
            let left = try await objects()
            try check(left.isEmpty, "validate left: \(left)")
            guard TestDepth.isLong else { return }

            try await deepCheck(endedBy: SIGINT).expect(75)
            _ = try await until("the objects are gone after Ctrl-C") { try await objects().isEmpty ? true : nil }
            guard Setup.budgetVersion == "policy/v1" else { return }
            try check(try await deepCheck(endedBy: SIGKILL).wasKilled, "the check ended before it was killed")
            _ = try await until(within: .seconds(400), every: .seconds(5), "the objects are gone after a kill") {
                try await objects().isEmpty ? true : nil
            }
        }
    }

    @Test func deepCheckRunsUnderAnAdmissionPolicy() async throws {
        // Kubernetes 1.20 has no such policies.
        guard Setup.budgetVersion == "policy/v1" else { return }
        try await withHarness { harness in
            let store = try await cluster(harness)
            let policy = """
                apiVersion: admissionregistration.k8s.io/v1
                kind: ValidatingAdmissionPolicy
                metadata: {name: team}
                spec:
                  matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}
                  validations: [{expression: "has(object.metadata.labels) && 'team' in object.metadata.labels"}]
                ---
                apiVersion: admissionregistration.k8s.io/v1
                kind: ValidatingAdmissionPolicyBinding
                metadata: {name: team}
                spec:
                  policyName: team
                  validationActions: [Deny]
                  matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-public}}}
                """
            func kubectl(_ verb: String) async throws {
                try await store.run("sh", ["-c", "kubectl --context \(Self.name) \(verb) -f - <<'END'\n\(policy)\nEND"]).expect(0)
            }
            try await kubectl("apply")
            // The API server loads policies once a second.
            try await Task.sleep(for: .seconds(2))
            let refused = try await store.slipway("validate", "cluster", Self.name, "--deep")
            let labelled = try await store.slipway("validate", "cluster", Self.name, "--deep", "--deep-label", "team=platform")
            let left = try await store.kubectl(Self.name, "get", "jobs,pods,services,pvc,pv", "-n", "kube-public", "-o", "name")
            try await kubectl("delete")
            try await Task.sleep(for: .seconds(1))
            try check(try refused.expect(0).output.contains("--deep-label"), "validate says: \(refused.output)")
            try check(try labelled.expect(0).output.contains("test pods are reached"), "validate says: \(labelled.output)")
            try check(labelled.output.contains("Services and DNS; a volume mounts"), "validate says: \(labelled.output)")
            try check(left.isEmpty, "validate left: \(left)")
        }
    }

    @Test(.tier(.long)) func nodeThatStartsNoPodIsToldFromABrokenPod() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            let (broken, working, file) = ("\(Self.name)-nodes-a-1", "\(Self.name)-nodes-a-2", "/etc/cni/net.d/05-other.conflist")
            let leftover = #"{"cniVersion": "0.4.0", "name": "other", "plugins": [{"type": "other-cni"}]}"#
            try await store.on(broken, of: Self.name, "echo '\(leftover)' >\(file)")
            // The volume of the second pod is missing, and the third has an invalid kernel setting.
            let specs = [
                #""nodeName": "\#(broken)""#,
                #""nodeName": "\#(working)", "volumes": [{"name": "a", "configMap": {"name": "missing"}}], "containers": "#
                    + #"[{"name": "a", "image": "missing.invalid/a:1", "volumeMounts": [{"name": "a", "mountPath": "/a"}]}]"#,
                #""nodeName": "\#(working)", "securityContext": {"sysctls": [{"name": "net.ipv4.tcp_syncookies", "value": "x"}]}"#,
            ]
            for (index, spec) in specs.enumerated() {
                _ = try await store.kubectl(
                    Self.name, "run", "stuck-\(index)", "--image", "missing.invalid/a:1", "--labels", "test=stuck", "--overrides",
                    #"{"apiVersion": "v1", "spec": {\#(spec)}}"#)
            }
            let line = "node/\(broken): it keeps failing to create the sandboxes"
            let reported = try? await until(within: .seconds(120), every: .seconds(5), line) { () -> Bool? in
                try await store.validate(Self.name).text.contains(line) ? true : nil
            }
            try await store.on(broken, of: Self.name, "rm \(file)")
            try await store.expectHealthy(Self.name, wait: "2m")
            _ = try await store.kubectl(Self.name, "delete", "pods", "--selector", "test=stuck", "--wait=false")
            try check(reported == true, "validate doesn't say '\(line)'")
        }
    }

    @Test func editedCorefileIsReportedUntilReset() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            func isReported() async throws -> Bool {
                try await store.slipway("validate", "cluster", Self.name).output.contains("kube-system/coredns was edited")
            }
            _ = try await store.kubectl(Self.name, "-n", "kube-system", "patch", "cm", "coredns", "-p", #"{"data":{"Corefile":"typo"}}"#)
            try check(try await isReported(), "the edit isn't reported")
            _ = try await store.kubectl(Self.name, "-n", "kube-system", "delete", "cm", "coredns")
            try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
            try check(!(try await isReported()), "the reset ConfigMap is still reported")
        }
    }

    @Test func statusAndReportShowTheRealCluster() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            let status = try await store.slipway("status").expect(0).output
            try check(status.contains("health-nodes-a-2"), "status says: \(status)")
            let archive = "\(harness.folder)/report.tar.gz"
            try await store.slipway("report", Self.name, "--out", archive).expect(0)
            let contents = try await harness.run("tar", ["-xzOf", archive]).expect(0).output
            try check(contents.contains("Started kubelet") && !contents.contains("PRIVATE KEY"), "the archive has no journal, or a key")
        }
    }

    @Test func journalsAreMergedAndEtcdctlWorksAsTyped() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            let machines = try await store.machines(Self.name)
            let lines = try await store.slipway("logs", Self.name, "--unit", "kubelet", "--since", "3h").expect(0).output.split(
                separator: "\n")
            let entries = lines.filter { !$0.hasPrefix(" ") }.map { $0.split(separator: " ") }
            try check(Set(entries.map { String($0[1]) }) == Set(machines.map(\.name)), "not every machine has entries")
            try check(entries.map { $0[0] } == entries.map { $0[0] }.sorted(), "the entries aren't in order")

            let worker = try machines.worker.name
            for unit in ["etcd", "etcd*"] {
                let text = try await store.slipway("logs", Self.name, "--unit", unit, "--since", "3h").expect(0).output
                let isFromControlPlane = text.contains("Starting etcd.service") && !text.contains("Z \(worker) ")
                try check(isFromControlPlane, "the journal of \(unit) is: \(text.prefix(500))")
            }
            func log(_ word: String) async throws {
                try await store.on(worker, of: Self.name, "systemd-run --wait --unit slipway-\(word) echo \(word)-entry")
            }
            try await log("first")
            let followed = try await store.slipway("logs", Self.name, "--machine", worker, "--since", "1m", "--follow") { program in
                _ = try await until("the first entry is shown") { program.output.contains("]: first-entry") ? true : nil }
                try await log("second")
                _ = try await until("the second entry is shown") { program.output.contains("]: second-entry") ? true : nil }
                program.send(SIGINT)
            }
            try check(try followed.expect(0).output.ranges(of: "]: first-entry").count == 1, "an entry is repeated")

            // Kubernetes 1.20 uses the system's own etcdctl.
            guard Setup.budgetVersion == "policy/v1" else { return }
            let controlPlane = try machines.control.name
            let script = "etcdctl member list && ETCDCTL_ENDPOINTS=localhost:2379 etcdctl endpoint health"
            try check(try await store.on(controlPlane, of: Self.name, script).contains(controlPlane), "etcdctl doesn't list the member")
        }
    }

    @Test func clusterIsDeleted() async throws {
        try await withHarness { harness in
            _ = try await cluster(harness).slipway("delete", "cluster", Self.name, "--delete-volumes", "--yes").expect(0)
        }
    }
}
