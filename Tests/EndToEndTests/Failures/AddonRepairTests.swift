import Bootstrap
import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Edits the add-on `dns` of a real cluster, crowds its pods, and takes a node away from it.
@Suite("AddonRepairTests", .tier(.long), .serialized, .harness("addon-repair"), .needsMachines)
struct AddonRepairTests {
    private static let name = "addons"

    private struct Report: Decodable {
        struct Warning: Decodable {
            var name: String
            var cause: String
            var remedy: String
        }
        var warnings: [Warning]?
    }

    private func cluster(_ harness: Harness) async throws -> Store {
        let store = harness.store(Self.name)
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
        try check(try await dnsNodes(store).count == 2, "a new cluster's DNS pods share a node")
        return store
    }

    private func warnings(_ kind: String, _ store: Store) async throws -> [Report.Warning] {
        (try await store.slipway("validate", "cluster", Self.name, "-o", "json").json(Report.self).warnings ?? []).filter {
            $0.name == kind
        }
    }

    /// Runs the command that a warning prints, and checks that it has nothing to do the second time.
    private func follow(_ warning: Report.Warning, _ store: Store) async throws {
        let words = warning.remedy.split(separator: " ").map(String.init).drop { $0 != "slipway" }.dropFirst()
        try await store.run(store.harness.binary, Array(words)).expect(0)
        try await store.run(store.harness.binary, words.filter { $0 != "--yes" } + ["--detailed-exit-code"]).expect(0)
    }

    /// Returns the nodes of the DNS pods that are ready and not terminating.
    private func dnsNodes(_ store: Store, of cluster: String = Self.name) async throws -> Set<String> {
        let columns = #"{.spec.nodeName} {.status.conditions[?(@.type=="Ready")].status}{.metadata.deletionTimestamp}"#
        let lines = try await store.kubectl(
            cluster, "-n", "kube-system", "get", "pods", "-l", "k8s-app=kube-dns", "-o",
            #"jsonpath={range .items[*]}\#(columns){"\n"}{end}"#)
        return Set(lines.split(separator: "\n").filter { $0.hasSuffix(" True") }.map { String($0.prefix { $0 != " " }) })
    }

    private func restartDNS(_ store: Store) async throws {
        try await store.kubectl(Self.name, "-n", "kube-system", "rollout", "restart", "deployment/coredns")
        try await store.kubectl(Self.name, "-n", "kube-system", "rollout", "status", "deployment/coredns", "--timeout", "3m")
    }

    @Test(arguments: [
        ("clusterrole/system:coredns", #"{"rules":[]}"#, ".rules"),
        ("service/kube-dns", #"{"spec":{"selector":{"k8s-app":"other"}}}"#, ".spec.selector.k8s-app"),
        ("deployment/coredns", #"{"spec":{"minReadySeconds":1}}"#, ".spec.minReadySeconds"),
    ])
    func editIsReportedAndReset(object: String, patch: String, field: String) async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            try await store.kubectl(Self.name, "-n", "kube-system", "patch", object, "--type", "merge", "-p", patch)
            let found = try await warnings("edited", store)
            try check(found.count == 1 && found[0].cause.contains(field), "the warnings are: \(found)")
            try await follow(found[0], store)
            try await store.expectHealthy(Self.name, wait: "2m")
            let left = try await warnings("edited", store)
            try check(left.isEmpty, "after the reset: \(left)")
        }
    }

    /// The objects come from the add-ons' own records, so a new one needs no new test.
    @Test(arguments: ["dns", "storage"]) func everyDeletedObjectIsNamedAndCreatedAgain(addon: String) async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            let record = try await store.kubectl(
                Self.name, "-n", "kube-system", "get", "configmap/slipway-addon-\(addon)", "-o", "jsonpath={.data.objects}")
            // Each line is `API_VERSION KIND NAMESPACE NAME`.
            let objects = record.split(separator: "\n").map { $0.split(separator: " ", omittingEmptySubsequences: false).map(String.init) }
            try check(!objects.isEmpty && objects.allSatisfy { $0.count == 4 }, "the record is: \(record)")
            for object in objects {
                let (kind, namespace, name) = (object[1], object[2], object[3])
                try await store.kubectl(Self.name, "-n", namespace.isEmpty ? "default" : namespace, "delete", kind, name)
                let title = "\(kind) \(namespace.isEmpty ? "" : "\(namespace)/")\(name)"
                let report = try await store.validate(Self.name)
                let problem = report.problems.first { $0.address == "addon/\(addon)" && $0.cause.contains(title) }
                let command = try unwrap(problem?.command, "validate has no command for \(title):\(report.text)")
                try await store.run(harness.binary, command).expect(0)
                try await store.expectHealthy(Self.name, wait: "3m")
            }
            harness.say("repaired \(objects.count) objects")
        }
    }

    @Test func everyDeletedImageIsNamedAndImportedAgain() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            let worker = try unwrap(try await store.machines(Self.name).first { $0.role == "worker" }, "there is no worker")
            let images = try await store.breakages(.addonImage, on: worker, of: Self.name)
            try check(images.contains { $0.item.name.contains("coredns") }, "the recorded images are: \(images.map(\.item))")
            try await store.expectRepair(of: [worker.name: images], in: Self.name)
        }
    }

    @Test func restartsAndAnnotationsAreNotEdits() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            try await restartDNS(store)
            try await store.kubectl(Self.name, "-n", "kube-system", "annotate", "service/kube-dns", "team=platform")
            let found = try await warnings("edited", store)
            try check(found.isEmpty, "the warnings are: \(found)")
        }
    }

    @Test func updateSpreadsPodsThatShareANode() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            let other = "\(Self.name)-nodes-a-2"
            try await store.kubectl(Self.name, "cordon", other)
            try await restartDNS(store)
            try await store.kubectl(Self.name, "uncordon", other)
            let warning = try await until("validate warns") { try await warnings("dns-spread", store).first }
            try await follow(warning, store)
            try check(try await dnsNodes(store).count == 2, "the pods still share a node")
            try check(try await warnings("dns-spread", store).isEmpty, "validate still warns")
        }
    }

    /// Kills a machine, and checks that DNS queries from another one stop failing within a minute.
    private func expectShortOutage(losing lost: String, seenFrom witness: String, of cluster: String, _ store: Store) async throws {
        let host = try await HostMachines(cluster, of: store)
        kill(try unwrap(host.leaders()[lost], "\(lost) has no process 1"), SIGKILL)
        let killed = Int(Date().timeIntervalSince1970)
        // Each query uses a new source port, so it may reach either DNS pod. The script prints the time of the last failed query. Local
        // machines share the host's clock.
        let script = #"""
            last=0
            while now=$(($(date +%s) - \#(killed))); [ "$now" -lt 90 ]; do
              bytes=$(printf '\121\035\001\000\000\001\000\000\000\000\000\000\012kubernetes\007default\003svc\007cluster\005local\000\000\001\000\001' |
                socat -t 0.5 - UDP4:10.96.0.10:53 2>/dev/null | wc -c)
              [ "$bytes" -gt 0 ] || { last=$now; sleep 0.2; }
            done
            echo "$last"
            """#
        let output = try await store.on(witness, of: cluster, script)
        let outage = try unwrap(Int(output.trimmingCharacters(in: .whitespacesAndNewlines)), "the script printed: \(output)")
        store.harness.say("the last DNS query failed \(outage) s after the loss of \(lost)")
        try check(outage > 0, "no query went to the lost DNS pod")
        try check(outage <= 60, "DNS queries failed for \(outage) s")
    }

    @Test func losingANodeInterruptsDNSForAtMostAMinute() async throws {
        try await withHarness { harness in
            let store = try await cluster(harness)
            try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
            let workers = try await store.machines(Self.name).filter { $0.role == "worker" }.map(\.name)
            try await expectShortOutage(losing: workers[0], seenFrom: workers[1], of: Self.name, store)

            try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
            try await store.expectHealthy(Self.name, wait: "2m")
            try check(try await dnsNodes(store).count == 2, "the pods share a node after the repair")
        }
    }

    /// The worst case: the next controller manager has to take over before it can notice the loss.
    @Test func losingTheActiveControllerManagerTooInterruptsDNSForAtMostAMinute() async throws {
        try await withHarness { harness in
            let name = "trio"
            let store = harness.store(name)
            try await store.slipway(
                "create", "cluster", name, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "3", "--node-count", "1",
                "--assets", try await PodImage.mirrorWithAddons(harness)
            ).expect(0)
            for setting in ["controlPlane.taints=[]", "pools.nodes.count=0", "addons=[{name: dns}]"] {
                try await store.slipway("set", "cluster", name, setting).expect(0)
            }
            try await store.slipway("update", "cluster", name, "--yes").expect(0)
            try await store.slipway("export", "kubeconfig", name).expect(0)
            try await store.expectHealthy(name, wait: "2m")
            let serving = try await dnsNodes(store, of: name)
            try check(serving.count == 2, "the DNS pods run on \(serving)")

            // Leave the lease to the nodes with a DNS pod.
            let witness = try unwrap(try await store.machines(name).first { !serving.contains($0.name) }, "all nodes serve DNS").name
            try await store.on(witness, of: name, "systemctl stop kube-controller-manager")
            let leader = try await until("a node with a DNS pod runs the active controller manager") { () async throws -> String? in
                let holder = try await store.kubectl(
                    name, "-n", "kube-system", "get", "lease/kube-controller-manager", "-o", "jsonpath={.spec.holderIdentity}")
                return serving.first { holder.hasPrefix("\($0)_") }
            }
            try await store.on(witness, of: name, "systemctl start kube-controller-manager")
            try await expectShortOutage(losing: leader, seenFrom: witness, of: name, store)

            let silent = try await store.kubectl(
                name, "get", "events", "--all-namespaces", "--field-selector", "reason=NodeNotReady,involvedObject.kind=Node", "-o",
                "jsonpath={.items[*].involvedObject.name}")
            try check(silent.split(separator: " ").allSatisfy { $0 == leader }, "these nodes were marked as not ready: \(silent)")
            try await store.slipway("delete", "cluster", name, "--yes").expect(0)
        }
    }
}
