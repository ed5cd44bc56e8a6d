import Synchronization

/// Since when each lock has been seen unchanged. Where the service does not say what time it is, a lock that does not change for its
/// length has ended. This outlasts a single wait, as a keeper, and a command beside one, ask for a lock in many short tries.
final class LockSightings: Sendable {
    private struct Sighting: Sendable {
        var etag: String
        var since: Duration
    }

    private let byCluster = Mutex<[String: Sighting]>([:])

    /// Notes that the lock is seen so now.
    func age(of etag: String, cluster: String, now: Duration) -> Duration {
        byCluster.withLock { seen -> Duration in
            if let known = seen[cluster], known.etag == etag { return now - known.since }
            seen[cluster] = Sighting(etag: etag, since: now)
            return .zero
        }
    }
}
