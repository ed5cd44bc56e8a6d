import ClusterModel
import Foundation
import HostFiles
import PKI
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
    init?(_ store: String?, of cluster: ClusterIdentity, _ spec: ClusterSpec, _ context: OperationContext) async throws {
        guard let store, let folder = try? S3Folder(store), let environment = try await Self.environment(cluster, spec, context) else {
            return nil
        }
        url = store
        self.cluster = cluster
        files = try context.sentBackups(folder, environment)
        say = { context.say("\($0)") }
    }

    /// Returns the AWS settings for the bucket: the operator's own on AWS, and only the cluster's access key for any other server.
    /// - Returns: nil if the server needs an access key and the spec has none.
    private static func environment(_ cluster: ClusterIdentity, _ spec: ClusterSpec, _ context: OperationContext) async throws -> [String:
        String]?
    {
        var environment = ProcessInfo.processInfo.environment
        guard let backups = spec.backups, let endpoint = backups.endpoint else {
            if let region = spec.cloud.place.region { environment["AWS_REGION"] = region }
            return environment
        }
        guard let id = backups.storedLogin else { return nil }
        let login = try await login(id, of: cluster, context).revealText()
        environment = environment.filter { !$0.key.hasPrefix("AWS_") || $0.key == "AWS_CA_BUNDLE" }
        return environment.merging([
            "AWS_CONFIG_FILE": "/dev/null/none", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null/none", "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ENDPOINT_URL_S3": endpoint, "AWS_REGION": backups.region ?? BackupSpec.defaultRegion,
            "AWS_ACCESS_KEY_ID": String(login.prefix { $0 != ":" }), "AWS_SECRET_ACCESS_KEY": String(login.drop { $0 != ":" }.dropFirst()),
        ]) { $1 }
    }

    /// Finds an access key in the cluster's secrets, or in the copies that the backups of a deleted cluster keep.
    private static func login(_ id: String, of cluster: ClusterIdentity, _ context: OperationContext) async throws -> Secret {
        func find(in sealed: [UInt8]?) async throws -> Secret? {
            guard let sealed else { return nil }
            return try ClusterSecrets(decoding: try await context.store.openSecrets(sealed, cluster: cluster.name)).registryLogins[id]
        }
        if let login = try await find(in: try await context.store.sealedSecrets(cluster.name)) { return login }
        let backupStore = BackupStore(cluster.name, in: context.store)
        for record in try await backupStore.records(uid: cluster.uid).reversed() {
            if let login = try await find(in: try await backupStore.secrets(of: record)) { return login }
        }
        throw SlipwayError(
            .notFound, at: Address(.secrets, cluster.name), doing: "opening the backups' bucket",
            cause: "its access key is not among the secrets",
            hint: "store it again: \(slipway: "login backups \(cluster.name) --access-key-id ID --yes")")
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

    private func damage(_ id: String, _ cause: String) -> SlipwayError { .damagedBackup("\(id) in \(url)", of: cluster.name, cause) }
}
