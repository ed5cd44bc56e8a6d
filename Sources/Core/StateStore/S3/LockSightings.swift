import Synchronization

/// Tracks how long each lock has been unchanged. If the service doesn't report its time, a lock that is unchanged for a full lease has
/// expired. The data outlives a single wait, because a keeper, or a command next to one, requests the lock in many short attempts.
final class LockSightings: Sendable {
    private struct Sighting: Sendable {
        var etag: String
        var since: Duration
    }

    private let byCluster = Mutex<[String: Sighting]>([:])

    /// Records a sighting, and returns how long the lock has had this ETag.
    func age(of etag: String, cluster: String, now: Duration) -> Duration {
        byCluster.withLock { seen -> Duration in
            if let known = seen[cluster], known.etag == etag { return now - known.since }
            seen[cluster] = Sighting(etag: etag, since: now)
            return .zero
        }
    }
}
