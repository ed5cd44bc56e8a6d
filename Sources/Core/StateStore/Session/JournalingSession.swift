import ClusterModel

import struct Foundation.Date

/// How both kinds of session number their journal records and apply them. Each decides for itself when to write records, and how to make
/// them durable.
protocol JournalingSession: Actor {
    nonisolated var cluster: String { get }
    var phase: SessionPhase { get set }
    var tail: JournalTail { get set }
    /// The failure that prevents further writes.
    var failure: SlipwayError? { get set }

    func seal(_ secrets: [String: Secret], lineage: String) async throws -> KeyInfo
    func fold() async throws
}

extension JournalingSession {
    /// Makes the document the current one. The next record continues it.
    func adopt(_ document: StateDocument) {
        phase = .live(document)
        tail = JournalTail(document)
    }

    /// Returns the next record. The caller must queue it before suspending, so that records are written in sequence.
    func nextRecord(change: StateChange?, mark: JournalMark?, time: Date) throws -> PendingRecord {
        guard case .live(let document) = phase else { throw misuse("recording a change") }
        if let failure { throw failure }
        return try tail.next(change: change, mark: mark, lineage: document.state.lineage, time: time)
    }

    /// Applies records that have been written to the document.
    func apply(_ batch: [PendingRecord]) {
        guard case .live(var document) = phase else { return }
        phase = .empty  // Keeps the document uniquely referenced, to avoid a copy.
        for entry in batch { document.apply(entry.record) }
        phase = .live(document)
    }

    func misuse(_ doing: String) -> SlipwayError { phase.misuse(doing, cluster: cluster) }

    /// Replaces the live state with a rebuilt one of the same cluster.
    func succeed(with state: ClusterState, _ secrets: [String: Secret]) async throws -> KeyInfo {
        let use = try await seal(secrets, lineage: state.lineage)
        try await fold()
        guard let document = phase.followed(by: state) else { throw misuse("rebuilding the state") }
        adopt(document)
        do {
            try await fold()
        } catch {
            // Further records wouldn't be consistent with the stored document.
            failure = failure ?? SlipwayError(wrapping: error, doing: "rebuilding the state")
            throw error
        }
        return use
    }
}
