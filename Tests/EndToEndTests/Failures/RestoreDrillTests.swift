import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// `slipway validate backup` with the real etcd and API server. Part of `make test-long`.
@Suite("RestoreDrillTests", .tier(.long), .serialized, .harness("restore-drill"), .needsMachines)
struct RestoreDrillTests {
    @Test("a drill compares, survives a kill, rejects bad backups, and needs neither the cluster nor root")
    func drill() async throws {
        try await withHarness { harness in
            let drill = try Drill(harness)
            defer { try? FileManager.default.removeItem(atPath: drill.home) }
            try await drill.createAndBackUp()
            try await drill.expectComparison()
            try await drill.expectNothingAfterKills()
            try await drill.expectDamagedSnapshotToFail()
            try await drill.store.slipway("delete", "cluster", Drill.name, "--yes").expect(0)
            try await drill.expectDeletedClusterWithoutRoot()
            try await drill.expectMissingKeyAndTruncatedBackupToFail()
        }
    }
}

private struct Drill: Sendable {
    static let name = "drill"
    private static let user = "61234"

    private struct Report: Decodable {
        struct Difference: Decodable {
            var namespace: String?
            var kind: String
            var lost: [String]
            var broughtBack: [String]
            var reverted: [String]
        }
        var secrets: Int
        var notCompared: String?
        var differences: [Difference]
        var skippedKinds: [String: String]

        subscript(kind: String) -> Difference? { differences.first { $0.namespace == "default" && $0.kind == kind } }
    }

    let store: Store
    /// A folder outside the harness's, which only root can enter.
    let home = "/var/tmp/slipway-drill-test-\(UUID().uuidString)"
    private var temporary: String { "\(home)/tmp" }
    private var harness: Harness { store.harness }

    init(_ harness: Harness) throws {
        var store = harness.store("state")
        store.variables["TMPDIR"] = "\(home)/tmp"
        self.store = store
        try FileManager.default.createDirectory(atPath: temporary, withIntermediateDirectories: true)
    }

    /// A custom kind whose preferred version needs a conversion webhook. The webhook's Service doesn't exist.
    private static let definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.drill.test}
        spec:
          group: drill.test
          scope: Namespaced
          names: {plural: widgets, kind: Widget}
          versions:
          - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
          - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
        """
    private static let conversion = """
        {"spec":{"conversion":{"strategy":"Webhook","webhook":{"conversionReviewVersions":["v1"],\
        "clientConfig":{"service":{"namespace":"default","name":"absent"}}}}}}
        """

    func createAndBackUp() async throws {
        let name = Self.name
        try await store.create(name).expect(0)
        try await store.slipway("export", "kubeconfig", name).expect(0)
        try await store.kubectl(name, "create", "secret", "generic", "deleted", "--from-literal=a=b")
        try await store.kubectl(name, "create", "configmap", "edited")
        try await store.kubectl(name, "create", "-f", "-", input: Self.definition)
        try await store.kubectl(name, "wait", "crd/widgets.drill.test", "--for=condition=Established")
        let widget = #"{"apiVersion":"drill.test/v1","kind":"Widget","metadata":{"name":"w"}}"#
        try await store.kubectl(name, "create", "--raw", "/apis/drill.test/v1/namespaces/default/widgets", "-f", "-", input: widget)
        try await store.kubectl(name, "patch", "crd", "widgets.drill.test", "--type=merge", "-p", Self.conversion)
        try await store.slipway("backup", "cluster", name).expect(0)
        try await store.kubectl(name, "delete", "secret", "deleted")
        try await store.kubectl(name, "label", "configmap", "edited", "a=b")
        try await store.kubectl(name, "create", "configmap", "later")
    }

    func expectComparison() async throws {
        let report = try await store.slipway("validate", "backup", Self.name, "-o", "json").expect(0).json(Report.self)
        try check(report.notCompared == nil && report.skippedKinds.isEmpty && report.secrets >= 1, "the report is \(report)")
        try check(report["ConfigMap"]?.lost == ["later"] && report["ConfigMap"]?.reverted == ["edited"], "the report is \(report)")
        try check(report["Secret"]?.broughtBack == ["deleted"] && report["Widget.drill.test"] == nil, "the report is \(report)")
        try check(processes.isEmpty && files.isEmpty, "the drill left \(processes) and \(files)")
    }

    /// The processes that work in a drill's folder, with their names.
    private var processes: [pid_t: String] {
        let all = ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { pid_t($0) }
        return all.reduce(into: [:]) { found, pid in
            guard (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/cwd"))?.hasPrefix(temporary) == true,
                let name = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/exe")
            else { return }
            found[pid] = URL(filePath: name).lastPathComponent
        }
    }

    private var files: [String] { (try? FileManager.default.subpathsOfDirectory(atPath: temporary)) ?? [] }

    func expectNothingAfterKills() async throws {
        for (signal, killsAll, status) in [(SIGINT, false, 75), (SIGKILL, false, 128 + SIGKILL), (SIGKILL, true, 128 + SIGKILL)] {
            let result = try await store.slipway("validate", "backup", Self.name) { program in
                let running = try await until(within: .seconds(120), every: .milliseconds(20), "the drill's API server runs") {
                    let found = processes
                    return found.values.contains("kube-apiserver") && found.values.contains("etcd") ? found : nil
                }
                // Stopped, the script can't clean up when Slipway dies.
                if killsAll { for pid in running.keys { kill(pid, SIGSTOP) } }
                program.send(signal)
                if killsAll { for pid in running.keys { kill(pid, SIGKILL) } }
            }
            try result.expect(status)
            // Only the empty mount point stays if the script is killed too.
            _ = try await until(within: .seconds(30), "the drill has left nothing") {
                processes.isEmpty && files.count <= (killsAll ? 1 : 0) ? true : nil
            }
        }
        for name in files { try FileManager.default.removeItem(atPath: "\(temporary)/\(name)") }
    }

    /// A snapshot on a machine has no checksum of Slipway's, so only unpacking it reveals the damage.
    func expectDamagedSnapshotToFail() async throws {
        let id = "20200101T000000Z-1"
        let copy = "cd /var/lib/slipway/etcd-backups && head -c 20000 \"$(ls | tail -n 1)\" >\(id).db.gz"
        try await store.on(store.machines(Self.name).control.name, of: Self.name, copy)
        try await store.slipway("validate", "backup", Self.name, id).expect(2).expectErrors(contain: "snapshot is truncated or damaged")
        try check(processes.isEmpty && files.isEmpty, "the drill left \(processes) and \(files)")
    }

    func expectDeletedClusterWithoutRoot() async throws {
        try await harness.run("cp", ["-rL", store.path, harness.keyFile, home]).expect(0)
        try await harness.run("install", ["-m", "700", harness.binary, "\(home)/slipway"]).expect(0)
        try await harness.run("chown", ["-R", "\(Self.user):\(Self.user)", home]).expect(0)
        // The mirror in the backup's spec is in the harness's folder.
        let report = try await asUser("--key-file", "key", "--assets", Setup.mirror, "-o", "json").expect(0).json(Report.self)
        try check(report.notCompared != nil && report["Secret"]?.broughtBack.contains("deleted") == true, "the report is \(report)")
        try check(report["Widget.drill.test"]?.broughtBack == ["w"], "the report is \(report)")
        try check(processes.isEmpty && files.isEmpty, "the drill left \(processes) and \(files)")
    }

    func expectMissingKeyAndTruncatedBackupToFail() async throws {
        try await asUser().expect(2).expectErrors(contain: "that encrypted the secrets is not here")
        let paths = try FileManager.default.subpathsOfDirectory(atPath: "\(home)/state")
        let part = try unwrap(paths.first { $0.hasSuffix("/0000.part") }, "the store has no backup")
        try check(truncate("\(home)/state/\(part)", 1000) == 0, "\(part) could not be truncated")
        try await asUser("--key-file", "key").expect(2).expectErrors(contain: "truncated or damaged")
    }

    private func asUser(_ options: String...) async throws -> ProgramResult {
        let command: [String] = [
            "--reuid", Self.user, "--regid", Self.user, "--clear-groups", "env", "--ignore-environment", "--chdir", home, "HOME=\(home)",
            "PATH=/usr/bin:/bin", "TMPDIR=\(temporary)", "COLUMNS=1000", "./slipway", "validate", "backup", Self.name,
        ]
        let result = try await harness.run("setpriv", command + options)
        harness.say("\(text(result.seconds))  \(result.status)  slipway validate backup \(Self.name), without root")
        return result
    }
}
