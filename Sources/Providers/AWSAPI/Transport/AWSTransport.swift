import AsyncHTTPClient
import ClusterModel
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import ProxiedHTTP

/// A fully buffered HTTP request.
public struct HTTPMessage: Sendable {
    public var method: String
    public var url: String
    public var headers: [(name: String, value: String)]
    public var body: [UInt8]

    public init(method: String, url: String, headers: [(name: String, value: String)] = [], body: [UInt8] = []) {
        self.method = method
        self.url = url
        self.headers = headers
        self.body = body
    }
}

/// A fully buffered HTTP response.
public struct AWSHTTPResponse: Sendable {
    public var status: Int
    public var headers: [(name: String, value: String)]
    public var body: [UInt8]

    public init(status: Int, headers: [(name: String, value: String)] = [], body: [UInt8] = []) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    public func header(_ name: String) -> String? { headers.first { $0.name.lowercased() == name.lowercased() }?.value }
}

/// An error for a request that got no response. The request may or may not have taken effect.
public struct TransportFailure: Error, Sendable, CustomStringConvertible {
    public var cause: String
    public var isTimeout: Bool

    public init(_ cause: String, isTimeout: Bool = false) {
        self.cause = cause
        self.isTimeout = isTimeout
    }

    public var description: String { cause }
}

/// A way to send HTTP requests.
public protocol AWSTransport: Sendable {
    /// Sends a request. Throws `TransportFailure` if there is no response, or `CancellationError`.
    func send(_ message: HTTPMessage, within time: Duration) async throws -> AWSHTTPResponse
}

/// The transport that uses the real network.
final class HTTPTransport: AWSTransport {
    private let clients: HTTPClients

    /// The maximum response size, in bytes.
    private static let maxResponseSize = 64 << 20

    /// - Parameter authorities: path of a CA bundle to trust instead of the system's.
    init(authorities: String? = nil, proxies: ProxySettings = ProxySettings()) {
        var tls = TLSConfiguration.makeClientConfiguration()
        if let authorities { tls.trustRoots = .file(authorities) }
        // A signature is valid for one URL only, so redirects are errors.
        var configuration = HTTPClient.Configuration(
            tlsConfiguration: tls, redirectConfiguration: .disallow, timeout: .init(connect: .seconds(5)))
        configuration.httpVersion = .http1Only
        configuration.decompression = .disabled
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.idleTimeout = .seconds(15)
        clients = HTTPClients(configuration, proxies)
    }

    func send(_ message: HTTPMessage, within time: Duration) async throws -> AWSHTTPResponse {
        let deadline = NIODeadline.now() + TimeAmount(time)
        // Deallocating the transport closes its connections.
        defer { withExtendedLifetime(self) {} }
        do {
            return try await withThrowingTaskGroup(of: AWSHTTPResponse.self) { group in
                group.addTask { [self] in try await exchange(message, by: deadline) }
                // The library's deadline covers only the response head.
                group.addTask {
                    try await Task.sleep(for: time)
                    throw HTTPClientError.deadlineExceeded
                }
                defer { group.cancelAll() }
                guard let answer = try await group.next() else { throw CancellationError() }
                return answer
            }
        } catch {
            try Task.checkCancellation()
            throw Self.failure(error, time)
        }
    }

    private func exchange(_ message: HTTPMessage, by deadline: NIODeadline) async throws -> AWSHTTPResponse {
        var request = HTTPClientRequest(url: message.url)
        request.method = HTTPMethod(rawValue: message.method)
        request.headers = HTTPHeaders(message.headers.map { ($0.name, $0.value) })
        if !message.body.isEmpty || message.method == "PUT" || message.method == "POST" {
            request.body = .bytes(ByteBuffer(bytes: message.body))
        }
        let response = try await clients.execute(request, deadline: deadline)
        let body = try await response.body.collect(upTo: Self.maxResponseSize)
        return AWSHTTPResponse(
            status: Int(response.status.code), headers: response.headers.map { ($0.name, $0.value) }, body: Array(body.readableBytesView))
    }

    private static func failure(_ error: any Error, _ time: Duration) -> TransportFailure {
        switch error {
        case let error as HTTPClientError:
            let timeouts: [HTTPClientError] = [
                .deadlineExceeded, .readTimeout, .writeTimeout, .connectTimeout, .getConnectionFromPoolTimeout,
            ]
            return timeouts.contains(error)
                ? TransportFailure("no answer within \(time)", isTimeout: true) : TransportFailure(error.shortDescription)
        case let error as IOError: return TransportFailure(SystemErrorText.text(errno: error.errnoCode))
        case let error as NIOConnectionError:
            guard let first = error.connectionErrors.first?.error else {
                return TransportFailure("the name \(error.host) cannot be resolved")
            }
            return TransportFailure("\(error.host):\(error.port): \(failure(first, time))")
        default: return TransportFailure("\(error)")
        }
    }
}
