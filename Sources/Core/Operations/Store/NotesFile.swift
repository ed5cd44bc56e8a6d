import ClusterModel
import StateStore

/// A cluster's `notes.json`. It is stored with the keeper's files, because a keeper may read only its own folders.
struct NotesFile: Sendable {
    private typealias Document = KeeperJSON.Document

    var notes = ClusterNotes()
    private let cluster: ClusterIdentity
    private let stored: [UInt8]?
    /// Nil unless the file belongs to this cluster.
    private var storedNotes: ClusterNotes?

    static func paths(of cluster: String) -> [String] { [previousPath(of: cluster), path(of: cluster)] }
    private static func path(of cluster: String) -> String { "\(cluster)/notes.json" }
    private static func previousPath(of cluster: String) -> String { "\(cluster)/notes.previous.json" }

    init(of cluster: ClusterIdentity, in store: any StateStore) async throws {
        self.cluster = cluster
        stored = try await store.keepers.read(Self.path(of: cluster.name))
        guard let stored else { return }
        guard let document = try? KeeperJSON.decode(Document<ClusterNotes>.self, from: stored), document.formatVersion == 1 else {
            throw SlipwayError(
                .refused, at: Address(.state, cluster.name), doing: "reading \(store.keepers.location)/\(Self.path(of: cluster.name))",
                cause: "it is damaged, or a newer Slipway wrote it",
                hint: "use that Slipway, or replace the file with notes.previous.json from the same folder; "
                    + "if there is none, move the file away, and review the pending changes: \(slipway: "reconcile cluster \(cluster.name)")"
            )
        }
        guard document.uid == cluster.uid else { return }
        notes = document.body
        storedNotes = notes
    }

    /// Writes the notes, after a copy of the file that was read.
    /// - Throws: `.tryAgain` if the session has lost its lock on that store.
    func save(in store: any StateStore, holding session: any StateSession) async throws {
        let bytes = try KeeperJSON.encode(Document(uid: cluster.uid, body: unknownMembers().merging(try members(of: notes)) { $1 }))
        try await session.ensureHeld(for: .seconds(30))
        if let stored { try await store.keepers.write(Self.previousPath(of: cluster.name), stored) }
        try await store.keepers.write(Self.path(of: cluster.name), bytes + [UInt8(ascii: "\n")])
    }

    /// Returns the notes of a later release, which are written back as they are.
    private func unknownMembers() throws -> [String: JSONValue] {
        guard let stored, let storedNotes else { return [:] }
        let known = try members(of: storedNotes)
        return try KeeperJSON.decode(Document<[String: JSONValue]>.self, from: stored).body.filter { known[$0.key] == nil }
    }

    private func members(of notes: ClusterNotes) throws -> [String: JSONValue] {
        try KeeperJSON.decode([String: JSONValue].self, from: KeeperJSON.encode(notes))
    }
}

extension StateStore {
    func notes(of state: ClusterState) async throws -> ClusterNotes { try await NotesFile(of: state.identity, in: self).notes }
}

extension StateSession {
    /// Makes a change of the notes durable before returning.
    func note(_ change: NoteChange, in store: any StateStore) async throws {
        let state = try await known()
        var file = try await NotesFile(of: state.identity, in: store)
        let before = file.notes
        file.notes.apply(change, state: state)
        if file.notes != before { try await file.save(in: store, holding: self) }
    }
}

extension OpenCluster {
    func notes() async throws -> ClusterNotes { try await context.store.notes(of: try await session.known()) }

    func note(_ change: NoteChange) async throws { try await session.note(change, in: context.store) }
}
