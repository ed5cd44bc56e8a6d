import Foundation
import Glibc
import HostFiles

/// A cluster's machines as the host's kernel sees them, inspected without going through Slipway.
struct HostMachines: Sendable {
    let uid: String

    init(uid: String) { self.uid = uid }

    /// Finds the named cluster in the store.
    init(_ cluster: String, of store: Store) async throws {
        struct Cluster: Decodable { var uid: String }
        uid = try await store.slipway("get", "cluster", cluster, "-o", "json").expect(0).json(Cluster.self).uid
    }

    func folder(in harness: Harness) -> String { "\(harness.localRoot)/\(uid)" }

    // MARK: Processes

    struct Member: Sendable {
        var pid: pid_t
        var machine: String
        var command: String
        var session: Int32
        var terminal: Int32
        /// The process ID in its own PID namespace.
        var ownPID: Int32

        /// The targets of the process's file descriptors.
        var descriptors: [String] {
            let folder = "/proc/\(pid)/fd"
            return ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).compactMap {
                try? FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/\($0)")
            }
        }
    }

    /// Returns every process in the machines' cgroups.
    func members() -> [Member] {
        Self.names(in: "/proc").compactMap { name in
            guard let pid = pid_t(name), let machine = Self.machine(Self.text("/proc/\(pid)/cgroup"), uid: uid) else { return nil }
            let stat = Self.text("/proc/\(pid)/stat")
            guard let end = stat.lastIndex(of: ")") else { return nil }
            let fields = stat[stat.index(after: end)...].split(separator: " ")
            guard fields.count > 5, fields[0] != "Z", let session = Int32(fields[3]), let terminal = Int32(fields[4]) else { return nil }
            let own = Self.text("/proc/\(pid)/status").split(separator: "\n").first { $0.hasPrefix("NSpid:") }
            return Member(
                pid: pid, machine: machine, command: Self.text("/proc/\(pid)/comm").trimmingCharacters(in: .whitespacesAndNewlines),
                session: session, terminal: terminal, ownPID: own?.split(separator: "\t").last.flatMap { Int32($0) } ?? pid)
        }
    }

    /// Returns the machine whose cgroup contains the process.
    private static func machine(_ cgroups: String, uid: String) -> String? {
        let prefix = "/slw-\(uid)-"
        guard let start = cgroups.range(of: prefix) else { return nil }
        return String(cgroups[start.upperBound...].prefix { $0 != "/" && $0 != "\n" && $0 != "." })
    }

    /// Returns the init process of each running machine.
    func leaders() -> [String: pid_t] {
        Dictionary(members().filter { $0.ownPID == 1 && $0.command == "systemd" }.map { ($0.machine, $0.pid) }) { first, _ in first }
    }

    // MARK: Simulating a hung machine

    /// Freezes the machine's cgroup while `body` runs, or stops its processes if there is no freezer. The kernel keeps accepting its
    /// connections. Any remaining processes resume afterwards.
    func withFrozen(_ machine: String, _ body: () async throws -> Void) async throws {
        let own: [String] = cgroups().filter { $0.hasSuffix("-\(machine)") || $0.hasSuffix("-\(machine).service") }
        func file(_ name: String) -> String? { own.map { "\($0)/\(name)" }.first { FileManager.default.fileExists(atPath: $0) } }
        func send(_ signal: Int32) {
            for member in members() where member.machine == machine { kill(member.pid, signal) }
        }
        if let state = file("freezer.state") {
            defer { try? Self.write("THAWED", to: state) }
            _ = try await until("\(machine) is frozen") { () throws -> Bool? in
                try Self.write("FROZEN", to: state)
                return Self.text(state).hasPrefix("FROZEN") ? true : nil
            }
            try await body()
        } else if let freeze = file("cgroup.freeze") {
            defer { try? Self.write("0", to: freeze) }
            try Self.write("1", to: freeze)
            try await body()
        } else {
            defer { send(SIGCONT) }
            send(SIGSTOP)
            try await body()
        }
    }

    private static func write(_ text: String, to path: String) throws {
        let file = try unwrap(FileHandle(forWritingAtPath: path), "\(path) cannot be written")
        defer { try? file.close() }
        try file.write(contentsOf: Data(text.utf8))
    }

    // MARK: Simulating a host reboot

    /// Simulates a host reboot: removes the machines' processes, namespaces, links, mounts, cgroups and files under /run, but keeps their
    /// disks.
    func reboot(_ harness: Harness) async throws {
        _ = try await until(every: .milliseconds(50), "all processes are gone") { () -> Bool? in
            let members = members()
            for member in members { kill(member.pid, SIGKILL) }
            return members.isEmpty ? true : nil
        }
        for name in Self.names(in: "/run/netns") where name == "slw-\(uid)" || name.hasPrefix("slw-\(uid)-") {
            try await harness.run("ip", ["netns", "delete", name]).expect(0)
        }
        if FileManager.default.fileExists(atPath: "/sys/class/net/slw\(uid)") {
            // The link may disappear by itself, with the namespace at its other end.
            _ = try await harness.run("ip", ["link", "delete", "slw\(uid)"])
        }
        for folder in cgroups() { try await Self.removeCgroup(folder) }
        let left = traces()
        try check(left.isEmpty, "the reboot left:\n\(left.joined(separator: "\n"))")
    }

    private func cgroups() -> [String] {
        Self.names(in: "/sys/fs/cgroup").flatMap { hierarchy in
            ["/sys/fs/cgroup/\(hierarchy)", "/sys/fs/cgroup/\(hierarchy)/system.slice"].flatMap { folder in
                Self.names(in: folder).filter { $0.hasPrefix("slw-\(uid)-") }.map { "\(folder)/\($0)" }
            }
        } + Self.names(in: "/sys/fs/cgroup").filter { $0.hasPrefix("slw-\(uid)-") }.map { "/sys/fs/cgroup/\($0)" }
    }

    private static func removeCgroup(_ folder: String) async throws {
        for name in names(in: folder) where (try? FileStatus(at: "\(folder)/\(name)"))?.isFolder == true {
            try await removeCgroup("\(folder)/\(name)")
        }
        _ = try await until(every: .milliseconds(50), "the cgroup \(folder) is removed") { () -> Bool? in
            rmdir(folder) == 0 || errno == ENOENT ? true : nil
        }
    }

    /// Lists the kernel resources that remain of the machines.
    func traces() -> [String] {
        members().map { "process \($0.pid) (\($0.command))" } + cgroups().map { "cgroup \($0)" }
            + Self.names(in: "/run/netns").filter { $0.contains(uid) }.map { "namespace \($0)" }
            + Self.names(in: "/sys/class/net").filter { $0.contains(uid) }.map { "link \($0)" }
            + Self.text("/proc/self/mountinfo").split(separator: "\n").filter { $0.contains(uid) }.map { "mount \($0)" }
            + Self.names(in: "/run").filter { $0.contains(uid) }.map { "file /run/\($0)" }
    }

    static func names(in folder: String) -> [String] { (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? [] }

    /// Reads a file until EOF, because files under /proc report no size.
    static func text(_ path: String) -> String {
        guard let file = FileHandle(forReadingAtPath: path) else { return "" }
        defer { try? file.close() }
        return String(decoding: (try? file.readToEnd()) ?? Data(), as: UTF8.self)
    }
}
