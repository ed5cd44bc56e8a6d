import ClusterModel
import Foundation
import Planning
import StateStore

/// The files through which keepers and users coordinate on one cluster. They are separate from the state, so versions without a keeper
/// never read them. Each file has one kind of writer, because the writes are unconditional.
struct KeeperFiles: Sendable {
    private enum File: String, CaseIterable {
        /// Written by the active keeper.
        case status = "status.json"
        /// Written by a keeper that holds the cluster's lock.
        case history = "history.json"
        /// Written by users.
        case pause = "pause.json"
        /// Written by commands that want the keeper's lock. Any change of content is a request, so there are no clocks to compare and
        /// nothing to clean up.
        case request
    }

    private let cluster: String
    private let files: any FileStorage

    init(_ cluster: String, in store: any StateStore) {
        self.cluster = cluster
        files = store.keepers
    }

    /// The operation name in a keeper's lock.
    var operation: String { "serve cluster \(cluster)" }

    /// Returns the keeper's status, or nil if there is no keeper. An unreadable status is nil too, so that it fails no other command.
    /// - Parameter uid: nil for any cluster of this name.
    func status(uid: String?) async -> KeeperStatus? {
        guard let status = try? await read(KeeperStatus.self, .status, uid: uid), status.phase != .ended else { return nil }
        return status
    }

    /// Reads the status while `read` runs, which saves a round trip on S3. The status may belong to an earlier cluster with this name.
    func status<Value: Sendable>(alongside read: () async throws -> Value) async throws -> (Value, KeeperStatus?) {
        try await withChildTasks { (tasks: inout TaskGroup<Void>) async throws -> (Value, KeeperStatus?) in
            let status = tasks.start { await self.status(uid: nil) }
            return (try await read(), await status.value)
        }
    }

    /// Returns the last status for a keeper. Throws if the store is unreachable, which must not be mistaken for having no keeper.
    func lastStatus(uid: String) async throws -> KeeperStatus? {
        guard let bytes = try await files.read(path(.status)) else { return nil }
        return try? decode(KeeperStatus.self, bytes, of: .status, uid: uid)
    }

    func save(_ status: KeeperStatus) async throws { try await write(status, .status, uid: status.uid) }

    func history(uid: String) async throws -> KeeperHistory { try await read(KeeperHistory.self, .history, uid: uid) ?? KeeperHistory() }
    func save(_ history: KeeperHistory, uid: String) async throws { try await write(history, .history, uid: uid) }

    /// Returns the end of the current pause, or nil if there is none.
    func pause(uid: String, at now: Date) async throws -> Date? {
        guard let end = try await read(Date.self, .pause, uid: uid), end > now else { return nil }
        return end
    }

    func pause(until end: Date, uid: String) async throws { try await write(end, .pause, uid: uid) }

    func resume() async throws { try await files.remove([path(.pause)]) }

    func request() async throws -> [UInt8] { try await files.read(path(.request)) ?? [] }
    func request(_ token: String) async throws { try await files.write(path(.request), Array("\(token)\n".utf8)) }

    /// Removes the cluster's keeper files and notes. Writes nothing if there are none.
    func removeAll() async throws {
        let there: [String] = try await files.list(cluster)
        try await files.remove((File.allCases.map { path($0) } + NotesFile.paths(of: cluster)).filter { there.contains($0) })
    }

    private func path(_ file: File) -> String { "\(cluster)/\(file.rawValue)" }

    private func read<Body: Codable>(_ type: Body.Type, _ file: File, uid: String?) async throws -> Body? {
        guard let bytes = try await files.read(path(file)) else { return nil }
        return try decode(type, bytes, of: file, uid: uid)
    }

    private func decode<Body: Codable>(_ type: Body.Type, _ bytes: [UInt8], of file: File, uid: String?) throws -> Body? {
        guard let document = try? KeeperJSON.decode(KeeperJSON.Document<Body>.self, from: bytes), document.formatVersion == 1 else {
            throw SlipwayError(
                .refused, at: Address(.state, cluster), doing: "reading \(files.location)/\(path(file))",
                cause: "it is damaged, or a newer Slipway wrote it", hint: "use that Slipway, or move the file away")
        }
        return uid == nil || uid == document.uid ? document.body : nil
    }

    private func write<Body: Codable>(_ body: Body, _ file: File, uid: String) async throws {
        let bytes = try KeeperJSON.encode(KeeperJSON.Document(uid: uid, body: body))
        try await files.write(path(file), bytes + [UInt8(ascii: "\n")])
    }
}
