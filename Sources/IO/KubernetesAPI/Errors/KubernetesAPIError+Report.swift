import ClusterModel

extension KubernetesAPIError {
    /// Converts the error to a `SlipwayError`.
    func report(doing: String, at address: Address?, server: String) -> SlipwayError {
        SlipwayError(
            code, at: address, doing: doing, cause: cause(server: server), hint: hint,
            retry: isTransient || isConflict ? .transient : .permanent)
    }

    /// Whether the object changed since it was read. Repeating the call can't succeed, but reading the object again first can.
    private var isConflict: Bool { if case .refused(let failure) = self { failure.status == 409 } else { false } }

    /// Returns a user-facing description that names the server.
    func cause(server: String) -> String {
        switch self {
        case .unreachable(let reason), .untrusted(let reason), .interrupted(let reason): "\(server): \(reason)"
        case .timedOut(let time): "\(server): timed out after \(time.inSeconds)"
        case .refused(let failure): "\(server) answered \(failure)"
        case .unreadable(let reason): "\(server) sent an invalid response: \(reason)"
        case .tooLarge(let limit): "\(server) sent a response of more than \(limit) bytes"
        case .unserved(let kind): "\(server) does not serve \(kind)"
        case .impossible(let reason): reason
        case .closed: "the client of \(server) is closed"
        }
    }

    private var code: SlipwayError.Code {
        switch self {
        case .unreachable, .untrusted, .timedOut, .interrupted: .unreachable
        case .refused, .unreadable, .tooLarge, .unserved: .failed
        case .impossible, .closed: .bug
        }
    }

    private var hint: Advice? {
        switch self {
        case .unreachable, .timedOut, .interrupted: "check that the control plane machines are running and reachable from this host"
        case .untrusted: "check that the clocks are correct and that the credentials belong to this cluster"
        case .refused(let failure) where failure.status == 401: "the client certificate may have expired, or belong to another cluster"
        case .refused(let failure) where failure.webhook != nil:
            "the webhook \(failure.webhook ?? "") fails closed and doesn't answer: repair its server, or delete its configuration with kubectl"
        case .refused(let failure) where failure.isTransient: "try again in a moment"
        case .refused(let failure) where failure.isImmutableFieldError:
            "the object has to be re-created: save its data, delete it with kubectl, and run the same command again"
        case .unserved: "check that the cluster's Kubernetes version supports this API version and that its CRDs are installed"
        case .refused, .unreadable, .tooLarge, .impossible, .closed: nil
        }
    }
}

extension Duration {
    /// The duration formatted like `10 s` or `0.25 s`.
    fileprivate var inSeconds: String {
        let hundredths = Int((self / .milliseconds(10)).rounded())
        guard hundredths % 100 != 0 else { return "\(hundredths / 100) s" }
        return "\(Double(hundredths) / 100) s"
    }
}
