public import ClusterModel
import Foundation

/// The unencrypted metadata of a backup.
public struct BackupRecord: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1
    /// The format version for a backup whose data is outside the store, which older Slipway versions can't read.
    public static let sentFormatVersion = 2

    public var formatVersion = BackupRecord.currentFormatVersion
    /// The snapshot's time and revision (see `BackupID`).
    public var id: String
    public var cluster: ClusterIdentity
    public var lineage: String
    /// The machine on which the snapshot was taken.
    public var machine: String
    /// The snapshot's size in bytes. `partSize` is the size of every part except the last.
    public var size: Int
    public var partSize: Int
    public var sha256: String
    /// The spec. With `highWater` and the secrets stored beside the record, it is enough to recreate the cluster.
    public var desired: Cluster
    public var highWater: [String: Int]
    /// The location that the control plane uploaded the backup to (`UploadedBackups`), if the store has only what is needed to decrypt it.
    public var sent: String?

    var parts: Int { (size + partSize - 1) / partSize }
}

/// Backup ids have the form `YYYYMMDDTHHMMSSZ-REVISION`, with the time from the machine's clock.
enum BackupID {
    /// Returns the time of the backup, or nil if it wasn't taken by a cluster's machine.
    static func date(_ id: String) -> Date? {
        guard let match = id.wholeMatch(of: /(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-\d+/), match.1 != "0000" else { return nil }
        return try? Date("\(match.1)-\(match.2)-\(match.3)T\(match.4):\(match.5):\(match.6)Z", strategy: .iso8601)
    }

    /// Returns the backup's etcd revision, which only increases, or 0 if it wasn't taken by a cluster's machine.
    static func revision(_ id: String) -> Int { date(id) == nil ? 0 : id.split(separator: "-").last.flatMap { Int($0) } ?? 0 }

    /// Compares two backups of one cluster by revision. The machines' clocks only break ties.
    static func isOlder(_ id: String, than other: String) -> Bool { (revision(id), id) < (revision(other), other) }

    /// Returns the id for a user-supplied snapshot file. It sorts first, so it is pruned first and is never the newest.
    static func ofFile(sha256: String) -> String { "00000000T000000Z-\(sha256.prefix(12))" }
}

extension [BackupRecord] {
    /// Returns the requested backup, or the newest one of the latest cluster with this name. Revisions only compare within one cluster.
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
