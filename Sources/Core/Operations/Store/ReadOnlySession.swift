import ClusterModel
import StateStore

/// A session for a preview that takes no lock. Its state stays as it was read, and every write is a bug.
struct ReadOnlySession: StateSession {
    let cluster: String
    let owner: LockInfo
    let state: ClusterState?
    let unfinishedSteps: [String] = []
    private let store: any StateStore

    init(_ state: ClusterState, in store: any StateStore, owner: LockInfo) {
        cluster = state.name
        self.owner = owner
        self.state = state
        self.store = store
    }

    private var refusal: SlipwayError {
        SlipwayError(.bug, at: Address(.state, cluster), doing: "writing the state", cause: "a preview doesn't hold the lock")
    }

    func secrets() async throws -> [String: Secret]? { try await store.readSecrets(cluster) }

    func create(_ initial: ClusterState) async throws { throw refusal }
    func rebuild(_ state: ClusterState, secrets: [String: Secret]) async throws -> KeyInfo { throw refusal }
    func record(_ change: StateChange) async throws { throw refusal }
    func journal(_ mark: JournalMark) async throws { throw refusal }
    func checkpoint() async throws { throw refusal }
    func prepareKey() async throws -> KeyInfo { throw refusal }
    func saveSecrets(_ secrets: [String: Secret]) async throws -> KeyInfo { throw refusal }
    func runLog(_ id: String) async throws -> any RunLog { throw refusal }
    func remove() async throws { throw refusal }
    func release() async {}
    func abandon() async {}
}
