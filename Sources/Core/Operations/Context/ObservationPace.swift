import ClusterModel

/// The time between two observations of a large cluster, or of a cloud that limits requests. On Hetzner an observation takes four of the
/// 3,600 requests an hour that Slipway shares with the cluster's controllers.
enum ObservationPace {
    /// For a command that waits: 720 requests an hour.
    private static let waiting = Duration.seconds(20)
    /// The seconds for a keeper that has nothing to do, and for one that watches a problem: 120 and 240 requests an hour.
    static let keeper: (idle: Double, busy: Double) = (120, 60)

    /// Returns how long a waiting command pauses between observations, given the pause that it would like.
    static func pause(_ wanted: Duration, on provider: CloudProvider) -> Duration {
        provider.traits.limitsRequests ? max(wanted, waiting) : wanted
    }

    /// Returns the pause after a failed health check. Each check reads all pods, so it grows by a second for every thousand.
    static func pause(afterReading pods: Int) -> Duration { .seconds(max(1, pods / 1000)) }
}
