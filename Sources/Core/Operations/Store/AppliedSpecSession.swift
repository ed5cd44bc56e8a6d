import ClusterModel
import StateStore

/// A session whose state has another spec than the stored one. Planners, drivers and checks all take the spec from the state, so none
/// of them can see a pending change. Everything that they record is stored as usual.
actor AppliedSpecSession: StateSession {
    private let base: any StateSession
    private let storedRelease: KubernetesVersion?
    private(set) var state: ClusterState?

    init(_ base: any StateSession, stored: ClusterState, showing spec: Cluster) {
        self.base = base
        storedRelease = stored.desired.spec.kubernetesVersion
        state = stored.showing(spec)
    }

    func record(_ change: StateChange) async throws {
        var stored = change
        // A machine without a release of its own has that of the spec, which is another one in the store while an upgrade is pending.
        let release = state?.desired.spec.kubernetesVersion
        if case .machineIntended(var entry) = change, entry.isNode, release != storedRelease {
            let version = entry.definition.version ?? release
            entry.definition.version = version == storedRelease ? nil : version
            stored = .machineIntended(entry)
        }
        try await base.record(stored)
        // An amended spec is stored with its pending changes, which must stay hidden.
        if case .desired = change, let shown = state?.desired { state?.apply(.desired(shown)) } else { state?.apply(change) }
    }

    nonisolated var cluster: String { base.cluster }
    nonisolated var owner: LockInfo { base.owner }
    nonisolated var leaseLength: Duration? { base.leaseLength }
    var unfinishedSteps: [String] { get async { await base.unfinishedSteps } }

    func create(_ initial: ClusterState) async throws { try await base.create(initial) }
    func ensureHeld(for call: Duration) async throws { try await base.ensureHeld(for: call) }
    func rebuild(_ state: ClusterState, secrets: [String: Secret]) async throws -> KeyInfo {
        try await base.rebuild(state, secrets: secrets)
    }
    func journal(_ mark: JournalMark) async throws { try await base.journal(mark) }
    func checkpoint() async throws { try await base.checkpoint() }
    func prepareKey() async throws -> KeyInfo { try await base.prepareKey() }
    func secrets() async throws -> [String: Secret]? { try await base.secrets() }
    func saveSecrets(_ secrets: [String: Secret]) async throws -> KeyInfo { try await base.saveSecrets(secrets) }
    func runLog(_ id: String) async throws -> any RunLog { try await base.runLog(id) }
    func remove() async throws { try await base.remove() }
    func release() async { await base.release() }
    func abandon() async { await base.abandon() }
}

extension ClusterState {
    /// Returns the state with another spec. Each machine keeps its release.
    func showing(_ spec: Cluster) -> ClusterState {
        var state = self
        state.keepVersions(before: spec)
        state.desired = spec
        return state
    }
}
