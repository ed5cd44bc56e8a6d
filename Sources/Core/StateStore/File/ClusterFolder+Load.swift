import ClusterModel
import Glibc
import HostFiles

extension ClusterFolder {
    /// Returns a consistent snapshot of the state document and the journal, or nil if there is no document.
    ///
    /// No lock is needed. The document is only replaced atomically, and the journal is only appended to, or emptied after the document is
    /// replaced. So the two match if the document is unchanged after the journal was read.
    func load(_ files: FileSystem, name: String) throws -> LoadedState? {
        for attempt in 0..<1000 {
            guard let file = try files.open(state, O_RDONLY) else { return nil }
            let bytes = try files.readAll(file)
            let journalBytes = try files.read(journal) ?? []
            guard try files.isCurrent(file) else {
                if attempt > 10 { usleep(1000) }
                continue
            }
            return try fold(bytes, journalBytes, files, name)
        }
        throw SlipwayError.stateKeptChanging(name)
    }

    private func fold(_ bytes: [UInt8], _ journalBytes: [UInt8], _ files: FileSystem, _ name: String) throws -> LoadedState {
        do {
            var document = try StateDocument(bytes)
            let sequence = document.body.sequence
            let serial = document.state.serial
            try document.replay(Journal(journalBytes))
            return LoadedState(
                document: document, foldedSequence: sequence, foldedSerial: serial, documentSize: bytes.count,
                journalSize: journalBytes.count)
        } catch let damage as StateDamage {
            throw refusal(damage, (try? StateDocument(bytes)), files, name)
        }
    }

    /// Returns an error that describes the damage and names the newest intact backup.
    private func refusal(_ damage: StateDamage, _ document: StateDocument?, _ files: FileSystem, _ name: String) -> SlipwayError {
        let cause: String
        let backup = newestGoodBackup(files)
        var hint: Advice =
            backup.map { "the newest good backup is \($0.path) (serial \($0.serial))" }
            ?? "there is no good backup: move state.json and journal.jsonl away, and add --recover, which rebuilds the state from the cluster itself"
        switch damage {
        case .newer(let text):
            cause = text
            hint = "use the version of Slipway that wrote it, or a newer one; nothing was changed"
        case .document(let text):
            cause = "\(state) is damaged: \(text)"
            if backup != nil { hint += "; to go back to it, move journal.jsonl away and copy it over state.json" }
        case .journal(let line, let sequence, let text):
            let record = sequence.map { "record \($0) in" } ?? "the record in"
            cause = "\(record) line \(line) of \(journal) is damaged: \(text)"
            if let document { hint += "; state.json itself is intact at serial \(document.state.serial)" }
            hint += "; to go back to that, move journal.jsonl away"
        }
        return SlipwayError(.refused, at: Address(.state, name), doing: "reading the state", cause: cause, hint: hint)
    }

    func newestGoodBackup(_ files: FileSystem) -> (path: String, serial: Int)? {
        for name in (try? backupNames(files)) ?? [] {
            let path = "\(backups)/\(name)"
            if let bytes = try? files.read(path), let document = try? StateDocument(bytes) { return (path, document.state.serial) }
        }
        return nil
    }

    /// Returns the lost-state error for a cluster without a state document, or nil if it has no other files either.
    func loss(_ files: FileSystem, name: String) throws -> SlipwayError? {
        let traces = try traces(files)
        guard !traces.isEmpty else { return nil }
        return .lostState(name, at: state, traces: traces, backup: newestGoodBackup(files).map { ($0.path, $0.serial) })
    }
}

/// The state loaded from a cluster's folder, with the journal applied.
struct LoadedState: Sendable {
    var document: StateDocument
    /// The sequence number of the last record in the document on disk.
    var foldedSequence: Int
    /// The serial of the document on disk.
    var foldedSerial: Int
    var documentSize: Int
    var journalSize: Int
}
