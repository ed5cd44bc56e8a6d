import ClusterModel
import StateStore
import Synchronization

extension OperationContext {
    /// How long a keeper may take to release the lock. It finishes running steps first, and a cloud can take minutes for one.
    private static let keeperYieldTimeout = Duration.seconds(600)
    /// How often a waiting command checks who holds the lock of a cluster that has a keeper.
    private static let turn = Duration.seconds(1)

    /// Takes the lock. Waits up to `lockTimeout` for other commands, and asks a keeper to release it.
    func lock(_ cluster: String, as owner: LockInfo) async throws -> any StateSession {
        let files = KeeperFiles(cluster, in: store)
        do {
            return try await store.lock(cluster, as: owner, timeout: .zero, waiting: { _ in })
        } catch let error as SlipwayError where error.code == .tryAgain {
            if await files.status(uid: nil) != nil { return try await lock(cluster, as: owner, beforeKeeperOf: files) }
            guard lockTimeout > .zero else { throw error }
        }
        return try await store.lock(cluster, as: owner, timeout: lockTimeout, waiting: { reportWaiting(for: $0) })
    }

    private func lock(_ cluster: String, as owner: LockInfo, beforeKeeperOf files: KeeperFiles) async throws -> any StateSession {
        var forKeeper = Duration.zero
        var forOthers = Duration.zero
        var reportedHolder: LockInfo?
        let seen = Mutex<LockInfo?>(nil)
        while true {
            do {
                return try await store.lock(cluster, as: owner, timeout: Self.turn, waiting: { holder in seen.withLock { $0 = holder } })
            } catch let error as SlipwayError where error.code == .tryAgain {
                let holder = seen.withLock { $0 }
                if holder?.operation == files.operation {
                    forKeeper += Self.turn
                    guard forKeeper < max(Self.keeperYieldTimeout, lockTimeout) else { throw error }
                    // Ignore a failed write: on a full disk the keeper's pass ends by itself, and this may be the delete that frees space.
                    try? await files.request(run.randomHex(12))
                } else {
                    forOthers += Self.turn
                    guard forOthers < lockTimeout else { throw error }
                }
                if holder != reportedHolder { reportWaiting(for: holder) }
                reportedHolder = holder
            }
        }
    }

    private func reportWaiting(for holder: LockInfo?) { say("waiting for the lock" + (holder.map { ", held by \($0)" } ?? "")) }
}
