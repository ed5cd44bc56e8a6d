import ClusterModel
import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Installs charts with the real helm, on a cluster of one machine. Part of `make test-long`.
@Suite("ChartTests", .tier(.long), .serialized, .harness("charts"), .needsMachines)
struct ChartTests {
    @Test func chartIsInstalledIntoItsNamespace() async throws {
        try await withHarness { harness in
            let cluster = try await ChartCluster(harness)
            let spec = try await cluster.update([ChartCluster.shop("greeting: inline, replicas: 1")])
            let values = try await cluster.read("serviceaccount/shop", "{.metadata.annotations.values}")
            try check(values == "inline file chart", "the values came from: \(values)")
            let ready = try await cluster.read("deployment/shop", "{.status.readyReplicas}")
            try check(ready == "1", "the ready pods are: \(ready)")
            try await cluster.expectNoChanges(spec)
        }
    }

    @Test func savedPlanChangesValuesWithoutHelmAndRevealsNoSecret() async throws {
        try await withHarness { harness in
            let cluster = try await ChartCluster(harness)
            let (store, name) = (cluster.store, ChartCluster.name)
            let before = try await cluster.generatedData()
            let spec = try cluster.writeSpec([ChartCluster.shop("greeting: changed")])
            let (plan, report) = ("\(harness.folder)/charts.plan", "\(harness.folder)/report.tar.gz")
            let planned = try await store.slipway("plan", "cluster", "-f", spec, "--out", plan).expect(0)
            let shown = planned.output + planned.errors
            try check(
                shown.contains("ServiceAccount shop/shop: .metadata.annotations.values"), "the plan doesn't name the change:\n\(shown)")
            let applied = try await cluster.storeWithoutHelm.slipway("apply", plan, "--yes").expect(0)
            let values = try await cluster.read("serviceaccount/shop", "{.metadata.annotations.values}")
            try check(values == "changed file chart", "the values are: \(values)")
            try check(try await cluster.generatedData() == before, "a change of values changed the generated data")

            try await store.slipway("report", name, "--out", report).expect(0)
            let stored = try await store.slipway("get", "spec", name).expect(0)
            let unpacked = try await harness.run("tar", ["-xzOf", report]).expect(0)
            var texts: [String: Data] = [:]
            for run in [planned, applied, stored, unpacked] { texts[run.command] = Data((run.output + run.errors).utf8) }
            texts[plan] = try Data(contentsOf: URL(filePath: plan))
            // The store includes the run logs. Folders have no contents to read.
            for path in try FileManager.default.subpathsOfDirectory(atPath: store.path) {
                texts[path] = try? Data(contentsOf: URL(filePath: "\(store.path)/\(path)"))
            }
            try await cluster.expectNoSecret(in: texts)
        }
    }

    @Test func killedRunResumesWithTheSameSecrets() async throws {
        try await withHarness { harness in
            let cluster = try await ChartCluster(harness)
            let (store, name) = (cluster.store, ChartCluster.name)
            // The run can't finish until the node gets this label, so the kill is never late.
            let held = ChartCluster.shop("replicas: 1, nodeSelector: {example.com/open: shop}", name: "held")
            let spec = try cluster.writeSpec([ChartCluster.shop(), held])
            let killed = try await store.slipway("update", "cluster", "-f", spec, "--yes") { program in
                _ = try await until("the chart's objects exist") { () async throws -> String? in
                    try check(program.isRunning, "update has exited:\n\(program.errors)")
                    return try? await cluster.generatedData(of: "held")
                }
                program.send(SIGKILL)
            }
            try check(killed.wasKilled, "update wasn't killed:\(killed.outputTail)")
            harness.countKill(of: "update")
            let before = try await cluster.generatedData(of: "held")

            // From here on, only the store has the generated data, as if the run had been killed before it applied anything.
            try await store.kubectl(name, "-n", "held", "delete", "secret/shop", "deployment/shop")
            try await store.kubectl(name, "delete", "validatingwebhookconfiguration/held")
            try await store.kubectl(name, "label", "nodes", "--all", "example.com/open=shop")
            try await store.slipway("update", "cluster", "-f", spec, "--yes").expect(0)
            try check(try await cluster.generatedData(of: "held") == before, "the resumed run generated other data")

            try await cluster.update([ChartCluster.shop()])
            let left = try await store.kubectl(name, "-n", "held", "get", "deployments", "-o", "name")
            try check(left.isEmpty, "the removed chart left: \(left)")
        }
    }

    @Test func largeChartSurvivesBackupAndRestore() async throws {
        try await withHarness { harness in
            let cluster = try await ChartCluster(harness)
            let (store, name) = (cluster.storeWithoutHelm, ChartCluster.name)
            try await cluster.servingLargeChart { url in
                let spec = try await cluster.update([ChartCluster.shop(), "{name: large, namespace: large, chart: \"\(url)\"}"])
                try await cluster.expectNoChanges(spec)
            }
            let before = try await cluster.generatedData()
            try await store.slipway("backup", "cluster", name).expect(0)
            try await store.slipway("delete", "cluster", name, "--yes").expect(0)
            try await store.slipway("restore", "cluster", name, "--yes").expect(0)
            try await store.slipway("export", "kubeconfig", name).expect(0)

            // The snapshot restores the objects. Only Slipway's own copy can bring them back a second time.
            try await store.kubectl(name, "-n", "large", "delete", "configmap/part-0")
            try await store.kubectl(name, "-n", "shop", "delete", "secret/shop")
            try await store.slipway("update", "cluster", name, "--yes").expect(0)
            let text = try await cluster.read("configmaps", "{.items[*].data.text}", in: "large")
            let size = text.utf8.count { $0 == UInt8(ascii: "x") }
            try check(size == ChartFiles.parts * ChartFiles.partSize, "the ConfigMaps hold \(size) bytes")
            try check(try await cluster.generatedData() == before, "the restored cluster has other generated data")
        }
    }

    /// This test comes last, because the others use the old release.
    @Test func generatedDataSurvivesAnUpgrade() async throws {
        try await withHarness { harness in
            let cluster = try await ChartCluster(harness)
            try await cluster.update([ChartCluster.shop()])
            let before = try await cluster.generatedData()
            let releases = try await UpgradePath(harness)
            let spec = try cluster.writeSpec([ChartCluster.shop()], upgrade: releases)
            try await cluster.store.slipway("reconcile", "cluster", "-f", spec, "--yes").expect(0)
            let rendered = try await cluster.read("serviceaccount/shop", "{.metadata.annotations.kubernetes}")
            try check(rendered == "v\(releases.new)", "the chart was rendered for \(rendered)")
            try check(try await cluster.generatedData() == before, "the upgrade changed the generated data")
            try await cluster.expectNoChanges(spec)
        }
    }
}

private struct ChartCluster {
    static let name = "charts"

    let store: Store
    private let files: ChartFiles

    private var harness: Harness { store.harness }

    /// Creates the cluster with the chart `shop`, unless an earlier test has.
    init(_ harness: Harness) async throws {
        store = harness.store("state")
        files = ChartFiles(folder: "\(harness.folder)/spec")
        guard !FileManager.default.fileExists(atPath: "\(store.folder(of: Self.name))/state.json") else { return }
        try files.write()
        try await harness.run("install", ["-D", "/bin/false", "\(harness.folder)/broken/helm"]).expect(0)
        try await store.slipway("create", "cluster", "-f", try writeSpec([Self.shop()]), "--yes").expect(0)
    }

    /// The same store, for commands that must not run helm.
    var storeWithoutHelm: Store {
        var copy = store
        copy.variables["PATH"] = "\(harness.folder)/broken:\(Setup.environment["PATH"] ?? "")"
        return copy
    }

    // MARK: Specs

    static func shop(_ values: String = "greeting: inline", name: String = "shop") -> String {
        "{name: \(name), namespace: \(name), chart: shop, valuesFiles: [values.yaml], values: {\(values)}}"
    }

    /// - Returns: The spec's path.
    func writeSpec(_ manifests: [String], upgrade: UpgradePath? = nil) throws -> String {
        let first = "\(try unwrap(Setup.previousRelease ?? Setup.release, "the mirror has no stable.txt"))"
        try files.write(
            """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              kubernetesVersion: \(upgrade?.new ?? first)
              cloud: {provider: local}
              controlPlane: {zones: [local-a], count: 1, taints: []}
              pools: []
              addons: []
              assets: {source: "\(upgrade?.mirror ?? harness.mirror)"}
              manifests: [\(manifests.joined(separator: ", "))]

            """, to: "cluster.yaml")
        return "\(files.folder)/cluster.yaml"
    }

    /// - Returns: The spec's path.
    @discardableResult
    func update(_ manifests: [String]) async throws -> String {
        let spec = try writeSpec(manifests)
        try await store.slipway("update", "cluster", "-f", spec, "--yes").expect(0)
        return spec
    }

    /// Serves the large chart's archive on loopback while `body` runs, and passes it the URL with the digest.
    func servingLargeChart(_ body: (_ url: String) async throws -> Void) async throws {
        let (served, archive) = ("\(harness.folder)/served", "large-1.0.0.tgz")
        try await harness.run("helm", ["package", "\(files.folder)/large", "--destination", served]).expect(0)
        let digest = try await harness.run("sha256sum", ["\(served)/\(archive)"]).expect(0).output.prefix(64)
        _ = try await harness.run("python3", ["-u", "-m", "http.server", "0", "--bind", "127.0.0.1", "--directory", served]) { server in
            let port = try await until("the server listens") { () async throws -> String? in
                server.output.firstMatch(of: /port ([0-9]+)\s/).map { String($0.1) }
            }
            try await body("http://127.0.0.1:\(port)/\(archive)#sha256=\(digest)")
            server.send(SIGKILL)
        }
    }

    // MARK: Checks

    func read(_ object: String, _ fields: String, in namespace: String = "shop") async throws -> String {
        try await store.kubectl(Self.name, "-n", namespace, "get", object, "-o", "jsonpath=\(fields)")
    }

    /// Returns what the chart `shop` generated for an entry, and the fields that depend on it.
    func generatedData(of entry: String = "shop") async throws -> String {
        let webhook = try await read("validatingwebhookconfiguration/\(entry)", "{.webhooks[0].clientConfig.caBundle}", in: entry)
        let secret = try await read("secret/shop", "{.data.password} {.data.certificate} {.data.key}", in: entry)
        let checksum = try await read("deployment/shop", "{.spec.template.metadata.annotations.checksum/secret}", in: entry)
        let data = "\(webhook) \(secret) \(checksum)"
        try check(data.split(separator: " ").count == 5, "some of the generated data is missing")
        return data
    }

    func expectNoChanges(_ spec: String) async throws {
        let preview = try await store.slipway("update", "cluster", "-f", spec, "--detailed-exit-code").expect(0)
        try check((preview.output + preview.errors).contains("no changes"), "there is more to do:\(preview.outputTail)")
    }

    /// - Parameter texts: The contents of files and outputs, by their names.
    func expectNoSecret(in texts: [String: Data]) async throws {
        for key in ["password", "token", "key"] {
            let encoded = try await read("secret/shop", "{.data.\(key)}")
            let secret = try unwrap(Data(base64Encoded: encoded), "the Secret's \(key) isn't base64")
            let forms = SecretEncodings.inLines(String(decoding: secret, as: UTF8.self))
            try check(!forms.isEmpty, "the Secret's \(key) is too short to search for")
            let places = texts.filter { text in forms.contains { text.value.range(of: $0) != nil } }.keys.sorted()
            try check(places.isEmpty, "the Secret's \(key) is in \(places)")
        }
    }
}
