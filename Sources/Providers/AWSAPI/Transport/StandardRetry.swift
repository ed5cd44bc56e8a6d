import Synchronization

/// AWS's standard retry mode: a few attempts with jittered exponential backoff. All of a client's requests share a retry quota, so that a
/// struggling service isn't flooded with retries.
final class StandardRetry: Sendable {
    static let attempts = 3
    private static let longestPause = Duration.seconds(20)
    private static let firstPause = Duration.milliseconds(200)
    private static let maxQuota = 500
    private static let price = 5
    private static let timeoutPrice = 10

    private let quota = Mutex(StandardRetry.maxQuota)
    private let random: @Sendable () -> Double

    /// - Parameter random: returns a value in 0..<1.
    init(random: @escaping @Sendable () -> Double = { .random(in: 0..<1) }) { self.random = random }

    /// Deducts one retry from the quota and returns its cost, or nil if the quota is exhausted.
    func pay(timedOut: Bool) -> Int? {
        let price = timedOut ? Self.timeoutPrice : Self.price
        return quota.withLock { quota in
            guard quota >= price else { return nil }
            quota -= price
            return price
        }
    }

    /// Refunds the cost of a successful request's last retry, or one token if it needed no retry.
    func refund(_ paid: Int?) { quota.withLock { $0 = min(Self.maxQuota, $0 + (paid ?? 1)) } }

    /// Returns the delay after `attempt`, which counts from 1.
    func pause(after attempt: Int, asked: Duration? = nil) -> Duration {
        if let asked { return min(asked, Self.longestPause) }
        return min(Self.longestPause, Self.firstPause * (1 << min(attempt - 1, 16))) * random()
    }
}
