public import ClusterModel
import Glibc
import HostFiles

extension FileStateSession {
    public func record(_ change: StateChange) async throws {
        try await append(change: change, mark: nil)
    }

    public func journal(_ mark: JournalMark) async throws {
        if case .removed = phase { return }
        try await append(change: nil, mark: mark)
    }

    private func append(change: StateChange?, mark: JournalMark?) async throws {
        var entry = try nextRecord(change: change, mark: mark, time: store.context.now())
        try await withCheckedThrowingContinuation { continuation in
            entry.done = continuation
            pending.append(entry)
            // The flush runs after the appends that are already queued, and writes them as one batch.
            if pending.count == 1 { Task { self.flush() } }
        }
    }

    /// Writes the pending records with a single sync, and applies them.
    func flush() {
        guard !pending.isEmpty else { return }
        let batch = pending
        pending = []
        do {
            try write(batch)
        } catch {
            let failure = (error as? SlipwayError ?? SlipwayError(.failed, doing: "writing the journal", cause: "\(error)"))
                .at(Address(.state, cluster))
            self.failure = failure
            for entry in batch { entry.done?.resume(throwing: failure) }
            return
        }
        for entry in batch { entry.done?.resume() }
        // If folding fails, the journal still has everything and the next flush retries.
        if journalSize > max(store.foldingSize, 4 * documentSize) { try? fold() }
    }

    private func write(_ batch: [PendingRecord]) throws {
        if let failure { throw failure }
        guard case .live = phase, let journalFile else { throw misuse("writing the journal") }
        try checkLock()
        let bytes = batch.flatMap(\.line)
        do {
            try files.write(bytes, to: journalFile, folder.journal)
            if batch.contains(where: \.mustBeDurable) {
                try files.sync(journalFile, folder.journal)
                countSync()
            }
        } catch {
            // The batch may be partly on disk. Truncate it if possible, and write nothing after it.
            ftruncate(journalFile.number, off_t(journalSize))
            throw error
        }
        journalSize += bytes.count
        apply(batch)
    }

    public func checkpoint() throws { try fold() }

    /// Writes the document and starts an empty journal, if there is anything to fold.
    func fold() throws {
        flush()
        if let failure { throw failure }
        guard case .live(let document) = phase, document.body.sequence > foldedSequence else { return }
        try writeDocument()
        try startJournal()
    }

    func writeDocument() throws {
        guard case .live(let document) = phase else { return }
        try checkLock()
        let bytes = try document.bytes()
        try files.createFolder(folder.backups)
        try files.replace(folder.state, bytes) { try keepBackup() }
        foldedSequence = document.body.sequence
        documentSize = bytes.count
        try pruneBackups()
    }

    /// Saves the document on disk as a backup named after its serial.
    private func keepBackup() throws {
        guard let bytes = try files.read(folder.state), let document = try? StateDocument(bytes) else { return }
        let backup = folder.backup(serial: document.state.serial)
        let isNew: Bool
        do {
            isNew = try files.link(folder.state, backup)
        } catch {
            // Not every file system supports hard links.
            isNew = try files.createOnce(backup, bytes)
        }
        // Serials are reused after a user restores an earlier state, so an existing backup may differ.
        if !isNew, try files.read(backup) != bytes { try files.replace(backup, bytes) }
    }

    /// Renames backups that are newer than a restored state, so that they neither appear in its history nor collide with its successors.
    /// They are kept for inspection.
    func abandonBackups(after serial: Int) throws {
        for name in try folder.backupNames(files) {
            guard let later = StoreNames.serial(ofBackup: name), later > serial else { return }
            try files.rename("\(folder.backups)/\(name)", "\(folder.backups)/\(StoreNames.abandoned(name, id: owner.id))")
        }
    }

    private func pruneBackups() throws {
        for name in try folder.backupNames(files).dropFirst(StoreNames.maxBackups) { try files.remove("\(folder.backups)/\(name)") }
    }

    /// Replaces the folded journal with an empty one. The old file isn't truncated, because a reader that has it open must not see it
    /// shrink.
    func startJournal() throws {
        do {
            journalFile = try files.replace(folder.journal, [])
            journalSize = 0
        } catch {
            // It is unknown whether the old or the new journal is in place.
            let failure = (error as? SlipwayError)?.at(Address(.state, cluster))
            self.failure = failure ?? SlipwayError(.failed, at: Address(.state, cluster), doing: "beginning a journal", cause: "\(error)")
            throw error
        }
    }
}
