public import ClusterModel
import Foundation
import Glibc
import HostFiles

/// A store in a local folder, with one subfolder per cluster. Everything is readable only by its owner.
///
///     ROOT/CLUSTER/state.json      the state document
///                  journal.jsonl   changes since the document was written
///                  secrets.enc     the secrets, encrypted
///                  lock            held by the process that makes changes
///                  lock.owner      identifies that process
///                  backups/        the last ten state documents, and a copy of the secrets
///                  runs/           one log for each run
///     ROOT/.deleted/CLUSTER-UID/runs/   logs of deleted clusters
///     ROOT/.slipway-store               the store's id
public struct FileStateStore: StateStore {
    public let root: String
    public let key: SecretsKey
    let context: RunContext
    let files: FileSystem
    /// The journal is folded during a run once it exceeds both this many bytes and four times the document's size.
    var foldingSize = 8 << 20

    /// Creates a store without any I/O; its folder is created with the first lock. A relative path is resolved immediately.
    public init(root: String, keyFile: KeyFile = .standard(), context: RunContext = .live) {
        self.init(root: root, key: SecretsKey(keyFile: keyFile), context: context)
    }

    /// Creates a store with any kind of key.
    public init(root: String, key: SecretsKey, context: RunContext = .live) {
        self.init(root: root, key: key, context: context, files: .store)
    }

    init(root: String, key: SecretsKey, context: RunContext, files: FileSystem) {
        self.root = URL(fileURLWithPath: root).standardizedFileURL.path
        self.key = key
        self.context = context
        self.files = files
    }

    public var location: String { URL(fileURLWithPath: root, isDirectory: false).absoluteString }

    var idFile: String { "\(root)/.slipway-store" }

    public func id() async throws -> String? {
        try await BlockingWork.run {
            let text = try files.read(idFile).map { String(decoding: $0, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines) }
            return text.flatMap { $0.isEmpty ? nil : $0 }
        }
    }

    func folder(_ cluster: String) throws -> ClusterFolder {
        try FileName.check(cluster, "cluster")
        return ClusterFolder(path: "\(root)/\(cluster)")
    }

    // MARK: Reading

    public func clusters() async throws -> [String] {
        try await BlockingWork.run { try clusterNames() }
    }

    func clusterNames() throws -> [String] {
        try files.list(root).filter { name in
            guard let folder = try? folder(name), files.status(folder.path, followsLinks: true)?.isFolder == true else { return false }
            return try files.size(folder.state) != nil || !folder.traces(files).isEmpty
        }
    }

    public func readState(_ cluster: String) async throws -> ClusterState? {
        let folder = try folder(cluster)
        return try await BlockingWork.run {
            if let loaded = try folder.load(files, name: cluster) { return loaded.document.state }
            if let loss = try folder.loss(files, name: cluster) { throw loss }
            return nil
        }
    }

    public func readSecrets(_ cluster: String) async throws -> [String: Secret]? {
        let folder = try folder(cluster)
        return try await BlockingWork.run { try secrets(in: folder, cluster: cluster, lineage: nil) }
    }

    public func runs(_ cluster: String) async throws -> [String] {
        let folder = try folder(cluster)
        return try await BlockingWork.run {
            try files.list(folder.runs).filter { $0.hasSuffix(".jsonl") }.map { String($0.dropLast(".jsonl".count)) }
        }
    }

    public func runEvents(_ cluster: String, run: String) async throws -> [RunEvent] {
        let folder = try folder(cluster)
        try FileName.check(run, "run")
        return try await BlockingWork.run {
            guard let log = try files.read(folder.run(run)) else { throw SlipwayError.noSuchRun(run, of: cluster) }
            return StateCoding.events(in: log)
        }
    }

    public func runExcerpt(_ cluster: String, run: String) async throws -> RunExcerpt {
        let folder = try folder(cluster)
        try FileName.check(run, "run")
        let (file, size) = try await BlockingWork.run {
            guard let file = try files.open(folder.run(run), O_RDONLY) else { throw SlipwayError.noSuchRun(run, of: cluster) }
            return (file, try files.status(of: file).size)
        }
        let log = RunExcerpt.Part(size: size) { offset, count in
            try await BlockingWork.run {
                _ = try SystemError.check(file.path) { lseek(file.number, offset, SEEK_SET) }
                return try file.read(upTo: count)
            }
        }
        return try await RunExcerpt(head: log, tail: log)
    }
}
