import ClusterModel
import Foundation
import Synchronization

/// One request to a service, before it is signed.
struct AWSRequest: Sendable {
    var method: String
    /// The absolute path, not percent-encoded.
    var path: String
    var query: [(name: String, value: String)] = []
    var headers: [(name: String, value: String)] = []
    var body: [UInt8] = []
    /// Timeout for a single attempt.
    var timeout: Duration
}

/// Signs and sends requests to one endpoint of one service, and retries transient failures.
final class AWSClient: Sendable {
    /// `https://HOST` or `https://HOST:PORT`, without a path.
    let server: String
    private let host: String
    /// A prefix for every request path.
    private let basePath: String
    private let region: String
    private let service: String
    private let pathStyle: CanonicalRequest.PathStyle
    private let sendsDigest: Bool
    /// The source of credentials, or nil for unsigned requests.
    private let chain: CredentialChain?
    private let transport: any AWSTransport
    private let retry: StandardRetry
    private let attempts: Int
    private let context: RunContext
    /// The rate limiter, used only in adaptive mode.
    private let rate: AdaptiveRate?
    /// Seconds by which the service's clock is ahead of this machine's.
    private let skew = Mutex<TimeInterval>(0)

    init(
        endpoint: URL, region: String, service: String, pathStyle: CanonicalRequest.PathStyle, sendsDigest: Bool, chain: CredentialChain?,
        transport: any AWSTransport, retry: StandardRetry = StandardRetry(), attempts: Int, mode: RetryMode = .standard, context: RunContext
    ) {
        let name = endpoint.host ?? ""
        let bracketed = name.contains(":") && !name.hasPrefix("[") ? "[\(name)]" : name
        // The signed host omits the default port.
        let isUsual = endpoint.port == nil || endpoint.port == (endpoint.scheme == "https" ? 443 : 80)
        host = isUsual ? bracketed : "\(bracketed):\(endpoint.port ?? 0)"
        server = "\(endpoint.scheme ?? "https")://\(host)"
        basePath = endpoint.path.hasSuffix("/") ? String(endpoint.path.dropLast()) : endpoint.path
        self.region = region
        self.service = service
        self.pathStyle = pathStyle
        self.sendsDigest = sendsDigest
        self.chain = chain
        self.transport = transport
        self.retry = retry
        self.attempts = attempts
        self.context = context
        rate = mode == .adaptive ? AdaptiveRate(at: context.now()) : nil
    }

    /// Sends a request and returns its successful response. A retried request may have taken effect more than once, or despite a final
    /// error.
    /// - Throws: `AWSError` if the service rejects it, `TransportFailure` if there is no response, `SlipwayError` without credentials.
    func send(_ request: AWSRequest) async throws -> AWSHTTPResponse { try await send(request, willTry: {}, reading: { $0 }) }

    /// Sends a request and decodes its successful response.
    /// - Parameters:
    ///   - once: retry only after a response that shows the request was not carried out.
    ///   - willTry: called before each attempt.
    ///   - reading: decodes the response. Throwing `TransportFailure`, as for a truncated body, triggers a retry.
    func send<Value>(
        _ request: AWSRequest, once: Bool = false, willTry: () -> Void, reading: (AWSHTTPResponse) throws -> Value
    ) async throws -> Value {
        var attempt = 1
        var paid: Int?
        var fixed = Corrections()
        while true {
            let asked: Duration?
            let timedOut: Bool
            let failure: any Error
            let credentials = try await chain?.credentials()
            try await rate?.acquire(context)
            let time = context.now().addingTimeInterval(skew.withLock { $0 })
            willTry()
            do {
                let answer = try await transport.send(signed(request, by: credentials, at: time), within: request.timeout)
                if (200..<300).contains(answer.status) {
                    let value = try reading(answer)
                    retry.refund(paid)
                    rate?.record(throttled: false, at: context.now())
                    return value
                }
                let error = AWSError(answer)
                rate?.record(throttled: RetryTable.isThrottling(error), at: context.now())
                if await fix(error, answer, signed: time, by: credentials, &fixed) { continue }
                guard RetryTable.isTransient(error), !once || RetryTable.isThrottling(error) else { throw error }
                asked = Self.retryAfter(answer)
                timedOut = false
                failure = error
            } catch let error as TransportFailure {
                rate?.record(throttled: false, at: context.now())
                if once { throw error }
                asked = nil
                timedOut = error.isTimeout
                failure = error
            }
            guard attempt < attempts, let price = retry.pay(timedOut: timedOut) else { throw failure }
            paid = price
            try await context.sleep(retry.pause(after: attempt, asked: asked))
            attempt += 1
        }
    }

    /// The corrections already applied to a request. Each is allowed once.
    private struct Corrections {
        var clock = false
        var credentials = false
    }

    /// Corrects clock skew or drops expired credentials. Returns true if the request can be retried immediately.
    private func fix(
        _ error: AWSError, _ answer: AWSHTTPResponse, signed time: Date, by credentials: AWSCredentials?, _ fixed: inout Corrections
    ) async -> Bool {
        if !fixed.clock, let correction = ClockSkew.correction(error, answer, signed: time, now: context.now()) {
            fixed.clock = true
            skew.withLock { $0 = correction }
            return true
        }
        guard RetryTable.isExpired(error), let chain, let credentials else { return false }
        await chain.forget(credentials)
        defer { fixed.credentials = true }
        return !fixed.credentials
    }

    private func signed(_ request: AWSRequest, by credentials: AWSCredentials?, at time: Date) -> HTTPMessage {
        let query = CanonicalRequest.canonicalQuery(request.query)
        let path = PercentEncoding.encode(basePath + request.path, keepingSlashes: true)
        let url = server + path + (query.isEmpty ? "" : "?\(query)")
        guard let credentials else {
            return HTTPMessage(method: request.method, url: url, headers: request.headers, body: request.body)
        }
        let signature = SignatureV4(
            credentials: credentials, region: region, service: service, pathStyle: pathStyle, sendsDigest: sendsDigest)
        let signed = signature.sign(
            method: request.method, path: path, query: request.query, headers: request.headers + [("host", host)], body: request.body,
            at: time)
        return HTTPMessage(method: request.method, url: url, headers: request.headers + signed.headers, body: request.body)
    }

    private static func retryAfter(_ answer: AWSHTTPResponse) -> Duration? {
        answer.header("retry-after").flatMap { Int($0) }.flatMap { $0 > 0 ? .seconds($0) : nil }
    }
}
