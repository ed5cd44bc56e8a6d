import Foundation

/// A user without root who operates a cluster on the test hosts, with Slipway's default paths in a new home folder.
struct OrdinaryUser: Sendable {
    private static let id = "61234"

    /// Runs a command in another root file system: `enter ROOT HOME MIRROR COMMAND...`. The mounts end with the command.
    private static let enter = """
        root=$1
        for folder in /dev /proc "$2" "$3"; do
            mkdir -p "$root$folder"
            mount --rbind "$folder" "$root$folder"
        done
        shift 3
        exec chroot "$root" "$@"
        """

    /// Gives the user an account, which `ssh` needs: `account HOME COMMAND...`. The mount ends with the command.
    private static let account = """
        [ -e "$1/passwd" ] || { cat /etc/passwd && echo "ana:*:\(id):\(id)::$1:/bin/sh"; } | install -m 644 /dev/stdin "$1/passwd"
        mount --bind "$1/passwd" /etc/passwd
        shift
        exec "$@"
        """

    let mock: HostsMock
    /// Outside the harness's folder, which only root can enter.
    let home: String
    /// The root file system that the user's commands see. Nil for this machine's.
    let root: String?
    var hasAccount = false

    static func with(_ mock: HostsMock, root: String? = nil, _ body: (OrdinaryUser) async throws -> Void) async throws {
        let user = OrdinaryUser(mock: mock, home: "/var/tmp/slipway-user-\(UUID().uuidString)", root: root)
        try await mock.harness.run("install", ["-d", "-m", "700", "-o", id, "-g", id, user.home]).expect(0)
        defer { try? FileManager.default.removeItem(atPath: user.home) }
        try await body(user)
    }

    /// Copies a file into the home folder.
    func receive(_ path: String, as name: String) async throws {
        try await mock.harness.run("install", ["-m", "600", "-o", Self.id, "-g", Self.id, path, "\(home)/\(name)"]).expect(0)
    }

    /// Runs a command in the home folder, on the operator's network.
    @discardableResult
    func run(_ command: String..., meanwhile: (RunningProgram) async throws -> Void = { _ in }) async throws -> ProgramResult {
        let asUser: [String] = [
            "setpriv", "--reuid", Self.id, "--regid", Self.id, "--clear-groups",
            "env", "--ignore-environment", "--chdir", home, "HOME=\(home)", "PATH=/usr/bin:/bin",
        ]
        let inRoot: [String] = root.map { ["unshare", "--mount", "sh", "-euc", Self.enter, "enter", $0, home, Setup.mirror] } ?? []
        let withAccount = hasAccount ? ["unshare", "--mount", "sh", "-euc", Self.account, "account", home] : []
        var result = try await mock.run(at: .operatorNetwork, "env", inRoot + withAccount + asUser + command, meanwhile: meanwhile)
        result.command = command.joined(separator: " ")
        mock.harness.say("\(text(result.seconds))  \(result.status)  \(result.command)")
        return result
    }

    /// The hosts that `createRollAndDeleteCluster` needs.
    static let hosts: [HostsMock.Host] = [.cp1, .w1, .w3]

    func createRollAndDeleteCluster(with slipway: String) async throws {
        let cluster = HostsCluster(mock: mock)
        let found = try await HostsBaseline(mock)
        try cluster.writeSpec(controlPlane: [.cp1], workers: [.w1, .w3], count: 1, controlPlaneCount: 1)
        let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8)
            .replacing(mock.keyFile, with: "\(home)/identity").replacing(mock.harness.mirror, with: Setup.mirror)
        try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
        try await receive(cluster.specFile, as: "cluster.yaml")
        try await receive(mock.keyFile, as: "identity")

        try await run(slipway, "create", "cluster", cluster.name, "-f", "cluster.yaml", "--yes").expect(0)
        for path in [".cache/slipway", ".config/slipway/key", ".kube/config", "state"] {
            try check(FileManager.default.fileExists(atPath: "\(home)/\(path)"), "the home folder has no \(path)")
        }
        // By default a host is updated in place, which wouldn't show in its name.
        try await run(slipway, "set", "cluster", cluster.name, "spec.pools[nodes].update.strategy=replace").expect(0)
        let old = try await worker(of: cluster.name, slipway)
        try await run(slipway, "rolling-update", "cluster", cluster.name, "--machine", old, "--yes").expect(0)
        let new = try await worker(of: cluster.name, slipway)
        try check(new != old, "\(old) was not replaced")
        try await run(slipway, "validate", "cluster", cluster.name, "--wait", "5m").expect(0)
        try await run(slipway, "delete", "cluster", cluster.name, "--yes").expect(0)
        try await found.expectUnchanged(mock.hosts)
    }

    private struct Machines: Decodable { var items: [Store.Machine] }

    private func worker(of cluster: String, _ slipway: String) async throws -> String {
        let machines = try await run(slipway, "get", "machines", cluster, "-o", "json").expect(0).json(Machines.self).items
        return try unwrap(machines.first { $0.address != HostsMock.Host.cp1.address }, "the cluster has no worker").name
    }
}
