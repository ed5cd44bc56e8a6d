import ClusterModel
import Foundation

/// What a host says of whose it is. It is written before anything else on the host, and removed after everything else.
struct HostReceipt: Codable, Sendable, Equatable {
    static let path = "/etc/slipway/host.json"
    static let currentFormatVersion = 1

    var formatVersion = HostReceipt.currentFormatVersion
    var cluster: ClusterIdentity
    var machine: String
    /// Scripts look for it in the text.
    var token: String
    var role: MachineRole
    var zone: String
    /// Where the other hosts reach it.
    var address: IPv4Address
    /// When it was claimed, in ISO 8601.
    var since: String
    var tags: [String: String]

    /// Whose it is, for a person.
    var owner: String {
        "it is \(machine) of the cluster \(cluster.name) (\(cluster.uid)) since \(since)"
            + (tags[Tag.store].map { ", kept in \($0)" } ?? "")
    }
}

/// The tags of a cluster's network. There is no network to carry them, so hosts keep copies.
struct NetworkTags: Codable, Sendable, Equatable {
    /// Counts changes.
    var serial = 0
    var tags: [String: String] = [:]

    /// The later copy counts. But a host that was silent may have been written to from an earlier one, so marks only go forward.
    func merged(with other: NetworkTags) -> NetworkTags {
        let (earlier, later) = serial < other.serial ? (self, other) : (other, self)
        var merged = later
        for (key, old) in earlier.tags where later.tags[key].map({ Self.isBehind($0, old, key: key) }) ?? true { merged.tags[key] = old }
        return merged
    }

    private static func isBehind(_ value: String, _ other: String, key: String) -> Bool {
        if key == Tag.etcdMark, let mark = EtcdMark(tag: value), let other = EtcdMark(tag: other) { return mark.isBehind(other) }
        if key.hasPrefix(Tag.highWaterPrefix) || key == Tag.appliedSerial, let ordinal = Int(value), let other = Int(other) {
            return ordinal < other
        }
        return false
    }
}

extension Encodable {
    /// JSON in one line, as hosts keep it.
    var line: String {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return String(decoding: try encoder.encode(self), as: UTF8.self)
        }
    }
}
