import Foundation
import TestSupport

extension HetznerMock {
    /// The range from which machines see programs on this host connect.
    static let hostRange = "198.19.255.1/32"
    private static let machines = "/var/lib/sliphcloud/machines"

    struct Server: Decodable, Sendable {
        struct Kind: Decodable, Sendable { var name: String }

        var id: Int
        var name: String
        var status: String
        var labels: [String: String]
        var type: Kind

        enum CodingKeys: String, CodingKey {
            case id, name, status, labels
            case type = "server_type"
        }
    }

    /// Runs `body` with a mock that boots machines, and always stops it. The first start on a host builds their image.
    static func withMachines(_ harness: Harness, _ body: (HetznerMock) async throws -> Void) async throws {
        var environment: [String: String] = [:]
        environment["SLIPWAY_CACHE"] = Setup.environment["SLIPWAY_CACHE"]
        let mock = try await HetznerMock(arguments: ["--machines", "--logs", "\(harness.artifacts)/consoles"], environment: environment)
        do {
            try await body(mock)
            let problems = try await mock.control("problems", as: [String].self)
            try check(problems.isEmpty, "the mock had problems:\n\(problems.joined(separator: "\n"))")
        } catch {
            await mock.collect("end", harness)
            await mock.finish()
            throw error
        }
        await mock.finish()
    }

    /// Returns a state store whose programs use this mock.
    func store(_ name: String, _ harness: Harness) -> Store {
        var store = harness.store(name)
        store.variables = environment
        return store
    }

    func servers() async throws -> [Server] {
        struct Page: Decodable { var servers: [Server] }
        return try JSONDecoder().decode(Page.self, from: try await call("GET", "/servers")).servers
    }

    /// Serves a folder on the mock's internet, and returns its URL.
    func publish(_ folder: String) async throws -> String {
        struct Published: Decodable { var url: String }
        return try await control("publish", #"{"folder": "\#(folder)"}"#, as: Published.self).url
    }

    /// Saves the requests and the machines' journals as artifacts.
    func collect(_ name: String, _ harness: Harness) async {
        let target = "\(harness.artifacts)/\(name)"
        try? FileManager.default.createDirectory(atPath: target, withIntermediateDirectories: true)
        let lines = ((try? await requests()) ?? []).map { "\($0.status) \($0.operation) \($0.url) \($0.code ?? "")\n" }
        try? Data(lines.joined().utf8).write(to: URL(filePath: "\(target)/requests.log"))
        for server in (try? await servers()) ?? [] {
            let folder = "\(Self.machines)/s\(server.id)/root/upper/var/log/journal"
            let journal = try? await harness.run("journalctl", ["--no-pager", "--directory=\(folder)"], limit: .seconds(30))
            try? Data((journal?.output ?? "").utf8).write(to: URL(filePath: "\(target)/\(server.name).journal"))
        }
        harness.say("requests and journals are in \(target)")
    }
}
