public import ClusterModel
import Foundation

/// What a store knows of a backup without opening it.
public struct BackupRecord: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1
    /// Of a copy that the store does not have: earlier programs could not read it.
    public static let sentFormatVersion = 2

    public var formatVersion = BackupRecord.currentFormatVersion
    /// Has the time of the copy and its revision (`BackupID`).
    public var id: String
    public var cluster: ClusterIdentity
    public var lineage: String
    /// The machine whose member was copied.
    public var machine: String
    /// Of the copy, in bytes, and of each of its parts but the last.
    public var size: Int
    public var partSize: Int
    public var sha256: String
    /// With these and the secrets beside it, the cluster can be made again.
    public var desired: Cluster
    public var highWater: [String: Int]
    /// Where its control plane sent it (`SentBackups`), when the store has only what is needed to open it.
    public var sent: String?

    var parts: Int { (size + partSize - 1) / partSize }
}

/// Names of backups: `YYYYMMDDTHHMMSSZ-REVISION`, by the machine's clock.
enum BackupID {
    /// Nil for one that was not made by a machine of a cluster.
    static func date(_ id: String) -> Date? {
        guard let match = id.wholeMatch(of: /(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-\d+/), match.1 != "0000" else { return nil }
        return try? Date("\(match.1)-\(match.2)-\(match.3)T\(match.4):\(match.5):\(match.6)Z", strategy: .iso8601)
    }

    /// Etcd's, which only rises. 0 for one that was not made by a machine of a cluster.
    static func revision(_ id: String) -> Int { date(id) == nil ? 0 : id.split(separator: "-").last.flatMap { Int($0) } ?? 0 }

    /// Whether it has older data than another one of the same cluster. The machines' clocks decide only where nothing was written between.
    static func isOlder(_ id: String, than other: String) -> Bool { (revision(id), id) < (revision(other), other) }

    /// Of a file that somebody brings. It is the first to be forgotten, and never the newest.
    static func ofFile(sha256: String) -> String { "00000000T000000Z-\(sha256.prefix(12))" }
}

extension [BackupRecord] {
    /// The one that is asked for, or the newest of the cluster that had the name last. Revisions of two clusters say nothing of each other.
    func chosen(_ wanted: String?) -> BackupRecord? {
        if let wanted { return last { $0.id == wanted } }
        let latest = self.max { $0.id < $1.id }?.cluster
        return filter { $0.cluster == latest }.max { BackupID.isOlder($0.id, than: $1.id) }
    }
}

extension ClusterState {
    /// The spec for a backup. It names the release that wrote the data, so that a restore is never an upgrade.
    var specOfData: Cluster {
        var cluster = desired
        cluster.spec.kubernetesVersion = releaseBeforeUpgrade ?? desired.spec.kubernetesVersion
        return cluster
    }
}
