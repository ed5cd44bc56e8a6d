import AsyncHTTPClient
import ClusterModel
import Foundation
import NIOCore
import NIOHTTP1
import NIOHTTPCompression
import NIOSSL
import Synchronization

/// Performs single HTTPS requests with time and size limits. It has no knowledge of Kubernetes objects.
final class APITransport: Sendable {
    /// The servers, each as `https://ADDRESS:PORT`.
    private let servers: [String]
    /// The server that was ready at the last check, if there are several. Reset to nil when it fails.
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
        // With HTTP/2 all calls share one connection, so a silently dead one (a deleted machine, a moved address) blocks them all. With
        // HTTP/1.1 a call that times out discards its connection.
        configuration.httpVersion = .http1Only
        // Never present the client certificate to anything but the endpoint.
        configuration.redirectConfiguration = .disallow
        configuration.proxy = nil
        // Without compression, a page of pods doesn't arrive in time over a slow link.
        configuration.decompression = .enabled(limit: .size(limits.maxResponseSize))
        configuration.timeout.connect = TimeAmount(limits.connect)
        // The certificate is still verified against the name in the URL.
        configuration.dnsOverride = overrides
        // `KubernetesClient` handles retries, so "connection refused" must surface immediately.
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.idleTimeout = .seconds(30)
        http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
        self.limits = limits
    }

    /// The server's URL for messages, or all URLs if none is chosen.
    var server: String { chosen.withLock { $0 } ?? servers.joined(separator: ", ") }

    deinit {
        // AsyncHTTPClient traps if a client is released without being shut down.
        guard !isClosed.withLock({ $0 }) else { return }
        http.shutdown { _ in }
    }

    func close() async {
        let wasClosed = isClosed.withLock { closed in
            defer { closed = true }
            return closed
        }
        // This throws only if the client is already shut down.
        if !wasClosed { try? await http.shutdown() }
    }

    /// Sends a request and reads the whole response, whatever its status. Throws `KubernetesAPIError` or `CancellationError`.
    func exchange(_ request: APIRequest, within time: Duration) async throws -> APIResponse {
        if servers.count == 1, let only = servers.first { return try await exchange(request, with: only, within: time) }
        let deadline = ContinuousClock.now + time
        let server = if let known = chosen.withLock({ $0 }) { known } else { try await choose(within: min(time, limits.connect)) }
        var isServed = false
        defer {
            // Keep a different server that another request chose in the meantime.
            chosen.withLock { chosen in
                if chosen == nil || chosen == server { chosen = isServed ? server : nil }
            }
        }
        let answer = try await exchange(request, with: server, within: deadline - .now)
        isServed = answer.status < 500
        return answer
    }

    /// Returns the first ready server, or else any that responds. Probes run concurrently, so an unresponsive server causes no delay.
    private func choose(within time: Duration) async throws -> String {
        try await withThrowingTaskGroup(of: (server: String, answer: Result<APIResponse, KubernetesAPIError>).self) { group in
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

    private func exchange(_ request: APIRequest, with server: String, within time: Duration) async throws -> APIResponse {
        guard !isClosed.withLock({ $0 }) else { throw KubernetesAPIError.closed }
        guard time > .zero else { throw KubernetesAPIError.timedOut(limits.call) }
        do {
            // The library's deadline covers only the response head, but the limit must also cover the body.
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

    private func exchange(_ request: APIRequest, with server: String, by deadline: NIODeadline) async throws -> APIResponse {
        var message = HTTPClientRequest(url: server + request.target)
        message.method = HTTPMethod(rawValue: request.method.rawValue)
        message.headers.add(name: "Accept", value: request.accepts)
        message.headers.add(name: "User-Agent", value: "slipway")
        if let body = request.body {
            message.headers.add(name: "Content-Type", value: body.type)
            message.body = .bytes(ByteBuffer(bytes: body.bytes))
        }
        let response = try await http.execute(message, deadline: deadline)
        let body = try await response.body.collect(upTo: limits.maxResponseSize)
        return APIResponse(
            status: Int(response.status.code), retryAfter: response.headers.first(name: "Retry-After"), body: Data(body.readableBytesView))
    }
}

/// Returns the result of `work`, or nil on timeout, after cancelling `work` and waiting for it to finish.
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
