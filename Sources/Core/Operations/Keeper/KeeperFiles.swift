import ClusterModel
import Foundation
import Planning
import StateStore

/// What keepers and people tell each other of one cluster. It is apart from the state, so programs without a keeper never meet it.
/// Each file has one kind of writer, as these files are written without conditions.
struct KeeperFiles: Sendable {
    private enum File: String, CaseIterable {
        /// By the keeper that works.
        case status = "status.json"
        /// By a keeper that has the cluster's lock.
        case history = "history.json"
        /// By people.
        case pause = "pause.json"
        /// By commands that want the keeper's lock. A change of its content is the request, so no clocks are compared and nothing is
        /// left to tidy up.
        case request
        /// By commands that have the cluster's lock. It is here because a keeper may read only its own folders.
        case notes = "notes.json"
    }

    private struct Document<Body: Codable>: Codable {
        var formatVersion = 1
        /// A new cluster of the same name inherits nothing.
        var uid: String
        var body: Body
    }

    private let cluster: String
    private let files: any KeptFiles

    init(_ cluster: String, in store: any StateStore) {
        self.cluster = cluster
        files = store.keepers
    }

    /// What a keeper's lock is taken for.
    var operation: String { "serve cluster \(cluster)" }

    /// Nil when the cluster has no keeper, or its word cannot be read: that must fail no other command.
    /// - Parameter uid: nil for any cluster of this name.
    func status(uid: String?) async -> KeeperStatus? {
        guard let status = try? await read(KeeperStatus.self, .status, uid: uid), status.phase != .ended else { return nil }
        return status
    }

    /// The same for a keeper, which must not take a store that does not answer for a cluster that nobody keeps.
    func lastStatus(uid: String) async throws -> KeeperStatus? {
        guard let bytes = try await files.read(path(.status)) else { return nil }
        return try? decode(KeeperStatus.self, bytes, of: .status, uid: uid)
    }

    func save(_ status: KeeperStatus) async throws { try await write(status, .status, uid: status.uid) }

    func history(uid: String) async throws -> KeeperHistory { try await read(KeeperHistory.self, .history, uid: uid) ?? KeeperHistory() }
    func save(_ history: KeeperHistory, uid: String) async throws { try await write(history, .history, uid: uid) }

    /// The end of a pause that lasts now.
    func pause(uid: String, at now: Date) async throws -> Date? {
        guard let end = try await read(Date.self, .pause, uid: uid), end > now else { return nil }
        return end
    }

    func pause(until end: Date, uid: String) async throws { try await write(end, .pause, uid: uid) }
    func notes(uid: String) async throws -> ClusterNotes? { try await read(ClusterNotes.self, .notes, uid: uid) }

    func save(_ notes: ClusterNotes, uid: String) async throws { try await write(notes, .notes, uid: uid) }

    func removeNotes() async throws { try await files.remove([path(.notes)]) }

    func resume() async throws { try await files.remove([path(.pause)]) }

    func request() async throws -> [UInt8] { try await files.read(path(.request)) ?? [] }
    func request(_ token: String) async throws { try await files.write(path(.request), Array("\(token)\n".utf8)) }

    /// Writes nothing if there are no files.
    func removeAll() async throws {
        let there: [String] = try await files.list(cluster)
        try await files.remove(File.allCases.map { path($0) }.filter { there.contains($0) })
    }

    private func path(_ file: File) -> String { "\(cluster)/\(file.rawValue)" }

    private func read<Body: Codable>(_ type: Body.Type, _ file: File, uid: String?) async throws -> Body? {
        guard let bytes = try await files.read(path(file)) else { return nil }
        return try decode(type, bytes, of: file, uid: uid)
    }

    private func decode<Body: Codable>(_ type: Body.Type, _ bytes: [UInt8], of file: File, uid: String?) throws -> Body? {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        guard let document = try? decoder.decode(Document<Body>.self, from: Data(bytes)), document.formatVersion == 1 else {
            throw SlipwayError(
                .refused, at: Address(.state, cluster), doing: "reading \(files.location)/\(path(file))",
                cause: "it is damaged, or a newer Slipway wrote it", hint: "use that Slipway, or move the file away")
        }
        return uid == nil || uid == document.uid ? document.body : nil
    }

    private func write<Body: Codable>(_ body: Body, _ file: File, uid: String) async throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.dateEncodingStrategy = .iso8601
        let bytes = Array(try encoder.encode(Document(uid: uid, body: body)))
        try await files.write(path(file), bytes + [UInt8(ascii: "\n")])
    }
}
