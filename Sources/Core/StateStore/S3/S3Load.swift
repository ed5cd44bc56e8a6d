import AWSAPI
import ClusterModel

/// The state loaded from a cluster's objects, with the journal applied.
struct S3LoadedState: Sendable {
    var document: StateDocument
    /// The sequence number of the last record in the stored document.
    var foldedSequence: Int
    var object: S3Object
    /// The prefix of the segments that continue the stored document.
    var segmentFolder: String
    /// The keys of all segments, including those of earlier documents.
    var segments: [String]
}

enum S3LoadResult: Sendable {
    case nothing
    /// The cluster was removed, but its remaining objects haven't been purged yet.
    case removed
    case state(S3LoadedState)
}

extension S3StateStore {
    /// Returns a consistent snapshot of the state document and the journal.
    ///
    /// No lock is needed. The journal is listed first, so each listed record is either in the document read afterwards or in a segment that
    /// still exists. A missing segment was folded in the meantime, and the read starts over.
    func load(_ keys: ClusterKeys, name: String) async throws -> S3LoadResult {
        for attempt in 0..<100 {
            let listed = try await objects.list(keys.journal, delimiter: nil).entries.map(\.key).sorted()
            guard let object = try await objects.get(keys.state) else { return .nothing }
            if Tombstone.matches(object.bytes) { return .removed }
            var document = try read(object.bytes, named: keys.state, keys, name)
            let folder = keys.segments(continuing: document)
            let needed = listed.filter { $0.hasPrefix(folder) }
            let bodies = try await objects.get(needed).map { $0?.bytes }
            guard bodies.allSatisfy({ $0 != nil }) else {
                if attempt > 3 { try await context.sleep(.milliseconds(50)) }
                continue
            }
            let folded = document.body.sequence
            for (key, body) in zip(needed, bodies.compactMap(\.self)) { try replay(body, named: key, on: &document, keys, name) }
            return .state(
                S3LoadedState(document: document, foldedSequence: folded, object: object, segmentFolder: folder, segments: listed))
        }
        throw SlipwayError.stateKeptChanging(name)
    }

    private func read(_ bytes: [UInt8], named key: String, _ keys: ClusterKeys, _ name: String) throws -> StateDocument {
        do {
            return try StateDocument(bytes)
        } catch let damage as StateDamage {
            throw refusal(damage, key, whole: nil, keys, name)
        }
    }

    private func replay(
        _ bytes: [UInt8], named key: String, on document: inout StateDocument, _ keys: ClusterKeys, _ name: String
    ) throws {
        do {
            let segment = try Journal(bytes)
            // S3 writes are atomic, so a truncated segment is corruption, not an incomplete write.
            guard !segment.isTorn else {
                throw StateDamage.journal(
                    line: segment.records.count + 1, sequence: segment.records.last.map { $0.sequence + 1 }, cause: "its end is missing")
            }
            try document.replay(segment)
        } catch let damage as StateDamage {
            throw refusal(damage, key, whole: document.state.serial, keys, name)
        }
    }

    /// Returns an error that describes the damage and points to earlier states.
    private func refusal(_ damage: StateDamage, _ key: String, whole serial: Int?, _ keys: ClusterKeys, _ name: String) -> SlipwayError {
        let cause: String
        var hint: Advice = "earlier states are below \(url(keys.history))"
        switch damage {
        case .newer(let text):
            cause = text
            hint = "use the version of Slipway that wrote it, or a newer one; nothing was changed"
        case .document(let text): cause = "\(url(key)) is damaged: \(text)"
        case .journal(let line, let sequence, let text):
            cause = "record \(sequence.map(String.init) ?? "?") in line \(line) of \(url(key)) is damaged: \(text)"
            if let serial { hint = "everything before it is intact, up to serial \(serial); \(hint)" }
        }
        return SlipwayError(.refused, at: Address(.state, name), doing: "reading the state", cause: cause, hint: hint)
    }

    /// Returns the cluster's objects other than its state document, lock and logs.
    func traces(_ keys: ClusterKeys) async throws -> [String] {
        let listing = try await objects.list(keys.root, delimiter: "/")
        // SeaweedFS lists an emptied folder as a prefix for a while, so a prefix alone proves nothing.
        func hasObjects(below prefix: String) async throws -> Bool {
            guard listing.prefixes.contains(prefix) else { return false }
            return try await !objects.list(prefix, delimiter: nil).entries.isEmpty
        }
        var traces: [String] = []
        if try await hasObjects(below: keys.journal) { traces.append("journal/") }
        if listing.entries.contains(where: { $0.key == keys.secrets }) { traces.append(StoreNames.secrets) }
        if try await hasObjects(below: keys.history) { traces.append("history/") }
        return traces
    }

    /// Returns the lost-state error for a cluster without a state document, or nil if it has no other objects either.
    func loss(_ keys: ClusterKeys, name: String) async throws -> SlipwayError? {
        let traces = try await traces(keys)
        guard !traces.isEmpty else { return nil }
        let backup = try await newestGoodBackup(keys).map { (place: url($0.key), serial: $0.serial) }
        return .lostState(name, at: url(keys.state), traces: traces, backup: backup)
    }

    func newestGoodBackup(_ keys: ClusterKeys) async throws -> (key: String, serial: Int)? {
        for key in keys.states(in: try await objects.list(keys.history, delimiter: nil).entries).reversed() {
            if let bytes = try await objects.get(key)?.bytes, let document = try? StateDocument(bytes) {
                return (key, document.state.serial)
            }
        }
        return nil
    }
}

/// The marker that replaces the state document while a removed cluster's objects are deleted. Writing it removes the cluster atomically.
enum Tombstone {
    private static let head = #"{"formatVersion":1,"removed":""#

    static func bytes(uid: String, by owner: LockInfo) -> [UInt8] { Array("\(head)\(uid)\",\"by\":\"\(owner.id)\"}\n".utf8) }

    static func matches(_ bytes: [UInt8]) -> Bool { bytes.starts(with: Array(head.utf8)) }

    /// The maximum size of a tombstone, in bytes.
    static let largest = 512
}
