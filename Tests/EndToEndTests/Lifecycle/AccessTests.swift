import Foundation
import TestSupport
import TestTiers
import Testing

/// What users and workers can't do, judged by a real API server.
@Suite("AccessTests", .tier(.long), .serialized, .harness("access"), .needsMachines)
struct AccessTests {
    private static let name = TwoZoneCluster.name

    /// Runs a code block of the guide, in the harness's folder.
    private func follow(_ title: String, block: Int, in store: Store) async throws {
        let commands = try Manual.examples("sh", in: "docs/guides/access.md", under: title)[block].replacing("NAME", with: Self.name)
        let preamble = "cd \"$0\"\nslipway() { '\(store.harness.binary)' \"$@\"; }\n"
        try await store.run("bash", ["-euo", "pipefail", "-c", preamble + commands, store.harness.folder], limit: .seconds(1200)).expect(0)
    }

    /// Writes the `cluster.yaml` that the guide applies: the spec in `base`, with `fragment` added.
    private func writeSpec(_ base: String, adding fragment: String, in store: Store) async throws {
        let folder = store.harness.folder
        try Data(base.utf8).write(to: URL(filePath: "\(folder)/base.yaml"))
        try Data(fragment.utf8).write(to: URL(filePath: "\(folder)/fragment.yaml"))
        let files = ["-f", "\(folder)/base.yaml", "-f", "\(folder)/fragment.yaml"]
        let merged = try await store.run(store.harness.binary, ["create", "cluster", "--dry-run", "-o", "yaml"] + files).expect(0)
        try Data(merged.output.utf8).write(to: URL(filePath: "\(folder)/cluster.yaml"))
    }

    @Test("a worker can't act as another node or approve certificates, and etcd has no Secret in clear")
    func workerAndEtcdRevealNothing() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 1)
            let machines = try await cluster.store.machines(Self.name)
            let worker = try unwrap(machines.first { $0.role == "worker" }, "there is no worker").name
            let control = try unwrap(machines.first { $0.role != "worker" }, "there is no control plane").name
            func asWorker(_ arguments: String...) async throws -> ProgramResult {
                try await harness.run(
                    "kubectl", ["--context", Self.name, "--as=system:node:\(worker)", "--as-group=system:nodes"] + arguments)
            }
            try await asWorker("annotate", "node", worker, "example.com/own=yes").expect(0)
            try await asWorker("annotate", "node", control, "example.com/own=no").expect(1).expectErrors(contain: "Forbidden")
            try await asWorker("auth", "can-i", "update", "certificatesigningrequests", "--subresource=approval").expect(1)
            let keys = "find /etc/kubernetes /var/lib -name 'ca.key' -o -name 'sa.key'"
            try check(try await cluster.store.on(worker, of: Self.name, keys).isEmpty, "the worker has a signing key")
            try check(try await !cluster.store.on(control, of: Self.name, keys).isEmpty, "the search finds no key at all")

            try await cluster.kubectl("create", "secret", "generic", "hidden", "--from-literal=word=in-a-secret")
            try await cluster.kubectl("create", "configmap", "shown", "--from-literal=word=in-a-configmap")
            let stored = try await cluster.store.on(
                control, of: Self.name, HighAvailabilityTests.etcdctl("get --prefix /registry/ | grep -ao 'in-a-[a-z]*' | sort -u"))
            try check(stored.contains("in-a-configmap") && !stored.contains("in-a-secret"), "etcd has: \(stored)")
        }
    }

    @Test("the guide's user is limited to her namespace, and offboarding ends her certificate and her tokens")
    func userIsLimitedAndOffboarded() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 1)
            let base = try await cluster.store.slipway("get", "spec", Self.name).expect(0).output
            let fragment = try Manual.examples("yaml", in: "docs/guides/access.md", under: "Give users access")[0]
            try await writeSpec(base, adding: fragment, in: cluster.store)
            try await follow("Give users access", block: 0, in: cluster.store)
            func asAna(_ arguments: String...) async throws -> ProgramResult {
                try await harness.run("kubectl", ["--kubeconfig", "\(harness.folder)/ana.yaml"] + arguments)
            }
            _ = try await until("she may list her Secrets") { try await asAna("get", "secrets").status == 0 ? true : nil }
            try await asAna("create", "serviceaccount", "kept").expect(0)
            try await cluster.kubectl("get", "serviceaccount", "kept", "--namespace", "shop")
            for namespace in ["kube-system", "default"] {
                try await asAna("get", "secrets", "--namespace", namespace).expect(1).expectErrors(contain: "Forbidden")
                try await asAna("create", "token", "default", "--namespace", namespace).expect(1).expectErrors(contain: "forbidden")
            }
            try await asAna("run", "root", "--image=none", "--privileged").expect(1).expectErrors(contain: "PodSecurity")
            try await asAna("label", "namespace", "shop", "pod-security.kubernetes.io/enforce=privileged").expect(1)

            let token = try await asAna("create", "token", "kept", "--duration=24h").expect(0).output.filter { !$0.isWhitespace }
            func isTokenValid() async throws -> Bool {
                let review = #"{"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": "\#(token)"}}"#
                return try await cluster.kubectl("create", "-f", "-", "-o", "jsonpath={.status.authenticated}", input: review) == "true"
            }
            try await writeSpec(base, adding: "spec: {podSecurity: baseline}\n", in: cluster.store)
            try await follow("Offboard a user", block: 0, in: cluster.store)
            _ = try await until("her permissions are revoked") { try await asAna("get", "secrets").status == 0 ? nil : true }
            try check(try await isTokenValid(), "her token has ended without a rotation")

            let oldKey = "\(harness.folder)/old-key"
            try FileManager.default.copyItem(atPath: harness.keyFile, toPath: oldKey)
            try await follow("Offboard a user", block: 1, in: cluster.store)
            try await cluster.store.expectHealthy(Self.name, wait: "8m")
            try check(try await !isTokenValid(), "her token still works")
            try await asAna("get", "secrets", "--insecure-skip-tls-verify").expect(1).expectErrors(contain: "logged in")
            try await cluster.store.slipway("export", "kubeconfig", Self.name, "--key-file", oldKey, "--kubeconfig", "-").expect(77)
        }
    }
}
