import Foundation
import TestTiers
import Testing

/// Breaks what users run on a real cluster, in ways that Slipway's own pods and probes don't show. Part of `make test-long`.
@Suite("EvidenceTests", .tier(.long), .serialized, .harness("evidence"), .needsMachines)
struct EvidenceTests {
    private struct Scene {
        static let name = "evidence"
        let store: Store
        let controlPlane = "\(name)-control-plane-a-1"
        let worker = "\(name)-nodes-a-1"
        let other = "\(name)-nodes-a-2"

        /// Creates the cluster if needed.
        init(_ harness: Harness) async throws {
            store = harness.store("state")
            guard !FileManager.default.fileExists(atPath: "\(store.folder(of: Self.name))/state.json") else { return }
            try await store.slipway(
                "create", "cluster", Self.name, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "1", "--node-count", "2",
                "--assets", try await PodImage.mirrorWithAddons(harness), "--yes"
            ).expect(0)
        }

        func apply(_ objects: String) async throws { try await store.kubectl(Self.name, "apply", "-f", "-", input: objects) }

        @discardableResult
        func kubectl(_ line: String) async throws -> String { try await shell("kubectl --context \(Self.name) \(line)") }

        @discardableResult
        func on(_ machine: String, _ script: String) async throws -> String { try await store.on(machine, of: Self.name, script) }

        @discardableResult
        func shell(_ line: String) async throws -> String {
            try await store.run("sh", ["-c", line.replacing("slipway ", with: "\(store.harness.binary) ")]).expect(0).output
        }

        /// Waits for a problem, and returns its remedy.
        @discardableResult
        func expectProblem(_ text: String) async throws -> String {
            let problem = try await until(within: .seconds(120), every: .seconds(2), "validate says '\(text)'") {
                try await store.validate(Self.name).problems.first { "\($0.address): \($0.cause)".contains(text) }
            }
            store.harness.say("    | \(problem.cause); \(problem.remedy)")
            return problem.remedy
        }

        /// Runs the remedy's commands that start with one of these words.
        func follow(_ remedy: String, running starts: String...) async throws {
            for part in remedy.split(separator: "; ") {
                guard let start = starts.compactMap({ part.firstRange(of: $0) }).first else { continue }
                try await shell(String(part[start.lowerBound...]))
            }
        }

        func expectHealthy() async throws { try await store.expectHealthy(Self.name, wait: "3m") }

        func deployment(_ name: String, replicas: Int, image: String = "slipway.invalid/pause:1", spec: String = "") -> String {
            """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: \(name)}
            spec:
              replicas: \(replicas)
              selector: {matchLabels: {app: \(name)}}
              template:
                metadata: {labels: {app: \(name)}}
                spec: {terminationGracePeriodSeconds: 1, containers: [{name: a, image: "\(image)", imagePullPolicy: Never}], \(spec)}
            """
        }
    }

    private func withScene(_ body: @escaping @Sendable (Scene) async throws -> Void) async throws {
        // Kubernetes 1.20 lacks the metrics.
        guard Setup.budgetVersion == "policy/v1" else { return }
        try await withHarness { try await body(Scene($0)) }
    }

    @Test func webhookWithAWrongAuthorityAndDeadHostPortsAreReported() async throws {
        try await withScene { scene in
            let webhook = try await PolicyWebhook(in: Scene.name, of: scene.store)
            func rule(_ group: String, _ resource: String, _ operation: String = "CREATE") -> String {
                #"{apiGroups: ["\#(group)"], apiVersions: ["*"], operations: [\#(operation)], resources: [\#(resource)]}"#
            }
            try await scene.kubectl("label namespace kube-public inject=yes")
            let cases = [
                (rule("apps", "deployments"), "{}"), (rule("networking.k8s.io", "ingresses"), "{}"),
                (rule("", "pods"), "{matchLabels: {inject: 'yes'}}"), (rule("", "serviceaccounts", "UPDATE"), "{}"),
            ]
            for (rule, selector) in cases {
                try await webhook.configure(rule: rule, authority: webhook.wrongAuthority, selector: selector)
                // No dry run is ready for this kind, so only a failed request points to the webhook.
                if rule.contains("serviceaccounts") {
                    try await scene.shell("sleep 1; ! kubectl --context \(Scene.name) label sa default a=b")
                }
                try await scene.expectProblem("the webhook \(PolicyWebhook.name) refuses all requests")
                try await webhook.configure(rule: rule, selector: selector)
                try await scene.expectHealthy()
            }
            try await webhook.configure(rule: PolicyWebhook.everything)
            let drop = "OUTPUT -p tcp --dport 8443 -j DROP"
            try await scene.on(scene.controlPlane, "iptables -w -I \(drop)")
            let report = try await scene.store.validate(Scene.name)
            try await scene.on(scene.controlPlane, "iptables -w -D \(drop)")
            try check(report.text.contains(PolicyWebhook.name) && !report.text.contains("didn't finish"), "validate says:\(report.text)")
            try await webhook.remove()
            try await scene.expectHealthy()

            let node = try await scene.kubectl("get pods --namespace policy -o 'jsonpath={.items[0].spec.nodeName}'")
            try await scene.on(node, "iptables -w -t nat -F CNI-HOSTPORT-DNAT")
            try await scene.follow(try await scene.expectProblem("node/\(node): its port 8443 doesn't lead to the pod"), running: "kubectl")
            try await scene.expectHealthy()
            try await scene.kubectl("delete deployment --namespace policy policy")
        }
    }

    @Test func objectsThatCannotBeConvertedOrDecryptedAreReported() async throws {
        try await withScene { scene in
            func definition(_ conversion: String) -> String {
                let schema = "served: true, schema: {openAPIV3Schema: {type: object}}"
                return """
                    apiVersion: apiextensions.k8s.io/v1
                    kind: CustomResourceDefinition
                    metadata: {name: widgets.example.com}
                    spec:
                      {group: example.com, scope: Namespaced, names: {plural: widgets, kind: Widget}, conversion: \(conversion),
                       versions: [{name: v1, storage: true, \(schema)}, {name: v2, storage: false, \(schema)}]}
                    """
            }
            try await scene.apply(definition("{strategy: None}"))
            try await scene.kubectl("wait --for condition=Established crd/widgets.example.com")
            try await scene.apply("{apiVersion: example.com/v1, kind: Widget, metadata: {name: a}}")
            let client = "{service: {namespace: default, name: gone}}"
            try await scene.apply(definition("{strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: \(client)}}"))
            try await scene.shell("sleep 2; ! kubectl --context \(Scene.name) get widgets")
            try await scene.expectProblem("widgets.example.com can't be listed")
            try await scene.kubectl(
                #"patch crd widgets.example.com --type merge -p '{"spec":{"conversion":{"strategy":"None","webhook":null}}}'"#)
            try await scene.expectHealthy()

            let key = "/registry/secrets/default/broken"
            try await scene.on(scene.controlPlane, "etcdctl put \(key) k8s:enc:secretbox:v1:lost:0123456789012345678901234567890123456789")
            try await scene.follow(
                try await scene.expectProblem("secrets can't be listed").replacing("KEY", with: key), running: "slipway ssh")
            try await scene.expectHealthy()
        }
    }

    @Test func podsThatShareAnAddressAreReported() async throws {
        try await withScene { scene in
            try await scene.apply(scene.deployment("many", replicas: 1, spec: "nodeSelector: {kubernetes.io/hostname: \(scene.worker)}"))
            try await scene.kubectl("rollout status deployment/many")
            try await scene.on(scene.worker, "rm -r /var/lib/cni/networks/slipway")
            try await scene.kubectl("scale deployment/many --replicas 8")
            try await scene.follow(try await scene.expectProblem("both have the address"), running: "kubectl")
            try await scene.kubectl("rollout status deployment/many")
            try await scene.expectHealthy()
            try await scene.kubectl("delete deployment many")
        }
    }

    @Test func lostPacketsAndAnEmptyHostsFileAreReported() async throws {
        try await withScene { scene in
            try await scene.apply(scene.deployment("few", replicas: 1, spec: "nodeSelector: {kubernetes.io/hostname: \(scene.worker)}"))
            try await scene.kubectl("rollout status deployment/few")
            let rule = "FORWARD -o cni0 ! -i cni0 -m statistic --mode random --probability 0.2 -j DROP"
            try await scene.on(scene.worker, "iptables -w -I \(rule)")
            try await scene.expectProblem("node/\(scene.worker): many packets")
            try await scene.on(scene.worker, "iptables -w -D \(rule); cp /etc/hosts /root/hosts; : >/etc/hosts")
            try await scene.follow(
                try await scene.expectProblem("node/\(scene.worker): it can't resolve localhost"), running: "slipway ssh")
            try await scene.expectHealthy()
            try await scene.on(scene.worker, "cat /root/hosts >/etc/hosts")
            try await scene.kubectl("delete deployment few")
        }
    }

    @Test func damagedImageIsTheNodesFaultButTyposAreNot() async throws {
        try await withScene { scene in
            let (harness, image) = (scene.store.harness, "example.com/idle:1")
            let archive = "\(harness.folder)/idle.tar"
            try await PodImage.make(image, of: harness.busybox, entry: #"["/bin/busybox", "sleep", "1d"]"#, into: archive, harness)
            try await scene.store.slipway("load", "image", Scene.name, archive, "--yes").expect(0)
            let apart = "{labelSelector: {matchLabels: {app: idle}}, topologyKey: kubernetes.io/hostname}"
            let affinity = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [\(apart)]}}"
            try await scene.apply(scene.deployment("idle", replicas: 2, image: image, spec: affinity))
            try await scene.kubectl("rollout status deployment/idle")

            func pod(_ name: String, container: String = "", spec: String = "") -> String {
                "---\n{apiVersion: v1, kind: Pod, metadata: {name: \(name), labels: {typo: 'yes'}}, spec: {nodeName: \(scene.other), "
                    + "containers: [{name: a, image: '\(image)', imagePullPolicy: Never, \(container)}], \(spec)}}\n"
            }
            try await scene.apply(
                """
                apiVersion: batch/v1
                kind: Job
                metadata: {name: slow, namespace: kube-system}
                spec:
                  template:
                    spec:
                      {nodeName: \(scene.controlPlane), restartPolicy: Never, terminationGracePeriodSeconds: 1,
                       initContainers: [{name: a, image: "slipway.invalid/pause:1"}], containers: [{name: b, image: "slipway.invalid/pause:1"}]}

                """ + pod("bytes", container: "resources: {limits: {memory: 512}}")
                    + pod("fewer", container: "resources: {limits: {memory: 256}}")
                    + pod("group", spec: "securityContext: {runAsGroup: 1000}"))
            try await scene.on(
                scene.worker,
                "rm -r $(dirname $(dirname $(dirname $(ls /var/lib/containerd/*/snapshots/*/fs/bin/busybox | sort -V | tail -n 1))))")
            try await scene.kubectl("delete pods --selector app=idle --field-selector spec.nodeName=\(scene.worker)")
            let remedy = try await scene.expectProblem("node/\(scene.worker): it keeps failing to create the containers")
            _ = try await until(within: .seconds(180), "the typos have failed for long enough to count") { () -> Bool? in
                let counts = try await scene.kubectl("get events --field-selector reason=FailedCreatePodSandBox -o 'jsonpath={..count}'")
                return counts.split(separator: " ").compactMap { Int($0) }.contains { $0 >= 6 } ? true : nil
            }
            let report = try await scene.store.validate(Scene.name)
            try check(report.problems.count == 1, "validate says:\(report.text)")
            try await scene.follow(remedy, running: "slipway rolling-update")
            try await scene.kubectl("rollout status deployment/idle --timeout 3m")
            try await scene.expectHealthy()
            try await scene.kubectl("delete pods --selector typo=yes --wait=false")
        }
    }

    @Test func updateStartsAFailedServiceWhoseUnitIsDamaged() async throws {
        try await withScene { scene in
            let script = """
                set -e
                sed -i 's/^Restart=.*/Restart=no/' /etc/systemd/system/kube-scheduler.service
                systemctl daemon-reload
                systemctl kill --kill-whom main --signal KILL kube-scheduler
                until systemctl is-failed kube-scheduler; do sleep 0.1; done
                """
            try await scene.on(scene.controlPlane, script)
            try await scene.store.slipway("update", "cluster", Scene.name, "--yes").expect(0)
            try await scene.expectHealthy()
        }
    }

    @Test func repairOfACrashingKubeletFailsWithItsError() async throws {
        try await withScene { scene in
            let checkpoint = "/var/lib/kubelet/cpu_manager_state"
            try await scene.on(scene.other, "systemctl stop kubelet; : >\(checkpoint); systemctl start kubelet")
            _ = try await until("kubelet has crashed") {
                try await scene.on(scene.other, "systemctl show --property NRestarts kubelet") == "NRestarts=0\n" ? nil : true
            }
            try await scene.store.slipway("update", "cluster", Scene.name, "--yes").expect(1).expectErrors(contain: checkpoint)
            try await scene.on(scene.other, "rm \(checkpoint)")
            try await scene.store.slipway("update", "cluster", Scene.name, "--yes").expect(0)
            try await scene.expectHealthy()
            try await scene.store.slipway("delete", "cluster", Scene.name, "--yes").expect(0)
        }
    }
}
