public import AsyncHTTPClient
public import ClusterModel
import Foundation
public import NIOCore
import NIOHTTP1
import Synchronization

/// One client for each way to the servers: directly, or through a proxy of the environment. A client knows one proxy only.
public final class HTTPClients: Sendable {
    private enum Way { case direct, plain, secure }

    private let configuration: HTTPClient.Configuration
    private let proxies: ProxySettings
    private let clients = Mutex<[Way: HTTPClient]>([:])

    public init(_ configuration: HTTPClient.Configuration, _ proxies: ProxySettings) {
        self.configuration = configuration
        self.proxies = proxies
    }

    /// A client may not go without having been shut down; one that was closed does not mind the second time.
    deinit { for client in clients.withLock({ Array($0.values) }) { client.shutdown { _ in } } }

    public func close() async {
        // The only error says that it was closed already.
        for client in clients.withLock({ Array($0.values) }) { try? await client.shutdown() }
    }

    /// Sends the request on the way that leads to its address, and says who asks: some servers refuse those who do not.
    /// - Parameter deadline: until when the answer has to begin.
    public func execute(_ request: HTTPClientRequest, deadline: NIODeadline) async throws -> HTTPClientResponse {
        var request = request
        request.headers.replaceOrAdd(name: "user-agent", value: "slipway/\(SlipwayVersion.text)")
        return try await client(for: request.url).execute(request, deadline: deadline)
    }

    private func client(for url: String) -> HTTPClient {
        let url = URL(string: url)
        let isSecure = url?.scheme?.lowercased() == "https"
        let proxy = url?.host.flatMap { proxies.server(for: $0, isSecure: isSecure) }
        let way: Way = proxy == nil ? .direct : isSecure ? .secure : .plain
        return clients.withLock { clients in
            if let client = clients[way] { return client }
            var configuration = configuration
            configuration.proxy = proxy.map { .server($0) }
            let client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
            clients[way] = client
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
