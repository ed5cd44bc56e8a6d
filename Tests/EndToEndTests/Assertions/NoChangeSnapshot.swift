import Foundation
import HostFiles

/// A snapshot of everything that a no-op run must leave alone. Snapshots from before and after must be equal.
struct NoChangeSnapshot: Sendable {
    /// Fingerprints, keyed by what they describe.
    private var facts: [String: String] = [:]
    /// The length of the API server's audit log at the time of the snapshot.
    private var auditEnd = 0
    private let sharedCluster: SharedCluster
    private let auditLog: String

    init(_ sharedCluster: SharedCluster) async throws {
        self.sharedCluster = sharedCluster
        let host = try await HostMachines(SharedCluster.name, of: sharedCluster.store)
        let cloud = host.folder(in: sharedCluster.harness)
        auditLog = "\(cloud)/machines/\(try sharedCluster.control.name)/root/upper/var/log/kubernetes/audit.log"
        // The lock files are stored beside the state, but aren't part of it.
        for path in Self.files(under: sharedCluster.store.path) where !path.hasSuffix("/lock") && !path.hasSuffix("/lock.owner") {
            facts[path] = try Self.fingerprint(path)
        }
        for path in Self.files(under: cloud, below: 3) where path.hasSuffix(".json") { facts[path] = try Self.fingerprint(path) }
        for path in [sharedCluster.harness.keyFile] { facts[path] = try Self.fingerprint(path) }
        for machine in sharedCluster.machines {
            let listing = try await sharedCluster.on(machine, Self.services) + sharedCluster.on(machine, Self.deliveredFiles)
            for line in listing.split(separator: "\n") {
                let name = line.prefix { $0 != " " }
                facts["\(name) on \(machine.name)"] = String(line.dropFirst(name.count + 1))
            }
            facts["process 1 of \(machine.name)"] = host.leaders()[machine.name].map { "\($0)" }
        }
        auditEnd = try AuditLog.lines(of: auditLog).count
    }

    func differences(from earlier: NoChangeSnapshot) -> [String] {
        Set(facts.keys).union(earlier.facts.keys).sorted().filter { facts[$0] != earlier.facts[$0] }.map {
            "\($0): was \(earlier.facts[$0] ?? "absent"), is \(facts[$0] ?? "absent")"
        }
    }

    /// Prints a line for each service, with its name, start time, restart count and process ID.
    private static let services = """
        for unit in etcd kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy containerd \
            slipway-api-address slipway-pod-bridge ssh; do
            properties=$(systemctl show "$unit" --property=NRestarts,ActiveState,ActiveEnterTimestampMonotonic,MainPID) || exit
            echo "$unit" $properties
        done
        """

    /// Prints a line for each installed file, with its path and the time of the last change to its content or mode.
    ///
    /// Preinstalled binaries are hard links that all machines of the host share, so every new or deleted machine of another cluster moves
    /// that time. They get their modification time instead. A machine that changes one gets a private copy, which has a single link.
    private static let deliveredFiles = """
        find /etc/slipway /etc/kubernetes /opt/slipway /etc/systemd/system -type f \
            '(' -links 1 -printf '%p %i %s %m changed %C@\\n' -o -printf '%p %i %s %m modified %T@\\n' ')'
        """

    // MARK: The audit log

    struct Request: Decodable, CustomStringConvertible {
        struct User: Decodable { var username: String }
        var verb: String
        var user: User
        var requestURI: String

        var isWrite: Bool { !["get", "list", "watch"].contains(verb) }
        var description: String { "\(user.username) \(verb) \(requestURI)" }
    }

    /// Returns the API requests that Slipway's admin user made since the earlier snapshot.
    func requests(since earlier: NoChangeSnapshot) throws -> [Request] {
        try Self.requests(AuditLog.lines(of: auditLog).dropFirst(earlier.auditEnd))
    }

    func allRequests() throws -> [Request] { try Self.requests(AuditLog.lines(of: auditLog)) }

    private static func requests(_ log: Data) throws -> [Request] {
        try log.split(separator: UInt8(ascii: "\n")).map { try JSONDecoder().decode(Request.self, from: Data($0)) }
            .filter { $0.user.username == "slipway-admin" }
    }

    // MARK: Host files

    private static func files(under folder: String, below depth: Int = .max) -> [String] {
        guard depth > 0 else { return [] }
        return HostMachines.names(in: folder).flatMap { name -> [String] in
            let path = "\(folder)/\(name)"
            guard let found = try? FileStatus(at: path) else { return [] }
            return found.isFolder ? files(under: path, below: depth - 1) : [path]
        }
    }

    /// Returns a file's inode, size, modification time and content hash.
    private static func fingerprint(_ path: String) throws -> String {
        let found = try unwrap(try FileStatus(at: path), "\(path) cannot be inspected")
        let content = try Data(contentsOf: URL(filePath: path))
        // Every session starts a new journal, so only the content is compared.
        if path.hasSuffix("/journal.jsonl") { return "\(content.count) \(content.hashValue)" }
        return "\(found.inode) \(found.size) \(found.modified.timeIntervalSince1970) \(content.hashValue)"
    }
}
