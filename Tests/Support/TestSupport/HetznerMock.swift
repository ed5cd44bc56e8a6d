public import Foundation

/// The Hetzner Cloud mock (Tests/Mocks/Hetzner), with one empty project on 127.0.0.1. It exits when it is released.
public final class HetznerMock: Sendable {
    /// A request to Hetzner's API, as the mock received it.
    public struct Request: Decodable, Sendable {
        /// The method and the path with `{id}` for each ID, such as `POST /servers/{id}/actions/poweron`.
        public var operation: String
        /// The path and query.
        public var url: String
        public var body: String
        public var status: Int
        /// The error code of the response, if it has one.
        public var code: String?
    }

    /// A fault's effect on a request.
    public enum Fault: Sendable {
        /// The request is refused with this error code, such as `conflict` or `server_error`, and has no effect.
        case error(String)
        /// The request takes effect, and the connection closes without a response.
        case lostResponse
        /// The request is accepted, and its action later fails with this error code.
        case failedAction(String)
    }

    public struct Failure: Error, CustomStringConvertible {
        public let description: String
    }

    private struct Ready: Decodable {
        var port: UInt16
        var token: String
    }

    public static let sources = URL(filePath: #filePath).appending(path: "../../../Mocks/Hetzner").standardizedFileURL.path

    private let ready: Ready
    private let process: ServerProcess

    /// The API's URL, which ends in `/v1`.
    public var endpoint: String { "http://127.0.0.1:\(ready.port)/v1" }
    /// The only token that may change the project.
    public var token: String { ready.token }
    public var environment: [String: String] { ["HCLOUD_ENDPOINT": endpoint, "HCLOUD_TOKEN": token] }

    /// Starts a mock, by default without machines. Tests/Mocks/Hetzner/README.md lists the arguments.
    public init(arguments: [String] = [], environment: [String: String] = [:]) async throws {
        let variables = ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/nonexistent"].merging(environment) { $1 }
        let process = try await ServerProcess.started(
            "/usr/bin/python3", ["-B", "\(Self.sources)/main.py"] + arguments, environment: variables)
        guard let ready = try? JSONDecoder().decode(Ready.self, from: Data(process.firstLine.utf8)) else {
            process.end()
            throw Failure(description: "the Hetzner mock printed: \(process.firstLine)")
        }
        self.process = process
        self.ready = ready
    }

    deinit { process.end() }

    /// Lets a mock with machines remove them, and waits until it has exited.
    public func finish() async { await process.finish() }

    // MARK: Requests

    /// All requests since the start or `resetRequests`, oldest first.
    public func requests() async throws -> [Request] { try await control("log", as: [Request].self) }

    /// The number of requests by operation.
    public func counts() async throws -> [String: Int] { try await control("calls", as: [String: Int].self) }

    /// The operations of all requests but GET, oldest first.
    public func changes() async throws -> [String] { try await requests().map(\.operation).filter { !$0.hasPrefix("GET ") } }

    public func resetRequests() async throws { try await control("reset") }

    /// Everything in the project, as `KIND/NAME` in sorted order, such as `servers/demo-nodes-fsn1-1`.
    public func resources() async throws -> [String] { try await control("resources", as: [String].self) }

    /// Calls Hetzner's API as another user of the project, and returns the response once its actions have ended. Such a request isn't
    /// counted and meets no fault.
    /// - Parameter body: A JSON object.
    @discardableResult
    public func call(_ method: String, _ path: String, _ body: String = "{}") async throws -> Data {
        try await control("call", #"{"method": "\#(method)", "path": "\#(path)", "body": \#(body)}"#)
    }

    // MARK: Faults

    /// Applies a fault to the next `count` requests that match, after letting `after` of them pass.
    /// - Parameter operation: As in `Request`, or `mutating`, or `*`.
    public func inject(_ fault: Fault, into operation: String, after: Int = 0, count: Int = 1) async throws {
        let effect =
            switch fault {
            case .error(let code): #""kind": "error", "code": "\#(code)""#
            case .lostResponse: #""kind": "lost""#
            case .failedAction(let code): #""kind": "action", "code": "\#(code)""#
            }
        try await control("fault", #"{"operation": "\#(operation)", "after": \#(after), "count": \#(count), \#(effect)}"#)
    }

    public func clearFaults() async throws { try await control("nofault") }

    /// Makes a server type unavailable in one location, or in all.
    /// - Parameter listed: Whether `GET /server_types` admits it. Otherwise only the create fails.
    public func sellOut(_ type: String, in location: String? = nil, listed: Bool = true) async throws {
        try await control("sellout", #"{"type": "\#(type)", "location": "\#(location ?? "")", "listed": \#(listed)}"#)
    }

    /// Changes settings, such as `["budget": 0]`. The mock's README.md lists them.
    public func set(_ settings: [String: Double]) async throws {
        try await control("set", String(decoding: try JSONEncoder().encode(settings), as: UTF8.self))
    }

    // MARK: Control interface

    /// Sends a command to the control interface, and decodes its response.
    public func control<Response: Decodable>(_ verb: String, _ body: String = "{}", as type: Response.Type) async throws -> Response {
        try JSONDecoder().decode(type, from: try await control(verb, body))
    }

    /// Sends a command to the control interface. The mock's README.md lists the verbs.
    /// - Parameter body: A JSON object.
    @discardableResult
    public func control(_ verb: String, _ body: String = "{}") async throws -> Data {
        try await LoopbackConnection.request("POST", "/mock/\(verb)", body: body, port: ready.port)
    }
}
