import AsyncHTTPClient
import ClusterModel
import Foundation
import NIOCore
import NIOHTTP1
import ProxiedHTTP

/// Sends GET requests with retries. Calls throw `RequestFailure` or a disk error.
final class Requests: Sendable {
    let context: RunContext
    /// How long a response may stay below the minimum rate of `TransferRateMonitor`.
    let slowTimeout: Duration
    private let clients: HTTPClients

    /// The deadline for a response to begin. A stalled connection hits the read timeout long before.
    private static let longest = TimeAmount.minutes(60)
    private static let hops = 6

    /// - Parameter idle: How long a server may send nothing.
    init(
        context: RunContext, idle: Duration = .seconds(30), slowTimeout: Duration = .seconds(60), proxies: ProxySettings = ProxySettings()
    ) {
        self.context = context
        self.slowTimeout = slowTimeout
        var configuration = HTTPClient.Configuration(
            // `get` follows redirects itself, so that none can silently downgrade from TLS.
            redirectConfiguration: .disallow,
            timeout: .init(connect: .seconds(10), read: TimeAmount(idle)))
        // Otherwise a refused connection would be retried until the connect timeout.
        configuration.connectionPool.retryConnectionEstablishment = false
        // Digests cover the bytes as they are stored, so they must not be decompressed.
        configuration.decompression = .disabled
        clients = HTTPClients(configuration, proxies)
    }

    func close() async { await clients.close() }

    /// Returns the content of a small file of at most `limit` bytes.
    func bytes(_ url: String, accept: [String] = [], token: RegistryToken? = nil, limit: Int) async throws -> [UInt8] {
        var backoff = RetryBackoff()
        while true {
            do {
                return try await collect(get(url, Self.headers(accept), token: token).body, from: url, limit: limit)
            } catch {
                try await backoff.wait(after: RequestFailure.of(error, url: url), context)
            }
        }
    }

    static func headers(_ accept: [String]) -> HTTPHeaders { HTTPHeaders(accept.map { ("accept", $0) }) }

    private func collect(_ body: HTTPClientResponse.Body, from url: String, limit: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        var pace = TransferRateMonitor(slowTimeout)
        for try await part in body {
            bytes += part.readableBytesView
            guard bytes.count <= limit else {
                throw RequestFailure(url, "the response exceeds the size limit", .permanent)
            }
            try pace.count(part.readableBytes, from: url)
        }
        return bytes
    }

    func text(_ url: String) async throws -> String {
        String(decoding: try await bytes(url, limit: ChecksumText.limit), as: UTF8.self)
    }

    /// Follows redirects and returns a response with status 200, or 206 or 416 for a range request. The caller reads the body.
    /// - Parameter token: A registry's token, which is fetched or renewed if the registry asks for one.
    func get(_ url: String, _ headers: HTTPHeaders = [:], token: RegistryToken? = nil) async throws -> HTTPClientResponse {
        do {
            return try await follow(url, headers, token: await token?.value)
        } catch let refusal as RequestFailure where refusal.status == 401 {
            guard let token else { throw refusal }
            try await token.renew(after: refusal, with: self)
            return try await follow(url, headers, token: await token.value)
        }
    }

    private func follow(_ url: String, _ headers: HTTPHeaders, token: String?) async throws -> HTTPClientResponse {
        var location = url
        for _ in 0..<Self.hops {
            var request = HTTPClientRequest(url: location)
            request.headers = headers
            // Don't send the token to another host after a redirect.
            if let token, URL(string: location)?.host == URL(string: url)?.host {
                request.headers.add(name: "authorization", value: "Bearer \(token)")
            }
            let response = try await clients.execute(request, deadline: .now() + Self.longest)
            let status = Int(response.status.code)
            switch status {
            case 200: return response
            case 206 where headers.contains(name: "range"), 416 where headers.contains(name: "range"):
                return response
            case 301, 302, 303, 307, 308: location = try Self.next(response, from: location)
            case 408, 425, 429, 500...:
                throw RequestFailure(location, "\(response.status)", .transient, status: status, pause: Self.pause(response))
            default:
                var failure = RequestFailure(location, "\(response.status)", .permanent, status: status)
                failure.challenge = response.headers.first(name: "www-authenticate")
                throw failure
            }
        }
        throw RequestFailure(url, "too many redirects", .permanent)
    }

    /// Returns a redirect's target, which must use https or have the same origin.
    private static func next(_ response: HTTPClientResponse, from location: String) throws -> String {
        let here = URL(string: location)
        guard let text = response.headers.first(name: "location"), let next = URL(string: text, relativeTo: here)?.absoluteURL else {
            throw RequestFailure(location, "\(response.status) without a valid Location header", .permanent)
        }
        guard next.scheme == "https" || (next.scheme == here?.scheme && next.host == here?.host && next.port == here?.port) else {
            throw RequestFailure(
                location, "\(response.status) to \(next.scheme ?? "")://\(next.host ?? ""), which is neither https nor the same server",
                .permanent)
        }
        return next.absoluteString
    }

    /// Returns `Retry-After` in seconds. The date form isn't supported.
    private static func pause(_ response: HTTPClientResponse) -> Duration? {
        response.headers.first(name: "retry-after").flatMap { Int($0.trimmingWhitespace()) }.flatMap { $0 > 0 ? .seconds($0) : nil }
    }
}
