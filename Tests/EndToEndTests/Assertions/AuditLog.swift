import Foundation

/// The API server's audit log, read from the disk of the only control plane node.
struct AuditLog: Sendable {
    struct Entry: Decodable, CustomStringConvertible {
        struct User: Decodable {
            /// Nil for a request that failed authentication.
            var username: String?
            var groups: [String]?
        }
        struct Object: Decodable {
            var resource: String?
            var subresource: String?
            var name: String?
        }
        struct Body: Decodable {}

        var level: String
        var verb: String
        var user: User
        var requestURI: String
        var objectRef: Object?
        var requestObject: Body?
        var responseObject: Body?

        var hasBody: Bool { requestObject != nil || responseObject != nil }
        var isFromNode: Bool { user.groups?.contains("system:nodes") == true }
        var description: String { "\(level) \(user.username ?? "nobody") \(verb) \(requestURI)" }
    }

    var text: Data
    var entries: [Entry]

    init(_ sharedCluster: SharedCluster) async throws {
        let folder = try await HostMachines(SharedCluster.name, of: sharedCluster.store).folder(in: sharedCluster.harness)
        let path = "\(folder)/machines/\(try sharedCluster.control.name)/root/upper/var/log/kubernetes/audit.log"
        text = try Self.lines(of: path)
        entries = try text.split(separator: UInt8(ascii: "\n")).map { try JSONDecoder().decode(Entry.self, from: Data($0)) }
    }

    /// Returns the file's complete lines. The server may still be writing the last one.
    static func lines(of path: String) throws -> Data {
        let text = try Data(contentsOf: URL(filePath: path))
        guard let end = text.lastIndex(of: UInt8(ascii: "\n")) else { return Data() }
        return text.prefix(through: end)
    }

    /// Routine requests of cluster components, which the audit policy should omit.
    var noise: [Entry] {
        entries.filter { entry in
            let resource = entry.objectRef?.resource
            return entry.requestURI.contains(/^\/(healthz|livez|readyz)/) || resource == "events"
                || entry.isFromNode
                    && (resource == "leases" && entry.verb != "create" || entry.objectRef?.subresource == "status" && resource == "nodes")
                || entry.user.username?.hasPrefix("system:kube-") == true && resource == "leases" && ["get", "update"].contains(entry.verb)
        }
    }
}
