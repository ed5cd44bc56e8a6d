import ClusterModel
import Crypto
import Foundation
import HostFiles
import PKI
import StateStore

/// A cluster's backups in the state store. Each has a folder with the etcd snapshot in encrypted parts, the cluster's secrets as the store
/// encrypts them, and the record. The record is written last, and a backup without one doesn't count.
struct BackupStore: Sendable {
    /// Small enough for a slow connection, and for the output of a single SSH command.
    static let partSize = 8 << 20
    static let recordName = "backup.json"
    static let secretsName = "secrets.enc"

    let cluster: String
    let files: any FileStorage

    init(_ cluster: String, in store: any StateStore) {
        self.cluster = cluster
        files = store.backups
    }

    private func path(_ id: String, _ name: String) -> String { "\(cluster)/\(id)/\(name)" }
    private func part(_ id: String, _ index: Int) -> String { path(id, "\(String(10000 + index).dropFirst()).part") }

    /// Returns the backup records, oldest first.
    /// - Parameter uid: the cluster's uid, or nil for every cluster that has had this name.
    func records(uid: String?) async throws -> [BackupRecord] {
        let paths = try await files.list(cluster).filter { $0.hasSuffix("/\(Self.recordName)") }
        let all = try await paths.concurrentMap(atOnce: paths.count) { path in
            // An unreadable record, such as one from a newer version, must not hide the others.
            try await files.read(path).flatMap { try? JSONDecoder().decode(BackupRecord.self, from: Data($0)) }
        }.compactMap(\.self)
        let readable = all.filter { [BackupRecord.currentFormatVersion, BackupRecord.sentFormatVersion].contains($0.formatVersion) }
        return readable.filter { uid == nil || $0.cluster.uid == uid }.sorted { BackupID.isOlder($0.id, than: $1.id) }
    }

    /// Returns the ids of all backups that have a record, even one that `records` can't read.
    func ids() async throws -> [String] {
        let suffix = "/\(Self.recordName)"
        let paths: [String] = try await files.list(cluster).filter { $0.hasSuffix(suffix) }
        return paths.map { (path: String) -> String in String(path.dropFirst(cluster.count + 1).dropLast(suffix.count)) }
    }

    /// - Parameters:
    ///   - secrets: the cluster's secrets, as encrypted by the store.
    ///   - read: returns one part of the snapshot.
    func save(
        _ record: BackupRecord, secrets: [UInt8], key: BackupKey, read: (Int) async throws -> [UInt8], progress: (Int) -> Void
    ) async throws {
        var hash = SHA256()
        for index in 0..<record.parts {
            let bytes = try await read(index)
            hash.update(data: bytes)
            try await files.write(part(record.id, index), try key.seal(bytes, index, of: record))
            progress(index + 1)
        }
        guard hash.finalize().hexadecimal == record.sha256 else {
            throw damage(record, "the snapshot does not match the checksum that its machine reported")
        }
        let there = Set(try await files.list("\(cluster)/\(record.id)"))
        guard (0..<record.parts).allSatisfy({ there.contains(part(record.id, $0)) }) else {
            throw damage(record, "parts of it were removed while it was being created")
        }
        try await save(record, secrets: secrets)
    }

    /// Saves the record and secrets of a backup whose parts are already saved or are stored elsewhere.
    func save(_ record: BackupRecord, secrets: [UInt8]) async throws {
        try await files.write(path(record.id, Self.secretsName), secrets)
        try await files.write(path(record.id, Self.recordName), [UInt8](try JSONEncoder.stable().encode(record)) + [UInt8(ascii: "\n")])
    }

    /// Replaces the secrets beside each of the cluster's backups with the current ones, which decrypt all of them. Otherwise a cluster
    /// restored after deletion would get back keys that were rotated, or secrets that can no longer be decrypted.
    func refreshSecrets(of cluster: ClusterIdentity, from store: any StateStore) async throws {
        guard let sealed = try await store.sealedSecrets(cluster.name) else { return }
        _ = try await records(uid: cluster.uid).concurrentMap { record in
            let old = try await secrets(of: record)
            guard old != sealed else { return }
            try await files.write(path(record.id, Self.secretsName), try await keepingManifests(of: record, from: old, in: sealed, store))
        }
    }

    /// Returns the sealed secrets with the stored objects of the backup's spec, which the cluster may have dropped since. A delete works
    /// without the key, and then can't keep them.
    private func keepingManifests(
        of record: BackupRecord, from old: [UInt8]?, in sealed: [UInt8], _ store: any StateStore
    ) async throws -> [UInt8] {
        let versions = record.desired.spec.storedManifestVersions
        guard !versions.isEmpty, let old,
            let current = try? ClusterSecrets(decoding: await store.openSecrets(sealed, cluster: cluster)),
            !versions.isSubset(of: current.manifests.keys),
            let own = try? ClusterSecrets(decoding: await store.openSecrets(old, cluster: cluster))
        else { return sealed }
        let merged = current.adding(manifests: own.manifests).keepingManifests(versions)
        return try await store.seal(merged.encoded(), cluster: cluster).sealed
    }

    /// Returns the cluster names that have backups, including those of deleted clusters.
    static func names(in store: any StateStore) async throws -> [String] {
        let paths = try await store.backups.list("").map { $0.split(separator: "/") }
        return Set(paths.filter { $0.count == 3 && $0[2] == recordName }.map { String($0[0]) }).sorted()
    }

    /// Re-encrypts the secrets of deleted clusters' backups with the store's current key. Each file is replaced atomically.
    /// - Parameter uid: the cluster that has the name now, whose backups `refreshSecrets` covers.
    /// - Returns: the new key, and the backups that no available key decrypts, each with the reason.
    func resealSecrets(besides uid: String?, in store: any StateStore) async throws -> (key: String?, failures: [(String, SlipwayError)]) {
        var key: String?
        var failures: [(String, SlipwayError)] = []
        var resealed: [[UInt8]: [UInt8]] = [:]
        for record in try await records(uid: nil) where record.cluster.uid != uid {
            guard let old = try await secrets(of: record) else { continue }
            if resealed[old] == nil {
                do {
                    let new = try await store.resealSecrets(old, cluster: cluster)
                    resealed[old] = new.sealed
                    key = new.key.id
                } catch let error as SlipwayError where [.refused, .notFound, .usage].contains(error.code) {
                    failures.append((record.id, error))
                }
            }
            if let new = resealed[old] { try await files.write(path(record.id, Self.secretsName), new) }
        }
        return (key, failures)
    }

    func secrets(of record: BackupRecord) async throws -> [UInt8]? { try await files.read(path(record.id, Self.secretsName)) }

    /// Decrypts the snapshot into a private temporary file that disappears when this process exits.
    func open(_ record: BackupRecord, key: BackupKey) async throws -> TemporaryFile {
        let file = try TemporaryFile()
        var hash = SHA256()
        for index in 0..<record.parts {
            guard let sealed = try await files.read(part(record.id, index)) else { throw damage(record, "its part \(index) is missing") }
            guard let bytes = key.open(sealed, index, of: record) else { throw damage(record, "its part \(index) cannot be decrypted") }
            hash.update(data: bytes)
            try file.append(bytes)
        }
        guard hash.finalize().hexadecimal == record.sha256 else { throw damage(record, "its checksum does not match") }
        return file
    }

    func remove(_ records: [BackupRecord]) async throws {
        for record in records {
            // Remove the record first, so that an interrupted removal leaves nothing that passes for a backup.
            try await files.remove([path(record.id, Self.recordName)])
            try await files.remove(try await files.list("\(cluster)/\(record.id)"))
        }
    }

    /// Removes the parts of interrupted backups, which have no record.
    /// - Parameter id: the backup just created. Backups started within a day of it may still be running and are kept. Nil removes all.
    func removeUnfinished(besides id: String? = nil) async throws {
        let now = id.flatMap(BackupID.date)
        for (folder, paths) in Dictionary(grouping: try await files.list(cluster), by: { $0.split(separator: "/").dropFirst().first ?? "" })
        where !paths.contains(path(String(folder), Self.recordName)) {
            // Backups uploaded by machines may be here too, in a folder named after the cluster's uid.
            guard let begun = BackupID.date(String(folder)) else { continue }
            if let now, abs(now.timeIntervalSince(begun)) < 86400 { continue }
            try await files.remove(paths)
        }
    }

    private func damage(_ record: BackupRecord, _ cause: String) -> SlipwayError { .damagedBackup(record.id, of: cluster, cause) }
}

extension SlipwayError {
    static func damagedBackup(_ name: String, of cluster: String, _ cause: String) -> SlipwayError {
        var error = SlipwayError(
            .failed, at: Address(.cluster, cluster), doing: "reading backup \(name)", cause: cause,
            hint: "choose another backup: \(slipway: "get backups \(cluster)")")
        error.isDamagedBackup = true
        return error
    }
}
