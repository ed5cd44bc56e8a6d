public import ClusterModel
import Foundation
import Glibc
import HostFiles

/// A session on a file store. It does blocking I/O on its own executor.
public actor FileStateSession: StateSession, JournalingSession {
    public nonisolated let cluster: String
    public nonisolated let owner: LockInfo
    let store: FileStateStore
    let lock: FileLock
    /// The cluster's folder, which moves when the cluster is removed.
    var folder: ClusterFolder
    var phase = SessionPhase.empty

    // The journal. See FileStateSession+Journal.swift.
    var journalFile: Descriptor?
    var journalSize = 0
    var pending: [PendingRecord] = []
    var tail = JournalTail()
    /// The sequence number of the last record in the document on disk.
    var foldedSequence = 0
    var documentSize = 0
    var failure: SlipwayError?
    /// The number of journal syncs.
    public private(set) var syncs = 0

    private nonisolated let executor: QueueExecutor
    public nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(store: FileStateStore, cluster: String, folder: ClusterFolder, lock: FileLock) {
        self.store = store
        self.cluster = cluster
        self.folder = folder
        self.lock = lock
        owner = lock.owner
        executor = QueueExecutor(label: "slipway.state.\(cluster)")
    }

    var files: FileSystem { store.files }

    public var state: ClusterState? { phase.state }

    public var unfinishedSteps: [String] { phase.unfinishedSteps }

    /// Loads the state, and folds any records that the previous run left in the journal.
    func open() throws {
        for name in try files.list(folder.path) where name.hasSuffix(FileSystem.temporarySuffix) && ClusterFolder.isOwn(name) {
            try files.remove("\(folder.path)/\(name)")
        }
        guard let loaded = try folder.load(files, name: cluster) else { return }
        try abandonBackups(after: loaded.foldedSerial)
        begin(loaded.document, foldedSequence: loaded.foldedSequence, size: loaded.documentSize)
        if loaded.document.body.sequence > loaded.foldedSequence { try writeDocument() }
        try startJournal()
    }

    func begin(_ document: StateDocument, foldedSequence: Int, size: Int) {
        adopt(document)
        self.foldedSequence = foldedSequence
        documentSize = size
    }

    public func create(_ initial: ClusterState) throws {
        try phase.checkMayBegin(initial, cluster: cluster, doing: "creating the state")
        if var loss = try folder.loss(files, name: cluster) {
            loss.code = .refused
            loss.doing = "creating the state"
            throw loss
        }
        try begin(initial)
    }

    @discardableResult
    public func rebuild(_ state: ClusterState, secrets: [String: Secret]) async throws -> KeyInfo {
        if phase.followed(by: state) != nil { return try await succeed(with: state, secrets) }
        try phase.checkMayBegin(state, cluster: cluster, doing: "rebuilding the state")
        var state = state
        if let backup = folder.newestGoodBackup(files) { state.serial = max(state.serial, backup.serial + 1) }
        let use = try seal(secrets, lineage: state.lineage)
        // The journal belongs to the lost document. Keep it for inspection.
        if (files.size(folder.journal) ?? 0) > 0 { try files.rename(folder.journal, "\(folder.journal).lost-\(owner.id)") }
        try begin(state)
        return use
    }

    private func begin(_ state: ClusterState) throws {
        try checkLock()
        let document = StateDocument(state)
        let bytes = try document.bytes()
        try files.replace(folder.state, bytes)
        try startJournal()
        begin(document, foldedSequence: 0, size: bytes.count)
    }

    // MARK: Secrets

    @discardableResult
    public func prepareKey() throws -> KeyInfo { try store.seal(for: cluster, in: folder).use }

    public func secrets() throws -> [String: Secret]? {
        switch phase {
        case .live(let document): try store.secrets(in: folder, cluster: cluster, lineage: document.state.lineage)
        case .empty: try store.secrets(in: folder, cluster: cluster, lineage: nil)
        case .removed: nil
        case .released: throw misuse("reading the secrets")
        }
    }

    @discardableResult
    public func saveSecrets(_ secrets: [String: Secret]) throws -> KeyInfo {
        guard case .live(let document) = phase else { throw misuse("saving the secrets") }
        return try seal(secrets, lineage: document.state.lineage)
    }

    func seal(_ secrets: [String: Secret], lineage: String) throws -> KeyInfo {
        try checkLock()
        let seal = try store.seal(for: cluster, in: folder)
        store.key.observer(secrets, cluster)
        try store.save(SecretsDocument(sealing: secrets, lineage: lineage, with: seal), in: folder)
        return seal.use
    }

    // MARK: Logs

    public func runLog(_ id: String) throws -> any RunLog {
        if case .released = phase { throw misuse("opening the log of run \(id)") }
        try FileName.check(id, "run")
        try files.createFolder(folder.runs)
        // Log names start with the time, so they sort oldest first. Keeper logs have a separate limit, or a busy keeper would evict the
        // logs of users' runs.
        let isKeeperRun = id.hasSuffix("-serve")
        let logs = try files.list(folder.runs).filter { $0.hasSuffix(".jsonl") && $0.hasSuffix("-serve.jsonl") == isKeeperRun }
        for name in logs.dropLast(Self.maxRunLogs - 1) { try files.remove("\(folder.runs)/\(name)") }
        return try FileRunLog(path: folder.run(id), owner: RunOwner(owner), files)
    }

    /// The number of run logs kept per cluster.
    static let maxRunLogs = 200

    // MARK: Removal and release

    public func remove() throws {
        flush()
        let uid: String
        switch phase {
        case .empty: uid = "lost-\(owner.id)"
        case .live(let document): uid = document.state.uid
        case .removed: return
        case .released: throw misuse("removing the state")
        }
        // A link's target may be on another disk, so it can't be renamed atomically.
        if files.status(folder.path)?.kind == .link { return try removeInPlace() }
        try files.createFolder(store.graveyard)
        var grave = ClusterFolder(path: "\(store.graveyard)/\(cluster)-\(uid)")
        if files.exists(grave.path) { grave.path += "-\(owner.id)" }
        let foreign = try folder.content(files).foreign
        // The rename removes the cluster atomically. Leftovers from a crash are purged when the next lock is taken.
        try files.rename(folder.path, grave.path)
        let former = folder
        folder = grave
        phase = .removed
        journalFile = nil
        let stuck = moveBack(foreign, from: grave, to: former)
        try files.syncFolder(store.root)
        try files.syncFolder(store.graveyard)
        try store.purge(grave)
        if let stuck { throw stuck }
    }

    /// Moves the user's files back to their original folder. A file that can't be moved blocks neither the others nor the removal of the
    /// secrets.
    /// - Returns: The first failure.
    private func moveBack(_ foreign: [ClusterFolder.Foreign], from grave: ClusterFolder, to former: ClusterFolder) -> SlipwayError? {
        var failures: [SlipwayError] = []
        for file in foreign {
            let below = file.folder.map { "/\($0)" } ?? ""
            do {
                try files.createFolder(former.path + below)
                try files.move(file.name, from: grave.path + below, to: former.path + below)
            } catch {
                failures.append(SlipwayError(wrapping: error, doing: "moving \(file.path) back"))
            }
        }
        if !foreign.isEmpty { try? files.syncFolder(former.path) }
        guard var first = failures.first else { return nil }
        first.hint = "the cluster is deleted; other files that could not be moved back are in \(grave.path)"
        return first
    }

    /// Removes the files without renaming the folder. The state is removed last, so that a removal can be repeated after a crash.
    private func removeInPlace() throws {
        if case .live = phase { try fold() }
        phase = .removed
        journalFile = nil
        try store.purge(folder)
    }

    public func release() {
        switch phase {
        case .released: return
        case .live:
            // If folding fails, the journal still has everything.
            try? fold()
            removeOwner()
        case .empty:
            removeOwner()
            if let content = try? folder.content(files), content.own == ["lock"] {
                try? files.remove(folder.lock)
                _ = try? files.removeEmptyFolder(folder.path)
            }
        case .removed: break
        }
        phase = .released
        journalFile = nil
        lock.unlock()
    }

    private func removeOwner() {
        guard (try? checkLock()) != nil else { return }
        try? files.remove(folder.owner)
    }

    public func abandon() {
        phase = .released
        journalFile = nil
        lock.unlock()
    }

    /// Checks the owner file for a new holder. Network file systems can lose a lock silently, for example when their server restarts.
    /// - Throws: `.failed` if another process holds the lock. Nothing may be written after that.
    func checkLock() throws {
        guard let holder = FileLock.readOwner(folder, files, unless: lock.ownerBytes), holder.id != owner.id else { return }
        throw SlipwayError(
            .failed, at: Address(.state, cluster), doing: "writing the state",
            cause: "the lock is held by \(holder) now: the file system of \(folder.path) lost this run's lock",
            hint: "let that run end, then run this again; keep the state on a disk of this machine or in a bucket")
    }

    func countSync() { syncs += 1 }
}
