/// A client's retry strategy.
enum RetryMode: Sendable, Equatable {
    /// A few retries, limited by a shared quota.
    case standard
    /// Standard retries plus client-side rate limiting.
    case adaptive
}
