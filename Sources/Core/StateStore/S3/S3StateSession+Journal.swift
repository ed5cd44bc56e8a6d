import AWSAPI
public import ClusterModel

extension S3StateSession {
    public func record(_ change: StateChange) async throws {
        try await append(change: change, mark: nil)
    }

    public func journal(_ mark: JournalMark) async throws {
        if case .removed = phase { return }
        try await append(change: nil, mark: mark)
    }

    private func append(change: StateChange?, mark: JournalMark?) async throws {
        var entry = try nextRecord(change: change, mark: mark, time: store.context.now())
        guard entry.mustBeDurable else {
            // The record is written with the next one that must be durable.
            pending.append(entry)
            return
        }
        try await withCheckedThrowingContinuation { continuation in
            entry.done = continuation
            pending.append(entry)
            guard !isFlushing else { return }
            isFlushing = true
            Task { await self.flushWhileNeeded() }
        }
    }

    /// Flushes until no durable record is pending. Records that arrive during one write form the next batch.
    private func flushWhileNeeded() async {
        while pending.contains(where: \.mustBeDurable) { try? await flushAll() }
        isFlushing = false
    }

    /// Writes all pending records.
    func flushAll() async throws {
        try await queue.run { [self] in try await flush() }
    }

    /// Writes the pending records as one segment, and applies them. Must run on `queue`.
    private func flush() async throws {
        guard !pending.isEmpty else { return }
        let batch = pending
        pending = []
        do {
            try await write(batch)
        } catch {
            let failure = SlipwayError(wrapping: error, doing: "writing the journal").at(Address(.state, cluster))
            // The segment may or may not have been stored, so write nothing after it.
            self.failure = self.failure ?? failure
            for entry in batch + pending { entry.done?.resume(throwing: failure) }
            pending = []
            throw failure
        }
        for entry in batch { entry.done?.resume() }
        if segments.count > store.foldingSegments || journalSize > max(store.foldingSize, 4 * (stored?.bytes.count ?? 0)) {
            // If folding fails, the journal still has everything and the next flush retries.
            try? await foldOnQueue()
        }
    }

    private func write(_ batch: [PendingRecord]) async throws {
        if let failure { throw failure }
        guard case .live = phase, let first = batch.first?.record.sequence else { throw misuse("writing the journal") }
        let key = ClusterKeys.segment(from: first, in: segmentFolder)
        let bytes = batch.flatMap(\.line)
        try await lease.ensure(for: S3Bucket.timeout)
        guard try await objects.putUnique(key, bytes, if: .absent) != nil else { throw writeConflict("writing the journal") }
        // The next holder reads the journal after taking the lock, so it will see this segment if the lock is still ours.
        try await lease.verify()
        puts += 1
        segments.append(key)
        journalSize += bytes.count
        apply(batch)
    }

    public func checkpoint() async throws { try await fold() }

    /// Writes the document, and removes the segments that it contains.
    func fold() async throws {
        try await queue.run { [self] in
            try await flush()
            try await foldOnQueue()
        }
    }

    private func foldOnQueue() async throws {
        if let failure { throw failure }
        try await resolveUnanswered()
        guard case .live(let document) = phase, document.body.sequence > foldedSequence, let before = stored else { return }
        let bytes = try document.bytes()
        do {
            try await lease.verify()
            try await keep(before)
            unanswered = (bytes, document.body.sequence)
            guard let etag = try await objects.putUnique(keys.state, bytes, if: .matches(etag: before.etag)) else {
                throw writeConflict("writing the state")
            }
            unanswered = nil
            stored = S3Object(bytes: bytes, etag: etag)
            foldedSequence = document.body.sequence
            segmentFolder = keys.segments(continuing: document)
        } catch let error as SlipwayError where error.code == .tryAgain && error.retry == .permanent {
            failure = failure ?? error
            throw error
        }
        try await dropSegments()
        try await pruneHistory(upTo: before)
    }

    /// Checks whether a document write that got no response took effect.
    private func resolveUnanswered() async throws {
        guard let (bytes, sequence) = unanswered else { return }
        if let found = try await objects.get(keys.state), found.bytes == bytes {
            stored = found
            foldedSequence = sequence
            segmentFolder = keys.segments(continuing: try StateDocument(bytes))
        }
        unanswered = nil
    }

    /// Saves the document that is being replaced to the history, under its serial.
    private func keep(_ object: S3Object) async throws {
        guard let document = try? StateDocument(object.bytes) else { return }
        _ = try await objects.put(keys.history(serial: document.state.serial), object.bytes, if: .none)
    }

    /// - Parameter newest: The document that was saved last. Later serials belong to states abandoned by a rollback, and are set aside as
    ///   in `FileStateSession.abandonBackups`.
    private func pruneHistory(upTo newest: S3Object) async throws {
        guard let serial = try? StateDocument(newest.bytes).state.serial else { return }
        let kept = keys.states(in: try await objects.list(keys.history, delimiter: nil).entries)
        let later = kept.filter { (keys.serial(ofState: $0) ?? 0) > serial }
        for key in later {
            guard let object = try await objects.get(key) else { continue }
            _ = try await objects.put(keys.abandoned(key, id: owner.id), object.bytes, if: .none)
        }
        let old = later + kept.dropLast(later.count).dropLast(StoreNames.maxBackups)
        if !old.isEmpty { try await objects.delete(old) }
    }

    /// Removes the journal's segments, all of which the document contains.
    func dropSegments() async throws {
        guard !segments.isEmpty else { return }
        try await objects.delete(segments)
        segments = []
        journalSize = 0
    }
}
