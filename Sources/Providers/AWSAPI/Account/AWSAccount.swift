public import ClusterModel
import Foundation
import Synchronization

/// An AWS client for one set of credentials and one region. It signs, retries and counts requests to any service.
public final class AWSAccount: Sendable {
    public let region: String
    /// See `CloudLocation.isForDeletion`.
    public let isForDeletion: Bool
    private let settings: AWSSettings
    private let transport: any AWSTransport
    private let context: RunContext
    private let chain: CredentialChain
    /// Timeout for a single attempt of a request.
    private let timeout: Duration
    private let counter = CallCounter()
    /// Clients by service name. Each has its own retry quota.
    private let clients = Mutex<[String: AWSClient]>([:])

    private let mode: RetryMode
    private let attempts: Int
    private let waiting: RetryHandler?

    /// Default timeout for a single attempt of a request.
    public static let timeout = Duration.seconds(60)
    private static let firstPause = Duration.seconds(1)
    private static let longestPause = Duration.seconds(10)

    /// Callback that receives a transient error and the delay before the next attempt.
    public typealias RetryHandler = @Sendable (AWSError, Duration) -> Void

    /// - Parameters:
    ///   - region: nil uses the region from the settings.
    ///   - transport: nil uses the real network.
    /// - Throws: `.usage` if no region is set or the settings are invalid.
    public init(
        settings: AWSSettings, region: String? = nil, transport: (any AWSTransport)? = nil, context: RunContext = .live,
        timeout: Duration = AWSAccount.timeout, isForDeletion: Bool = false, waiting: RetryHandler? = nil
    ) throws {
        guard let region = region ?? settings.region else {
            throw SlipwayError(
                .usage, doing: "talking to AWS", cause: "no region is set", hint: "set $AWS_REGION, or region in the profile")
        }
        self.region = region
        self.isForDeletion = isForDeletion
        self.settings = settings
        self.context = context
        self.timeout = timeout
        self.waiting = waiting
        mode = try settings.retryMode()
        attempts = try settings.attempts()
        let transport = try transport ?? settings.transport()
        self.transport = transport
        chain = CredentialChain(settings.choosing(region: region), transport: transport, context: context)
    }

    /// Number of calls per operation, keyed like `EC2.RunInstances`.
    public var calls: [String: Int] { counter.calls }
    /// Number of requests per operation, including retries.
    public var tries: [String: Int] { counter.tries }

    /// Returns the service's endpoint, for display.
    public func address(of service: AWSService) throws -> String { try client(of: service).server }

    /// Returns a client for a bucket in this region.
    public func bucket(_ name: String) throws -> S3Bucket {
        try S3Bucket(name, settings: settings.choosing(region: region), transport: transport, context: context)
    }

    /// Fetches `url` anonymously, without credentials.
    /// - Throws: `TransportFailure` if there is no response.
    public func readPublic(_ url: String) async throws -> AWSHTTPResponse {
        try await transport.send(HTTPMessage(method: "GET", url: url), within: S3Bucket.timeout)
    }

    private func client(of service: AWSService) throws -> AWSClient {
        try clients.withLock { clients in
            if let known = clients[service.name] { return known }
            let endpoint = try AWSEndpoint(service, region: region, settings: settings)
            let client = AWSClient(
                endpoint: endpoint.url, region: endpoint.signingRegion, service: service.signingName, pathStyle: .normalised,
                sendsDigest: false, chain: chain, transport: transport, attempts: attempts, mode: mode, context: context)
            clients[service.name] = client
            return client
        }
    }

    /// Sends a request and returns its response.
    /// - Parameter maxWait: the longest time to wait out a `TransientErrorRule`. Nil uses that error's own limit, at most five minutes.
    /// - Throws: `AWSError` if the service rejects the request; `SlipwayError` if there are no credentials or no readable response, in
    ///   which case it is unknown whether the request took effect.
    public func send<Operation: AWSOperation>(_ request: Operation, maxWait: Duration? = nil) async throws -> Operation.Output {
        try await send(request, once: false, maxWait: maxWait)
    }

    /// Sends a non-idempotent request. It is retried only after a response that shows it was not carried out.
    public func once<Operation: AWSOperation>(_ request: Operation, maxWait: Duration? = nil) async throws -> Operation.Output {
        try await send(request, once: true, maxWait: maxWait)
    }

    private func send<Operation: AWSOperation>(
        _ request: Operation, once: Bool, maxWait: Duration?
    ) async throws -> Operation.Output {
        let service = Operation.service
        let client = try client(of: service)
        // All attempts share one idempotency token, so the service treats them as one request.
        let token = "slipway-\(context.randomHex(32))"
        let message = try service.request(request, token: token, timeout: timeout)
        counter.called(Operation.fullName)
        var waited = Duration.zero
        var pause = Self.firstPause
        while true {
            do {
                return try await client.send(
                    message, once: once, willTry: { self.counter.tried(Operation.fullName) },
                    reading: { try self.decode($0, to: request) })
            } catch var error as AWSError {
                error.operation = Operation.fullName
                error.permission = "\(service.signingName):\(Operation.name)"
                guard let refusal = TransientErrorRule.of(error) else {
                    let check = RegionCheck(settings: settings, transport: transport, context: context)
                    error.advice = await check.advice(on: error, of: service, in: region, chain: chain)
                    throw error
                }
                let limit = min(refusal.maxWait, maxWait ?? refusal.maxWait)
                guard waited < limit else {
                    if waited > .zero { error.waited = waited }
                    throw error
                }
                let time = min(pause, limit - waited)
                waiting?(error, time)
                try await context.sleep(time)
                waited += time
                pause = min(pause * 2, Self.longestPause)
            } catch let failure as TransportFailure {
                throw SlipwayError(
                    .unreachable, doing: "calling \(Operation.fullName)", cause: "\(client.server): \(failure)",
                    hint: "check the endpoint and the network connection", retry: .transient)
            }
        }
    }

    private func decode<Operation: AWSOperation>(_ response: AWSHTTPResponse, to request: Operation) throws -> Operation.Output {
        let node = try Operation.service.node(of: response, operation: Operation.name)
        let needed = request.requiredFields.filter { !(isForDeletion && $0.unlessDeleting) }
        if let missing = needed.first(where: { !node.has($0) }) { throw missing.error(in: Operation.fullName) }
        return Operation.decode(node)
    }

    /// Returns all pages of a response.
    /// - Throws: the errors of `send`, and `.failed` if a page names itself as the next page.
    public func pages<Operation: AWSPagedOperation>(_ request: Operation, maxWait: Duration? = nil) async throws -> [Operation.Output] {
        var pages: [Operation.Output] = []
        var request = request
        while true {
            let page = try await send(request, maxWait: maxWait)
            pages.append(page)
            guard let next = request.next(after: page) else { return pages }
            guard next != request else {
                throw SlipwayError(
                    .failed, doing: "calling \(Operation.fullName)", cause: "page \(pages.count) names itself as the next page",
                    hint: "check that the endpoint is compatible with AWS")
            }
            request = next
        }
    }

    /// Returns a variable of the environment that the settings came from, or nil if it is unset or empty.
    public func variable(_ name: String) -> String? { settings.variable(name) }
}
