import ClusterModel
import StateStore
import Synchronization

/// Makes a race for the lock deterministic: the first run takes the lock, the second starts waiting for it, and only then does the first
/// continue.
final class LockRace: Sendable {
    enum Moment: Sendable { case firstHasLock, secondWaits }

    private struct State {
        var reached: Set<Moment> = []
        var waiting: [Moment: [CheckedContinuation<Void, Never>]] = [:]
    }

    private let state = Mutex(State())

    func reach(_ moment: Moment) {
        let waiting = state.withLock { state in
            state.reached.insert(moment)
            return state.waiting.removeValue(forKey: moment) ?? []
        }
        for one in waiting { one.resume() }
    }

    func wait(for moment: Moment) async {
        await withCheckedContinuation { continuation in
            let isOver = state.withLock { state in
                if !state.reached.contains(moment) { state.waiting[moment, default: []].append(continuation) }
                return state.reached.contains(moment)
            }
            if isOver { continuation.resume() }
        }
    }
}

/// The store as one of the two racing runs uses it.
struct LockRaceStore: StateStore {
    enum Turn: Sendable { case first, second }

    private let base: any StateStore
    private let turn: Turn
    private let race: LockRace

    init(_ base: any StateStore, _ turn: Turn, _ race: LockRace) {
        self.base = base
        self.turn = turn
        self.race = race
    }

    func lock(
        _ cluster: String, as owner: LockInfo, timeout: Duration, waiting: @Sendable (LockInfo?) -> Void
    ) async throws -> any StateSession {
        guard turn == .first else {
            return try await base.lock(cluster, as: owner, timeout: timeout) { holder in
                waiting(holder)
                race.reach(.secondWaits)
            }
        }
        let session = try await base.lock(cluster, as: owner, timeout: timeout, waiting: waiting)
        race.reach(.firstHasLock)
        await race.wait(for: .secondWaits)
        return session
    }

    var location: String { base.location }
    var backups: any FileStorage { base.backups }
    var images: any FileStorage { base.images }
    var keepers: any FileStorage { base.keepers }
    func id() async throws -> String? { try await base.id() }
    func clusters() async throws -> [String] { try await base.clusters() }
    func readState(_ cluster: String) async throws -> ClusterState? { try await base.readState(cluster) }
    func readSecrets(_ cluster: String) async throws -> [String: Secret]? { try await base.readSecrets(cluster) }
    func sealedSecrets(_ cluster: String) async throws -> [UInt8]? { try await base.sealedSecrets(cluster) }
    func spareSecrets(_ cluster: String) async throws -> [UInt8]? { try await base.spareSecrets(cluster) }
    func openSecrets(_ sealed: [UInt8], cluster: String) async throws -> [String: Secret] {
        try await base.openSecrets(sealed, cluster: cluster)
    }
    func seal(_ values: [String: Secret], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        try await base.seal(values, cluster: cluster)
    }
    func resealSecrets(_ sealed: [UInt8], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        try await base.resealSecrets(sealed, cluster: cluster)
    }
    func breakLock(_ cluster: String, id: String) async throws -> BrokenLock { try await base.breakLock(cluster, id: id) }
    func history(_ cluster: String) async throws -> [HistoryEntry] { try await base.history(cluster) }
    func runs(_ cluster: String) async throws -> [String] { try await base.runs(cluster) }
    func runEvents(_ cluster: String, run: String) async throws -> [RunEvent] { try await base.runEvents(cluster, run: run) }
    func runExcerpt(_ cluster: String, run: String) async throws -> RunExcerpt { try await base.runExcerpt(cluster, run: run) }
    func lockHolder(_ cluster: String) async throws -> LockInfo? { try await base.lockHolder(cluster) }
}
