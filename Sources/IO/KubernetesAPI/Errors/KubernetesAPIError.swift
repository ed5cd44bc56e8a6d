/// The cause of a failed API call, without the context of the operation.
enum KubernetesAPIError: Error, Sendable, Equatable {
    /// No connection could be established.
    case unreachable(String)
    /// One side rejected the other's certificate, or the server doesn't speak TLS.
    case untrusted(String)
    /// The complete response didn't arrive in time.
    case timedOut(Duration)
    /// The connection broke, or the response wasn't HTTP.
    case interrupted(String)
    /// The API responded with a status other than 2xx.
    case refused(HTTPFailure)
    /// The response isn't a valid Kubernetes response.
    case unreadable(String)
    /// The response exceeds the size limit.
    case tooLarge(Int)
    /// The API doesn't serve this kind of object.
    case unserved(String)
    /// The request is invalid and can't be sent.
    case impossible(String)
    /// The client was closed.
    case closed

    /// Whether the same request can succeed later.
    var isTransient: Bool {
        switch self {
        case .unreachable, .timedOut, .interrupted: true
        case .refused(let failure): failure.isTransient
        case .untrusted, .unreadable, .tooLarge, .unserved, .impossible, .closed: false
        }
    }

    /// The delay that the API requests before the next attempt.
    var retryAfter: Duration? { if case .refused(let failure) = self { failure.retryAfter } else { nil } }
}
