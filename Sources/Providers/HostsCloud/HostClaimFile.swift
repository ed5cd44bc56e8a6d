import ClusterModel
import Foundation

/// The file that records which machine and cluster a host belongs to. It is written first on a claim and removed last on release.
struct HostClaimFile: Codable, Sendable, Equatable {
    static let path = "/etc/slipway/host.json"
    static let currentFormatVersion = 1

    var formatVersion = HostClaimFile.currentFormatVersion
    var cluster: ClusterIdentity
    var machine: String
    /// The machine's token. Scripts search the file's text for it.
    var token: String
    var role: MachineRole
    var zone: String
    /// The address at which the other hosts reach this one.
    var address: IPv4Address
    /// The time of the claim, in ISO 8601.
    var since: String
    var tags: [String: String]

    /// A description of the owner, for display.
    var owner: String {
        "it is \(machine) of the cluster \(cluster.name) (\(cluster.uid)) since \(since)"
            + (tags[Tag.store].map { ", kept in \($0)" } ?? "")
    }
}

/// The tags of a cluster's network. There is no network resource to hold them, so hosts keep copies.
struct NetworkTags: Codable, Sendable, Equatable {
    /// A counter that increases with each change.
    var serial = 0
    var tags: [String: String] = [:]

    /// Merges two copies, preferring the later one. After a host was unreachable, the later copy may derive from an outdated one, so marks
    /// never move backwards.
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
    /// The value as single-line JSON, the format stored on hosts.
    var line: String {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return String(decoding: try encoder.encode(self), as: UTF8.self)
        }
    }
}
