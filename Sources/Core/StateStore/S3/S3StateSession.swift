import AWSAPI
public import ClusterModel

/// A session on an S3 store.
public actor S3StateSession: StateSession, JournalingSession {
    public nonisolated let cluster: String
    public nonisolated let owner: LockInfo
    let store: S3StateStore
    let keys: ClusterKeys
    nonisolated let lease: Lease
    var phase = SessionPhase.empty
    /// Serializes writes.
    let queue = WorkQueue()

    // The stored state document.
    var stored: S3Object?
    /// The sequence number of the last record in the stored document.
    var foldedSequence = 0
    /// A document write whose outcome is unknown, with the sequence number of its last record.
    var unanswered: (bytes: [UInt8], sequence: Int)?

    // The journal. See S3StateSession+Journal.swift.
    var segments: [String] = []
    /// The prefix for segments that continue the stored document.
    var segmentFolder = ""
    var journalSize = 0
    var pending: [PendingRecord] = []
    var isFlushing = false
    var tail = JournalTail()
    var failure: SlipwayError?
    /// The number of journal segments written.
    var puts = 0

    /// The stored secrets, as last read or written.
    private var secretsObject: S3Object?
    private var hasReadSecrets = false
    private var logs: [S3RunLog] = []

    init(store: S3StateStore, cluster: String, keys: ClusterKeys, lease: Lease) {
        self.store = store
        self.cluster = cluster
        self.keys = keys
        self.lease = lease
        owner = lease.owner
    }

    var objects: any ObjectStore { store.objects }

    public var state: ClusterState? { phase.state }

    public var unfinishedSteps: [String] { phase.unfinishedSteps }

    /// Checks the lease. Required before any change that could conflict with another holder.
    public func ensureHeld(for call: Duration) async throws { try await lease.ensure(for: call) }

    public nonisolated var leaseLength: Duration? { lease.length }

    /// Loads the state, and folds any records that the previous run left in the journal.
    func open() async throws {
        switch try await store.load(keys, name: cluster) {
        case .nothing: break
        case .removed:
            // Finish an interrupted removal.
            try await purge()
        case .state(let loaded):
            segments = loaded.segments
            begin(loaded.document, stored: loaded.object, foldedSequence: loaded.foldedSequence)
            segmentFolder = loaded.segmentFolder
            if loaded.document.body.sequence > loaded.foldedSequence {
                try await fold()
            } else {
                try await dropSegments()
            }
        }
    }

    func begin(_ document: StateDocument, stored object: S3Object, foldedSequence: Int) {
        adopt(document)
        stored = object
        self.foldedSequence = foldedSequence
    }

    public func create(_ initial: ClusterState) async throws {
        try phase.checkMayBegin(initial, cluster: cluster, doing: "creating the state")
        if var loss = try await store.loss(keys, name: cluster) {
            loss.code = .refused
            loss.doing = "creating the state"
            throw loss
        }
        try await begin(StateDocument(initial), doing: "creating the state")
    }

    /// Writes the first document, which has no journal yet.
    func begin(_ document: StateDocument, doing: String) async throws {
        let bytes = try document.bytes()
        try await lease.verify()
        guard let etag = try await objects.putUnique(keys.state, bytes, if: .absent) else { throw writeConflict(doing) }
        begin(document, stored: S3Object(bytes: bytes, etag: etag), foldedSequence: document.body.sequence)
        segmentFolder = keys.segments(continuing: document)
    }

    // MARK: Secrets

    private func readSecrets() async throws -> S3Object? {
        if !hasReadSecrets {
            secretsObject = try await objects.get(keys.secrets)
            hasReadSecrets = true
        }
        return secretsObject
    }

    @discardableResult
    public func prepareKey() async throws -> KeyInfo { try await store.seal(for: cluster, own: try await readSecrets()?.bytes).use }

    public func secrets() async throws -> [String: Secret]? {
        let lineage: String?
        switch phase {
        case .live(let document): lineage = document.state.lineage
        case .empty: lineage = nil
        case .removed: return nil
        case .released: throw misuse("reading the secrets")
        }
        guard let object = try await readSecrets() else { return nil }
        return try await store.open(object.bytes, cluster: cluster, lineage: lineage)
    }

    @discardableResult
    public func saveSecrets(_ secrets: [String: Secret]) async throws -> KeyInfo {
        guard case .live(let document) = phase else { throw misuse("saving the secrets") }
        return try await seal(secrets, lineage: document.state.lineage)
    }

    func seal(_ secrets: [String: Secret], lineage: String) async throws -> KeyInfo {
        let before = try await readSecrets()
        let copy = try await objects.head(keys.secretsCopy)
        let seal = try await store.seal(for: cluster, own: before?.bytes)
        store.key.observer(secrets, cluster)
        let bytes = try SecretsDocument(sealing: secrets, lineage: lineage, with: seal).bytes()
        try await lease.verify()
        let condition: S3Condition = before.map { .matches(etag: $0.etag) } ?? .absent
        guard let etag = try await objects.putUnique(keys.secrets, bytes, if: condition) else { throw writeConflict("saving the secrets") }
        secretsObject = S3Object(bytes: bytes, etag: etag)
        try await keepCopy(of: bytes, over: copy)
        return seal.use
    }

    /// Writes a copy of the secrets, because damage rarely hits both objects. This write is conditional too, so a process that lost its
    /// lock can't bring back an old copy.
    private func keepCopy(of bytes: [UInt8], over copy: S3Object?) async throws {
        let condition: S3Condition = copy.map { .matches(etag: $0.etag) } ?? .absent
        guard try await objects.putUnique(keys.secretsCopy, bytes, if: condition) != nil else {
            throw writeConflict("keeping a copy of the secrets")
        }
    }

    // MARK: Logs

    public func runLog(_ id: String) async throws -> any RunLog {
        if case .released = phase { throw misuse("opening the log of run \(id)") }
        try FileName.check(id, "run")
        let log = S3RunLog(objects: objects, keys: keys, id: id, owner: RunOwner(owner))
        logs.append(log)
        return log
    }

    // MARK: Removal and release

    public func remove() async throws {
        try await flushAll()
        let uid: String
        let condition: S3Condition
        switch phase {
        case .empty:
            uid = "lost-\(owner.id)"
            condition = .absent
        case .live(let document):
            uid = document.state.uid
            condition = .matches(etag: stored?.etag ?? "")
        case .removed: return
        case .released: throw misuse("removing the state")
        }
        try await lease.verify()
        // The tombstone removes the cluster atomically. Leftovers from a crash are purged when the next lock is taken.
        guard try await objects.putUnique(keys.state, Tombstone.bytes(uid: uid, by: owner), if: condition) != nil else {
            throw writeConflict("removing the state")
        }
        phase = .removed
        try await purge()
        phase = .removed
    }

    /// Removes everything but the lock and the logs. The secrets go first, and the tombstone last.
    private func purge() async throws {
        let journal = try await objects.list(keys.journal, delimiter: nil).entries.map(\.key)
        let history = try await objects.list(keys.history, delimiter: nil).entries.map(\.key)
        try await lease.ensure(for: S3Bucket.timeout)
        try await objects.delete([keys.secrets] + journal + history)
        try await objects.delete([keys.state])
        phase = .empty
        stored = nil
        segments = []
        secretsObject = nil
        hasReadSecrets = true
    }

    public func release() async {
        switch phase {
        case .released: return
        case .live:
            // If folding fails, the journal still has everything.
            try? await flushAll()
            try? await checkpoint()
        case .empty, .removed: break
        }
        phase = .released
        for log in logs { await log.close() }
        await lease.release()
    }

    public func abandon() async {
        phase = .released
        lease.stop()
    }

    /// Returns the error for a failed conditional write: another process wrote although this one holds the lock.
    func writeConflict(_ doing: String) -> SlipwayError {
        SlipwayError(
            .tryAgain, at: Address(.state, cluster), doing: doing, cause: "another process wrote in between; this change was not stored",
            hint: "run the same command again to resume")
    }
}
