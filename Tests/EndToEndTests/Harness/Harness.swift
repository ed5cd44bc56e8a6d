import Foundation
import Glibc
import HostFiles
import Synchronization
import TestSupport

/// The environment that the end-to-end tests of one run share: a folder with its own state stores, key, kubeconfig and machines, and an
/// initial snapshot of the host.
final class Harness: Sendable {
    /// The parent of every run's folder. Each run cleans up the folders of runs that crashed.
    static let base = "/var/lib/slipway-e2e"

    let folder: String
    let binary: String
    /// The mirror without the images of add-ons, so that a cluster gets only the add-ons that its test asks for.
    let mirror: String
    let artifacts: String
    /// Nil on a shared host, which `make test` compares once, around all suites.
    let before: HostSnapshot?
    /// A lock that marks the folder as in use for the lifetime of this process.
    private let lock: Int32
    /// Command lines of the host's processes while the first cluster was created.
    let arguments = ArgumentWatch()
    private let seenUIDs = Mutex<Set<String>>([])
    /// How often Slipway was killed while working on machines, by command.
    private let kills = Mutex<[String: Int]>([:])

    /// Why the remaining tests of the suite can't use its clusters; nil while they can.
    let breakage = Mutex<String?>(nil)
    /// Whether a test has failed. A test that passes leaves a shared cluster healthy, so only then must the next ones check it.
    let hasFailure = Atomic(false)
    /// The shared cluster's machines, by the folders of all machines at the time they were listed.
    let sharedMachines = Mutex<[Set<String>: [Store.Machine]]>([:])

    var localRoot: String { "\(folder)/local" }
    var kubeconfig: String { "\(folder)/kubeconfig" }
    var keyFile: String { "\(folder)/key" }
    /// The folder with the output of every program, which is searched for secrets.
    var outputs: String { "\(folder)/outputs" }

    /// - Parameter name: The suite's name, used for its artifacts folder.
    static func open(_ name: String) async throws -> Harness {
        if let missing = Setup.missing { throw Failure("the end-to-end tests cannot run: \(missing)") }
        let isShared = Setup.isSharedHost
        // Without this lock, another run could mistake the new folder for a crashed run's before it is locked.
        return try await FolderLock.with(base, make: true) {
            try await cleanUpDeadRuns()
            return try Harness(name, before: isShared ? nil : try await HostSnapshot.settled())
        }
    }

    private init(_ name: String, before: HostSnapshot?) throws {
        self.before = before
        folder = "\(Self.base)/run-\(getpid())"
        binary = Setup.environment["SLIPWAY_TEST_BINARY"] ?? ""
        mirror = "\(folder)/mirror"
        artifacts = (Setup.environment["SLIPWAY_TEST_ARTIFACTS"] ?? "/var/tmp/slipway-e2e-artifacts") + "/\(name)"
        try? FileManager.default.removeItem(atPath: artifacts)
        for path in [folder, "\(folder)/outputs", "\(folder)/home"] {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        }
        lock = try unwrap(Self.lock(folder), "\(folder) is in use")
        try Self.link(Setup.mirror, at: mirror, without: ["slipway", "linux", "amd64", "images"])
        try Data(Self.othersKubeconfig.utf8).write(to: URL(filePath: "\(folder)/kubeconfig"))
    }

    /// Fills a folder with links to everything in `source` except the given path.
    private static func link(_ source: String, at folder: String, without path: ArraySlice<String>) throws {
        let files = FileManager.default
        try files.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for name in try files.contentsOfDirectory(atPath: source) {
            if name != path.first {
                try files.createSymbolicLink(atPath: "\(folder)/\(name)", withDestinationPath: "\(source)/\(name)")
            } else if path.count > 1 {
                try link("\(source)/\(name)", at: "\(folder)/\(name)", without: path.dropFirst())
            }
        }
    }

    /// Returns the state store with this name in the run's folder.
    func store(_ name: String) -> Store { Store(harness: self, name: name) }

    var busybox: String { "\(mirror)/slipway/linux/amd64/busybox" }

    /// The environment of the run's programs. It includes none of the developer's own configuration.
    var environment: [String: String] {
        var environment = [
            "PATH": Setup.environment["PATH"] ?? "/usr/bin:/bin", "HOME": "\(folder)/home", "LC_ALL": "C", "NO_COLOR": "1",
            // Wide enough that no message is wrapped.
            "COLUMNS": "1000",
            "KUBECONFIG": kubeconfig, "SLIPWAY_LOCAL_ROOT": localRoot, "SLIPWAY_KEY_FILE": keyFile,
            // Nothing in a test cluster may reach beyond this host.
            "SLIPWAY_LOCAL_EGRESS": "false",
        ]
        environment["SLIPWAY_CACHE"] = Setup.environment["SLIPWAY_CACHE"]
        return environment
    }

    /// Runs a program from PATH.
    func run(
        _ program: String, _ arguments: [String], input: [UInt8] = [], environment added: [String: String] = [:],
        limit: Duration = defaultTimeout, meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        let path = program.hasPrefix("/") ? program : try unwrap(Setup.find(program), "there is no \(program) on PATH")
        return try await Program.run(
            path, arguments, environment: environment.merging(added) { $1 }, input: input, outputsIn: outputs, limit: limit,
            meanwhile: meanwhile)
    }

    func say(_ sentence: String) {
        // `print` would buffer until exit when the output is a file.
        FileHandle.standardOutput.write(Data("    \(sentence)\n".utf8))
    }

    // MARK: Kills

    func countKill(of verb: String) { kills.withLock { $0[verb, default: 0] += 1 } }

    /// Prints the kill counts, which `make test` adds up.
    private func sayKills() {
        let kills = kills.withLock { $0 }.sorted { $0.key < $1.key }
        guard !kills.isEmpty else { return }
        let each = kills.map { "\($0.value) of \($0.key)" }.joined(separator: ", ")
        say("real machines: \(kills.reduce(0) { $0 + $1.value }) runs ended by SIGKILL: \(each)")
    }

    // MARK: Clusters on the host

    /// The UIDs of all clusters that this run has, or had, on the host.
    var uids: Set<String> {
        // The folder of volumes is beside the clusters' folders. As a UID, its name would match the files of other runs.
        let now = ((try? FileManager.default.contentsOfDirectory(atPath: localRoot)) ?? []).filter { $0 != "volumes" }
        return seenUIDs.withLock { seen in
            seen.formUnion(now)
            return seen
        }
    }

    // MARK: Cleanup

    /// Deletes the remaining clusters, newest first, and the run's folder.
    func close() async throws {
        sayKills()
        keepRunLogs()
        try await Self.deleteClusters(of: folder, binary: binary)
        try await FolderLock.with(Self.base) {
            try FileManager.default.removeItem(atPath: folder)
            Glibc.close(lock)
            rmdir(Self.base)
        }
    }

    /// Saves Slipway's run logs as artifacts. They contain no secrets, and show which steps became slower.
    private func keepRunLogs() {
        let files = FileManager.default
        try? files.createDirectory(atPath: "\(artifacts)/runs", withIntermediateDirectories: true)
        for path in (try? files.subpathsOfDirectory(atPath: folder)) ?? [] where path.hasPrefix("state") && path.contains("/runs/") {
            let name = path.split(separator: "/").suffix(1).joined()
            try? files.copyItem(atPath: "\(folder)/\(path)", toPath: "\(artifacts)/runs/\(name)")
        }
    }

    private static func cleanUpDeadRuns() async throws {
        for name in try FileManager.default.contentsOfDirectory(atPath: base) {
            let folder = "\(base)/\(name)"
            guard let lock = lock(folder) else { continue }
            print("    cleaning up after a run that died: \(folder)")
            try await deleteClusters(of: folder, binary: Setup.environment["SLIPWAY_TEST_BINARY"] ?? "")
            Traffic.remove(Traffic.space(of: name))
            try await RunProcesses(folder: folder).end()
            try FileManager.default.removeItem(atPath: folder)
            Glibc.close(lock)
        }
    }

    /// Locks a run's folder. Returns nil if that run is still alive.
    private static func lock(_ folder: String) -> Int32? {
        let file = Glibc.open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
            Glibc.close(file)
            return nil
        }
        return file
    }

    /// Deletes every cluster in the run's local cloud records, each through the store that created it.
    private static func deleteClusters(of folder: String, binary: String) async throws {
        struct Network: Decodable {
            struct Identity: Decodable { var name: String }
            var identity: Identity
            var tags: [String: String]
        }
        let root = "\(folder)/local"
        var left: [(name: String, uid: String, store: String, made: Date)] = []
        for uid in (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? [] {
            let path = "\(root)/\(uid)/network.json"
            guard let network = try? JSONDecoder().decode(Network.self, from: Data(contentsOf: URL(filePath: path))) else { continue }
            let made = (try? FileManager.default.attributesOfItem(atPath: "\(root)/\(uid)")[.creationDate] as? Date) ?? .distantPast
            left.append((network.identity.name, uid, network.tags["slipway.dev/store"] ?? "", made))
        }
        for cluster in left.sorted(by: { $0.made > $1.made }) {
            // A command that was stopped with its run may hold the lock a little longer.
            let options = ["--uid", cluster.uid, "--yes", "--state", cluster.store, "--lock-timeout", "3m"]
            let deleted = try await Program.run(
                binary, ["delete", "cluster", cluster.name] + options,
                environment: [
                    "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "\(folder)/home", "KUBECONFIG": "\(folder)/kubeconfig",
                    "SLIPWAY_LOCAL_ROOT": root, "SLIPWAY_KEY_FILE": "\(folder)/key",
                ], outputsIn: "\(folder)/outputs", limit: defaultTimeout)
            print("    deleted leftover cluster \(cluster.name): \(deleted.status)")
            try deleted.expect(0)
        }
    }

    /// Existing kubeconfig entries, which Slipway must preserve.
    static let othersKubeconfig = """
        apiVersion: v1
        kind: Config
        clusters:
        - name: elsewhere
          cluster: {server: "https://192.0.2.1:6443"}
        contexts:
        - name: elsewhere
          context: {cluster: elsewhere, user: somebody}
        current-context: elsewhere
        users:
        - name: somebody
          user: {token: not-a-secret}

        """
}
