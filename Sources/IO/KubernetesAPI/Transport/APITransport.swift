import AsyncHTTPClient
import ClusterModel
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization

/// One request, one answer, in bounded time and size. Knows HTTP and TLS, but nothing of Kubernetes.
final class APITransport: Sendable {
    /// `https://ADDRESS:PORT` of each.
    private let servers: [String]
    /// Of several, the one that was ready when they were last asked; nil once it has failed.
    private let chosen = Mutex<String?>(nil)
    private let http: HTTPClient
    private let limits: KubernetesClient.Limits
    private let isClosed = Mutex(false)

    init(endpoint: APIEndpoint, limits: KubernetesClient.Limits) throws {
        var overrides: [String: String] = [:]
        servers = try ([(endpoint.url, endpoint.connectsTo)] + endpoint.others).map { text, address in
            let server = text.hasSuffix("/") ? String(text.dropLast()) : text
            guard let url = URL(string: server), url.scheme == "https", let host = url.host, !host.isEmpty, url.path.isEmpty else {
                throw KubernetesAPIError.impossible("'\(text)' is not of the form https://ADDRESS:PORT")
            }
            overrides[host] = address?.description
            return server
        }
        var configuration = HTTPClient.Configuration(tlsConfiguration: try TLSConfiguration.identity(of: endpoint))
        // With HTTP/2 all calls share one connection, and one that died silently (a machine gone, an address moved)
        // holds them all up. With HTTP/1.1 a call that times out takes its connection with it.
        configuration.httpVersion = .http1Only
        // The identity goes to the endpoint and nowhere else.
        configuration.redirectConfiguration = .disallow
        configuration.proxy = nil
        configuration.timeout.connect = TimeAmount(limits.connect)
        // The name in the URL stays what the certificate is checked for.
        configuration.dnsOverride = overrides
        // Further attempts are the client's to make: here "connection refused" has to come out at once.
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.idleTimeout = .seconds(30)
        http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
        self.limits = limits
    }

    /// For messages.
    var server: String { chosen.withLock { $0 } ?? servers.joined(separator: ", ") }

    deinit {
        // The library stops the program when a client is dropped while open; whoever forgot to close us loses nothing.
        guard !isClosed.withLock({ $0 }) else { return }
        http.shutdown { _ in }
    }

    func close() async {
        let wasClosed = isClosed.withLock { closed in
            defer { closed = true }
            return closed
        }
        // It throws only for a client that was closed already.
        if !wasClosed { try? await http.shutdown() }
    }

    /// Sends a request and reads the whole answer, whatever its status. Throws `KubernetesAPIError`, or
    /// `CancellationError`.
    func exchange(_ request: APIRequest, within time: Duration) async throws -> APIAnswer {
        if servers.count == 1, let only = servers.first { return try await exchange(request, with: only, within: time) }
        let deadline = ContinuousClock.now + time
        let server = if let known = chosen.withLock({ $0 }) { known } else { try await choose(within: min(time, limits.connect)) }
        var isServed = false
        defer {
            // Another request may have chosen another server meanwhile, which stays.
            chosen.withLock { chosen in
                if chosen == nil || chosen == server { chosen = isServed ? server : nil }
            }
        }
        let answer = try await exchange(request, with: server, within: deadline - .now)
        isServed = answer.status < 500
        return answer
    }

    /// Asks all at once, so that a silent one costs no time: the first that is ready, or else one that can say why it is not.
    private func choose(within time: Duration) async throws -> String {
        try await withThrowingTaskGroup(of: (server: String, answer: Result<APIAnswer, KubernetesAPIError>).self) { group in
            for server in servers {
                group.addTask {
                    do {
                        return (server, .success(try await self.exchange(APIRequest(.get, "/readyz"), with: server, within: time)))
                    } catch let error as KubernetesAPIError {
                        return (server, .failure(error))
                    }
                }
            }
            defer { group.cancelAll() }
            var answering: String?
            var failure: KubernetesAPIError?
            for try await (server, answer) in group {
                switch answer {
                case .success(let answer) where answer.status == 200: return server
                case .success: answering = answering ?? server
                case .failure(let error): failure = failure?.isTransient == true ? failure : error
                }
            }
            guard let answering else { throw failure ?? .closed }
            return answering
        }
    }

    private func exchange(_ request: APIRequest, with server: String, within time: Duration) async throws -> APIAnswer {
        guard !isClosed.withLock({ $0 }) else { throw KubernetesAPIError.closed }
        guard time > .zero else { throw KubernetesAPIError.timedOut(limits.call) }
        do {
            // The library's deadline ends with the answer's head; ours has to hold for the body, too.
            let answer = try await race(against: time) { try await self.exchange(request, with: server, by: .now() + TimeAmount(time)) }
            guard let answer else { throw KubernetesAPIError.timedOut(limits.call) }
            return answer
        } catch let error as KubernetesAPIError {
            throw error
        } catch {
            try Task.checkCancellation()
            throw KubernetesAPIError(transport: error, limits: limits)
        }
    }

    private func exchange(_ request: APIRequest, with server: String, by deadline: NIODeadline) async throws -> APIAnswer {
        var message = HTTPClientRequest(url: server + request.target)
        message.method = HTTPMethod(rawValue: request.method.rawValue)
        message.headers.add(name: "Accept", value: request.accepts)
        message.headers.add(name: "User-Agent", value: "slipway")
        if let body = request.body {
            message.headers.add(name: "Content-Type", value: body.type)
            message.body = .bytes(ByteBuffer(bytes: body.bytes))
        }
        let response = try await http.execute(message, deadline: deadline)
        let body = try await response.body.collect(upTo: limits.answerSize)
        return APIAnswer(
            status: Int(response.status.code), retryAfter: response.headers.first(name: "Retry-After"), body: Data(body.readableBytesView))
    }
}

/// The result of `work`, or nil when `time` is over first; `work` is then cancelled and has ended.
private func race<Value: Sendable>(
    against time: Duration, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value? {
    try await withThrowingTaskGroup(of: Value?.self) { group in
        group.addTask { try await work() }
        group.addTask {
            try await Task.sleep(for: time)
            return nil
        }
        defer { group.cancelAll() }
        return try await group.next() ?? nil
    }
}
