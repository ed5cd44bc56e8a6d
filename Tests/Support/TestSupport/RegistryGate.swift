import Synchronization

/// Guards a `ReleaseServer`'s registry as Docker Hub does: with tokens that expire, and a limit on the manifests that it sends.
public final class RegistryGate: Sendable {
    private let requestsPerToken: Int
    private let pullLimit: Int
    private let state = Mutex((tokens: [String: Int](), pulls: 0))

    /// - Parameter requestsPerToken: Takes the place of a token's lifetime, so that no test waits.
    public init(requestsPerToken: Int = 100, pullLimit: Int = 100) {
        self.requestsPerToken = requestsPerToken
        self.pullLimit = pullLimit
    }

    /// The GET requests for manifests that have been let through. Docker Hub doesn't count HEAD requests.
    public var pulls: Int { state.withLock { $0.pulls } }

    /// Returns nil for a request that the server should answer.
    public func answer(_ request: LoopbackServer.Request) -> LoopbackServer.Response? {
        state.withLock { state in
            if request.path.hasPrefix("/token") {
                let token = "t0ken-\(state.tokens.count)"
                state.tokens["Bearer \(token)"] = requestsPerToken
                return .ok(#"{"token": "\#(token)", "expires_in": 300}"#)
            }
            guard request.path.contains("/v2/") else { return nil }
            let login = request.headers["authorization"] ?? ""
            guard let left = state.tokens[login], left > 0 else {
                let realm = "http://\(request.headers["host"] ?? "")/token"
                let problem = login.isEmpty ? "" : #",error="invalid_token""#
                return .status(#"401 Unauthorized\#r\#nWWW-Authenticate: Bearer realm="\#(realm)",service="registry.example"\#(problem)"#)
            }
            state.tokens[login] = left - 1
            guard request.path.contains("/manifests/"), request.method == "GET" else { return nil }
            guard state.pulls < pullLimit else { return .status("429 Too Many Requests\r\nRetry-After: 21600") }
            state.pulls += 1
            return nil
        }
    }
}
