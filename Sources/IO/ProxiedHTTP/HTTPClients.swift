public import AsyncHTTPClient
public import ClusterModel
import Foundation
public import NIOCore
import NIOHTTP1
import Synchronization

/// One HTTP client per route: direct, or through a proxy from the environment. An `HTTPClient` supports only a single proxy.
public final class HTTPClients: Sendable {
    private enum ProxyRoute { case direct, plain, secure }

    private let configuration: HTTPClient.Configuration
    private let proxies: ProxySettings
    private let clients = Mutex<[ProxyRoute: HTTPClient]>([:])

    public init(_ configuration: HTTPClient.Configuration, _ proxies: ProxySettings) {
        self.configuration = configuration
        self.proxies = proxies
    }

    /// Shuts down the clients, which AsyncHTTPClient requires before release. A second shutdown is harmless.
    deinit { for client in clients.withLock({ Array($0.values) }) { client.shutdown { _ in } } }

    public func close() async {
        // This throws only if the client is already shut down.
        for client in clients.withLock({ Array($0.values) }) { try? await client.shutdown() }
    }

    /// Sends the request over the route for its URL. Sets a user agent, because some servers reject requests without one.
    /// - Parameter deadline: The time by which the response must begin.
    public func execute(_ request: HTTPClientRequest, deadline: NIODeadline) async throws -> HTTPClientResponse {
        var request = request
        request.headers.replaceOrAdd(name: "user-agent", value: "slipway/\(SlipwayVersion.text)")
        return try await client(for: request.url).execute(request, deadline: deadline)
    }

    private func client(for url: String) -> HTTPClient {
        let url = URL(string: url)
        let isSecure = url?.scheme?.lowercased() == "https"
        let proxy = url?.host.flatMap { proxies.server(for: $0, isSecure: isSecure) }
        let route: ProxyRoute = proxy == nil ? .direct : isSecure ? .secure : .plain
        return clients.withLock { clients in
            if let client = clients[route] { return client }
            var configuration = configuration
            configuration.proxy = proxy.map { .server($0) }
            let client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
            clients[route] = client
            return client
        }
    }
}

extension HTTPClient.Configuration.Proxy {
    fileprivate static func server(_ server: ProxySettings.Server) -> Self {
        guard let credentials = server.credentials else { return .server(host: server.host, port: server.port) }
        let encoded = Data(credentials.reveal()).base64EncodedString()
        return .server(host: server.host, port: server.port, authorization: .basic(credentials: encoded))
    }
}
