public import ClusterModel

/// Decides whether and when a failed attempt is retried. Only transient errors are retried.
public struct RetryPolicy: Sendable, Equatable {
    /// The total number of attempts, at least 1.
    public var attempts: Int
    /// The pause before the second attempt; it doubles each time up to `longestPause`.
    public var firstPause: Duration
    public var longestPause: Duration

    /// Pauses for about half a minute in total, in addition to the time the attempts take.
    public static let standard = RetryPolicy(attempts: 6, firstPause: .seconds(1), longestPause: .seconds(10))

    /// Returns the pause after `attempt` attempts have failed with `error`, or nil to give up.
    public func pause(after error: SlipwayError, attempt: Int) -> Duration? {
        guard error.retry == .transient, attempt < attempts else { return nil }
        return min(longestPause, firstPause * (1 << min(attempt - 1, 20)))
    }
}
