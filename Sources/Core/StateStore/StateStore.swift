public import ClusterModel

public import struct Foundation.Date

/// Persistent storage for each cluster's state, secrets, lock and run logs. Reads take no lock and see the state at some moment during the
/// call. Only reading secrets needs the key.
public protocol StateStore: Sendable {
    /// The store's URL, for example `file:///srv/slipway`. It is used in resource tags.
    var location: String { get }

    /// Returns the unique ID of a store whose URL may not be unique. Nil if the store has none, or until the first lock creates it.
    func id() async throws -> String?

    /// Returns the sorted names of the clusters that have any data in the store.
    func clusters() async throws -> [String]

    /// Returns the current state, or nil if there is no such cluster. Throws `.notFound` if the state document is missing but other files
    /// remain, and `.refused` if the data is damaged or has a newer format.
    func readState(_ cluster: String) async throws -> ClusterState?

    /// Returns the current secrets, or nil if none were saved. Throws `.notFound` if the key is missing, and `.refused` if it is the wrong
    /// key.
    func readSecrets(_ cluster: String) async throws -> [String: Secret]?

    /// Takes a cluster's lock and reads its state. The cluster doesn't have to exist yet. Waits up to `timeout`, or not at all if that is
    /// zero, and first calls `waiting` once with the holder, if known.
    /// - Throws: `.tryAgain` with the holder's details; `.refused` as `readState` does; `CancellationError` if cancelled or interrupted
    ///   while waiting.
    func lock(
        _ cluster: String, as owner: LockInfo, timeout: Duration, waiting: @Sendable (LockInfo?) -> Void
    ) async throws -> any StateSession

    /// Removes the lock with exactly this ID. Throws `.refused` if the ID differs or the lock can't be taken from a live holder, and
    /// `.notFound` if there is no lock.
    @discardableResult
    func breakLock(_ cluster: String, id: String) async throws -> BrokenLock

    /// Returns the retained states, oldest first and ending with the current one. Empty if there is no such cluster. Throws as `readState`
    /// does.
    func history(_ cluster: String) async throws -> [HistoryEntry]

    /// Cluster backups, which outlive their clusters.
    var backups: any FileStorage { get }

    /// The image archives that users have loaded.
    var images: any FileStorage { get }

    /// The keepers' records about the clusters that they watch.
    var keepers: any FileStorage { get }

    /// Returns the cluster's secrets in their stored, encrypted form, or nil if none were saved.
    func sealedSecrets(_ cluster: String) async throws -> [UInt8]?

    /// Returns the store's spare copy of the sealed secrets, which is from the last save or the one before it.
    func spareSecrets(_ cluster: String) async throws -> [UInt8]?

    /// Decrypts data returned by `sealedSecrets`. Throws as `readSecrets` does.
    func openSecrets(_ sealed: [UInt8], cluster: String) async throws -> [String: Secret]

    /// Encrypts values with the key of the cluster's secrets, for `openSecrets`, and stores nothing. A key is created as by `prepareKey`.
    func seal(_ values: [String: Secret], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo)

    /// Re-encrypts data returned by `sealedSecrets` with the store's current key. Throws as `readSecrets` does.
    func resealSecrets(_ sealed: [UInt8], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo)

    /// Returns the IDs of the runs that have a log, oldest first if the IDs begin with a time.
    func runs(_ cluster: String) async throws -> [String]

    /// Returns the events that a run has written so far. Throws `.notFound` if there is no such run.
    func runEvents(_ cluster: String, run: String) async throws -> [RunEvent]

    /// Returns a run's first and last event, at a cost that doesn't grow with its log. Throws as `runEvents` does.
    func runExcerpt(_ cluster: String, run: String) async throws -> RunExcerpt

    /// Returns the lock's holder, or nil if the lock is free or its holder has died. Never waits for the lock.
    func lockHolder(_ cluster: String) async throws -> LockInfo?
}

/// A lock that was removed.
public struct BrokenLock: Sendable, Equatable {
    public var holder: LockInfo
    /// How long a live holder may keep running before it notices. Nil if it is known to be dead or its lease had expired.
    public var mayActFor: Duration?
}

/// A state in a store's history.
public struct HistoryEntry: Sendable, Equatable {
    public var state: ClusterState
    /// The time it was written. Nil for the current state, part of which may still be in the journal.
    public var written: Date?
}

extension StateStore {
    public func id() async throws -> String? { nil }
}

extension StateSession {
    /// Releases the lock after `body`, also when that throws.
    public func releasing<Result: Sendable>(after body: () async throws -> Result) async throws -> Result {
        do {
            let result = try await body()
            await release()
            return result
        } catch {
            await release()
            throw error
        }
    }
}
