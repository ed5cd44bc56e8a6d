import Foundation
import Glibc
import TestTiers
import Testing

/// Runs a real PostgreSQL as a Helm release, on a host that Slipway reaches only through a jump host. Part of `make test-long`.
@Suite("HelmReleaseTests", .tier(.long), .serialized, .harness("helm"), .needsMachines)
struct HelmReleaseTests {
    @Test("a database keeps its data and accepts its password through every change of its release")
    func databaseSurvivesEveryChange() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1]) { mock in
                let database = try await Database(mock)
                try await database.update("manifests: [\(Database.entry())]")
                let password = try await database.password()
                try await database.query("CREATE TABLE notes (text text); INSERT INTO notes VALUES ('First')", password: password)
                func expectKept(version: String, after change: String) async throws {
                    let found = try await database.query("SELECT text, current_setting('application_name') FROM notes", password: password)
                    try check(found == "First|\(version)", "after \(change), the database has: \(found)")
                    try check(try await database.password() == password, "the Secret has changed after \(change)")
                }

                try await database.update("helmReleases: [\(Database.entry())]")
                try await expectKept(version: "one", after: "the move from manifests")
                try await database.update("helmReleases: [\(Database.entry("version: two"))]")
                try await expectKept(version: "two", after: "an upgrade")
                let migrations = try await database.query("SELECT version FROM migrations", password: password)
                try check(migrations == "two", "the migrations that ran are: \(migrations)")
                try await database.update("helmReleases: [\(Database.entry())]")
                try await expectKept(version: "one", after: "a revert")

                try await database.update("helmReleases: [\(Database.entry("broken: true", fields: "timeout: 15s"))]", code: 1)
                try await database.killUpdate("helmReleases: [\(Database.entry("broken: true"))]")
                try await database.update("helmReleases: [\(Database.entry())]")
                try await expectKept(version: "one", after: "a failure, a kill and a revert")

                try await database.update("helmReleases: [\(Database.entry(fields: "managed: false"))]")
                try await database.update("")
                try await database.helm("upgrade", "db", database.chart, "--set", "version=three", "--wait")
                try await database.update("helmReleases: [\(Database.entry("version: three"))]")
                try await expectKept(version: "three", after: "an adoption")

                try await database.update("", code: 77)
                try await expectKept(version: "three", after: "a refused removal")
                try await database.update("allowDataLoss: [PersistentVolumeClaim db/db]")
                let left = try await database.cluster.kubectl("-n", "db", "get", "deployments,persistentvolumeclaims,secrets", "-o", "name")
                try check(left.isEmpty, "the removal has left: \(left)")
                try await database.cluster.slipway("delete", "cluster", database.cluster.name, "--yes").expect(0)
            }
        }
    }
}

private struct Database {
    let cluster: HostsCluster
    private let base: String
    private var harness: Harness { cluster.harness }
    var chart: String { "\(harness.folder)/db" }

    /// Creates the cluster, and gives its host the database's image.
    init(_ mock: HostsMock) async throws {
        cluster = HostsCluster(mock: mock)
        try cluster.writeSpec(controlPlane: [.cp1], workers: [], controlPlaneCount: 1)
        base = try String(contentsOfFile: cluster.specFile, encoding: .utf8).replacing(/pools:\n.*\n/, with: "pools: []\n")
            .replacing("controlPlane: {", with: "controlPlane: {taints: [], ").replacing("addons: []", with: "addons: [{name: storage}]")
            .replacing(mock.harness.mirror, with: try await PodImage.mirrorWithAddons(mock.harness))
        try FileManager.default.copyItem(atPath: "\(Manual.root.path)/Tests/Mocks/database-chart", toPath: chart)
        try write("")
        try await cluster.slipway("create", "cluster", "-f", cluster.specFile, "--yes").expect(0)
        let files = TutorialFiles(harness: harness)
        try files.copyExamples()
        try await files.packImages(into: "\(mock.folder)/disks/cp1/containerd/images.tar")
        try await mock.on(.cp1, "cd /var/lib/containerd; ctr -n k8s.io images import images.tar >/dev/null; rm images.tar")
    }

    static func entry(_ values: String = "", fields: String = "") -> String {
        "{name: db, namespace: db, chart: db, values: {\(values)}, \(fields)}"
    }

    private func write(_ field: String) throws { try Data("\(base)  \(field)\n".utf8).write(to: URL(filePath: cluster.specFile)) }

    func update(_ field: String, code: Int32 = 0) async throws {
        try write(field)
        try await cluster.update().expect(code)
    }

    func killUpdate(_ field: String) async throws {
        try write(field)
        let killed = try await cluster.slipway("update", "cluster", "-f", cluster.specFile, "--yes") { slipway in
            _ = try await until("Helm has begun") { () async throws -> Bool? in
                try check(slipway.isRunning, "update has exited:\n\(slipway.errors)")
                return try await cluster.kubectl("-n", "db", "get", "secrets", "-l", "status=pending-upgrade", "-o", "name").isEmpty
                    ? nil : true
            }
            slipway.send(SIGKILL)
        }
        try check(killed.wasKilled, "update wasn't killed:\(killed.outputTail)")
    }

    func helm(_ arguments: String...) async throws {
        try await cluster.mock.run(at: .router, "helm", ["--kube-context", cluster.name, "--namespace", "db"] + arguments).expect(0)
    }

    func password() async throws -> String {
        try await cluster.kubectl("-n", "db", "get", "secret/db", "-o", "go-template={{.data.password | base64decode}}")
    }

    /// Logs in over the network, where the database asks for the password.
    @discardableResult
    func query(_ text: String, password: String) async throws -> String {
        let script = #"read -r PGPASSWORD; export PGPASSWORD; /usr/lib/postgresql/15/bin/psql -h 127.0.0.1 -U notes -At -c "$0""#
        return try await cluster.kubectl("-n", "db", "exec", "-i", "deployment/db", "--", "sh", "-c", script, text, input: "\(password)\n")
    }
}
