import ClusterModel
import StateStore

/// The etcd backups that the control plane uploads by itself to the bucket in the spec (`slipway-etcd-backup-send`).
struct UploadedBackups: Sendable {
    /// The URL of the folder that holds the backups.
    let url: String
    private let cluster: ClusterIdentity
    private let files: any FileStorage
    private let say: @Sendable (String) -> Void
    private static let suffix = ".sealed"

    /// - Parameter store: the URL from the cluster's current or an earlier spec. Nil for a cluster that uploads no backups.
    init?(_ store: String?, of cluster: ClusterIdentity, _ spec: ClusterSpec, _ context: OperationContext) throws {
        guard let store, let folder = try? S3Folder(store) else { return nil }
        url = store
        self.cluster = cluster
        files = try context.sentBackups(folder, spec.cloud.place.region)
        say = { context.say($0) }
    }

    /// Returns the location of a cluster's uploaded backups and their sizes by id. An unreachable bucket only causes a warning.
    static func all(of state: ClusterState, _ context: OperationContext) async -> (url: String, sizes: [String: Int]) {
        let spec = state.desired.spec
        let url = spec.backups?.store ?? ""
        do {
            return (url, try await UploadedBackups(url, of: state.identity, spec, context)?.list() ?? [:])
        } catch {
            context.say("could not list the backups in \(url): \((error as? SlipwayError)?.cause ?? "\(error)")")
            return (url, [:])
        }
    }

    private func path(_ id: String) -> String { "\(BackupSpec.path(of: cluster))\(id)\(Self.suffix)" }

    /// Returns the backups' sizes by id.
    func list() async throws -> [String: Int] {
        let folder = BackupSpec.path(of: cluster)
        return try await files.sizes(String(folder.dropLast())).reduce(into: [:]) { found, file in
            guard file.key.hasSuffix(Self.suffix) else { return }
            found[String(file.key.dropFirst(folder.count).dropLast(Self.suffix.count))] = file.value
        }
    }

    /// Downloads and decrypts a backup into a private temporary file. Reads in ranges, so that a slow connection doesn't time out.
    func open(_ id: String, key: BackupKey) async throws -> (temporary: TemporaryFile, file: AssetFile) {
        let sealed = try TemporaryFile()
        var size = 0
        while true {
            guard let bytes = try await files.read(path(id), from: size, count: BackupStore.partSize) else {
                throw damage(id, "the backup is not there any more")
            }
            try sealed.append(bytes)
            size += bytes.count
            guard bytes.count == BackupStore.partSize else { break }
            if size.isMultiple(of: 8 * BackupStore.partSize) { say("backup \(id): read \(size >> 20) MiB") }
        }
        guard let copy = try key.openSent(sealed) else { throw damage(id, "none of the cluster's keys decrypts it") }
        return copy
    }

    func removeAll() async throws { try await files.remove(try await list().keys.map(path)) }

    private func damage(_ id: String, _ cause: String) -> SlipwayError {
        SlipwayError(
            .failed, at: Address(.cluster, cluster.name), doing: "reading backup \(id) in \(url)", cause: cause,
            hint: "choose another backup: slipway get backups \(cluster.name)")
    }
}
