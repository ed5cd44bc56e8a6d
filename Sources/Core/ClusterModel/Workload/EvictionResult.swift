/// The API's response to an eviction request.
public enum EvictionResult: Sendable, Equatable {
    /// The pod is terminating.
    case accepted
    /// The pod no longer exists, or a different pod has its name.
    case gone
    /// A disruption budget or a rate limit prevents the eviction for now.
    case blocked(reason: String)
    /// The API failed, for example because a webhook didn't respond.
    case failed(reason: String)
    /// The eviction can't succeed until the configuration changes, for example because two budgets cover the pod.
    case impossible(reason: String)
}
