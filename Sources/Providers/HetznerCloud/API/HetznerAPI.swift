import AsyncHTTPClient
import ClusterModel
import Crypto
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import ProxiedHTTP
import Synchronization

/// A client of Hetzner Cloud's API. It follows pages, repeats requests that may succeed later, and counts all of them.
///
/// A request without a response is sent again, although the API has no idempotency tokens. Names are unique, so the second attempt creates
/// no duplicate. It fails instead, and so a caller that gets an error for a change must check whether the change has happened.
final class HetznerAPI: Sendable {
    typealias Query = [(name: String, value: String)]

    private static let defaultEndpoint = "https://api.hetzner.cloud/v1"
    private static let requestTimeout = Duration.seconds(30)
    private static let pageSize = 50

    private let endpoint: String
    private let token: Secret
    private let isForDeletion: Bool
    private let clients: HTTPClients
    private let context: RunContext
    private let say: @Sendable (String) -> Void
    private let counts = Mutex<[String: Int]>([:])

    /// - Throws: `.usage` if the token or the endpoint is missing or malformed.
    init(environment: [String: String], isForDeletion: Bool = false, context: RunContext, say: @escaping @Sendable (String) -> Void) throws
    {
        let doing = "connecting to Hetzner Cloud"
        let token = Self.token(in: environment)
        guard let token, token.reveal().allSatisfy({ (33...126).contains($0) }) else {
            throw SlipwayError(
                .usage, doing: doing, cause: token == nil ? "HCLOUD_TOKEN is not set" : "HCLOUD_TOKEN has characters that no token has",
                hint: "set it to an API token of the cluster's project, with the permission Read & Write")
        }
        let endpoint = environment["HCLOUD_ENDPOINT"].flatMap { $0.isEmpty ? nil : $0 } ?? Self.defaultEndpoint
        guard let url = URL(string: endpoint), url.scheme == "https" || url.scheme == "http", url.host != nil, url.user == nil else {
            throw SlipwayError(
                .usage, doing: doing, cause: "HCLOUD_ENDPOINT is not a valid URL", hint: "unset it to use \(Self.defaultEndpoint)")
        }
        // A redirect could take the token to another host.
        var configuration = HTTPClient.Configuration(
            redirectConfiguration: .disallow, timeout: .init(connect: .seconds(5), read: .seconds(30)))
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.idleTimeout = .seconds(15)
        clients = HTTPClients(configuration, try ProxySettings(environment))
        self.endpoint = endpoint.hasSuffix("/") ? String(endpoint.dropLast()) : endpoint
        self.token = token
        self.isForDeletion = isForDeletion
        self.context = context
        self.say = say
    }

    static func token(in environment: [String: String]) -> Secret? {
        let text = environment["HCLOUD_TOKEN"]?.trimmingCharacters(in: .whitespacesAndNewlines) ?? ""
        return text.isEmpty ? nil : Secret(text)
    }

    /// A short digest that tells tokens apart. A token has 64 random characters, so this reveals nothing of it.
    var tokenFingerprint: String { String(SHA256.hash(data: Array("slipway ".utf8) + token.reveal()).hexadecimal.prefix(12)) }

    /// The number of requests so far, keyed like `PUT /servers/ID`.
    var calls: [String: Int] { counts.withLock { $0 } }

    // MARK: Reading

    func list<Item: Resource>(_: Item.Type, _ query: Query = [], at path: String = Item.collection) async throws -> [Item] {
        var items: [Item] = []
        var next: Int? = 1
        while let page = next {
            let paging: Query = [("page", "\(page)"), ("per_page", "\(Self.pageSize)")]
            let response: Envelope<Item> = try await send("GET", path, query: query + paging)
            // Without these checks, a renamed field would look like a project without resources.
            guard response.hasList else { throw HetznerError(operation: "GET \(path)", missing: "\(Item.key)s") }
            guard response.hasPagination || response.items.count < Self.pageSize else {
                throw HetznerError(operation: "GET \(path)", missing: "meta.pagination.next_page")
            }
            items += response.items
            next = response.nextPage.flatMap { $0 > page ? $0 : nil }
        }
        return items
    }

    /// Returns the cluster's resources of one kind, oldest first.
    func list<Item: LabeledResource>(_ kind: Item.Type, of cluster: ClusterIdentity) async throws -> [Item] {
        let selector = "\(Tag.clusterUID)=\(cluster.uid)"
        let selected = try await list(kind, [("label_selector", selector)])
        if selected.contains(where: \.labels.isEmpty) {
            throw HetznerError(operation: "GET \(Item.collection)", missing: "\(Item.key)s[].labels")
        }
        return selected.filter { $0.belongs(to: cluster) }.sorted { $0.id < $1.id }
    }

    /// Returns the resource with this name, which may belong to another cluster or to none.
    func find<Item: LabeledResource>(_ kind: Item.Type, named name: String) async throws -> Item? {
        try await list(kind, [("name", name)]).first { $0.name == name }
    }

    func find<Item: Resource>(_: Item.Type, id: Int) async throws -> Item? {
        do {
            let response: Envelope<Item> = try await send("GET", "\(Item.collection)/\(id)")
            guard let item = response.items.first else { throw HetznerError(operation: "GET \(Item.collection)/ID", missing: Item.key) }
            return item
        } catch let error as HetznerError where error.code == "not_found" {
            return nil
        }
    }

    // MARK: Requests

    func send<Response: Decodable>(_ method: String, _ path: String, query: Query = [], body: JSONValue? = nil) async throws -> Response {
        let operation = "\(method) /" + path.split(separator: "/").map { Int($0) == nil ? String($0) : "ID" }.joined(separator: "/")
        let parameters = query.map { "\($0.name)=\($0.value.addingPercentEncoding(withAllowedCharacters: Self.unreserved) ?? "")" }
        var request = HTTPClientRequest(url: endpoint + path + (query.isEmpty ? "" : "?" + parameters.joined(separator: "&")))
        request.method = HTTPMethod(rawValue: method)
        request.headers.add(name: "authorization", value: "Bearer \(token.revealText())")
        if let body {
            request.headers.add(name: "content-type", value: "application/json")
            request.body = .bytes(ByteBuffer(bytes: try JSONEncoder().encode(body)))
        }
        var attempt = 1
        while true {
            do {
                return try await exchange(request, operation: operation)
            } catch let error as HetznerError where error.isBusy ? attempt < 10 : error.isUncertain && attempt < 4 {
                let seconds = min(1 << (attempt - 1), 15)
                if seconds >= 4 { say("Hetzner: \(operation) has failed for now (\(error.code)), next try in \(seconds) s") }
                // The random part keeps concurrent requests from colliding again.
                try await context.pause(.seconds(seconds) + .milliseconds(Int(context.randomHex(2), radix: 16) ?? 0))
                attempt += 1
            }
        }
    }

    private static let unreserved = CharacterSet.alphanumerics.union(CharacterSet(charactersIn: "-._"))

    private func exchange<Response: Decodable>(_ request: HTTPClientRequest, operation: String) async throws -> Response {
        counts.withLock { $0[operation, default: 0] += 1 }
        let status: Int
        let body: Data
        do {
            let response = try await clients.execute(request, deadline: .now() + TimeAmount(Self.requestTimeout))
            status = Int(response.status.code)
            body = Data(try await response.body.collect(upTo: 16 << 20).readableBytesView)
        } catch {
            try Task.checkCancellation()
            throw HetznerError(operation: operation, code: HetznerError.noResponse, message: "\(endpoint): \(Self.cause(of: error))")
        }
        if (200..<300).contains(status) {
            // Most deletions have no body.
            let json = status == 204 ? Data("{}".utf8) : body
            do {
                return try JSONDecoder(isForDeletion: isForDeletion).decode(Response.self, from: json)
            } catch {
                if let problem = (error as? DecodingError)?.fieldProblem { throw HetznerError(operation: operation, fieldProblem: problem) }
            }
        } else if let problem = (try? JSONDecoder().decode(JSONValue.self, from: body))?["error"], let code = problem["code"]?.text {
            throw HetznerError(operation: operation, code: code, message: problem["message"]?.text ?? "", status: status)
        }
        throw HetznerError(
            operation: operation, code: status >= 500 ? "server_error" : HetznerError.invalidResponse,
            message: "the response, with HTTP status \(status), is not in the format of Hetzner's API", status: status)
    }

    private static func cause(of error: any Error) -> String {
        switch error {
        case let error as HTTPClientError: error.shortDescription
        case let error as IOError: SystemErrorText.text(errno: error.errnoCode)
        case let error as NIOConnectionError: error.connectionErrors.first.map { cause(of: $0.error) } ?? "the name cannot be resolved"
        default: "\(error)"
        }
    }
}
