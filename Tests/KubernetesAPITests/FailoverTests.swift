import ClusterModel
import Foundation
import KubernetesAPI
import TestSupport
import Testing

/// Tests an endpoint with several servers. Readiness probes race each other, so only the real requests are counted.
@Suite struct FailoverTests {
    private static let nodes = "GET /api/v1/nodes?limit=500"
    private static let ready = "GET /readyz"
    private static let none = MockResponse.json(Recorded.list([]))

    private func listings(_ script: Script) -> Int { script.received.filter { $0.target.hasPrefix("/api/v1/nodes") }.count }

    /// - Parameter refusing: a closed port, listed before the servers' ports.
    private func withServers(_ scripts: [Script], refusing: Int? = nil, _ body: (KubernetesClient) async throws -> Void) async throws {
        let certificates = try await TestCertificates.shared
        var servers: [MockAPIServer] = []
        for script in scripts {
            servers.append(try await MockAPIServer.start(script, as: certificates.server, trusting: certificates.authority))
        }
        var ports: [Int] = servers.map(\.port)
        if let refusing { ports.insert(refusing, at: 0) }
        var endpoint = certificates.endpoint(port: ports[0])
        for port in ports.dropFirst() { endpoint.others.append((url: certificates.endpoint(port: port).url, connectsTo: nil)) }
        let client = try KubernetesClient(endpoint: endpoint, limits: .longTimeouts, context: SleepRecorder().context)
        var failure: (any Error)?
        do { try await body(client) } catch { failure = error }
        await client.close()
        for server in servers { await server.stop() }
        if let failure { throw failure }
    }

    /// Returns a script that allows one readiness probe and two requests. The second request must not probe again.
    private func serving() -> Script {
        let script = Script()
        script.plan(Self.ready, [.text("ok")])
        script.plan(Self.nodes, [Self.none, Self.none])
        return script
    }

    @Test(arguments: [MockResponse.silence, .text("[-]etcd failed", status: 500), .raw("")])
    func requestsGoToReadyServer(answer: MockResponse) async throws {
        let (first, second) = (Script(), serving())
        first.plan(Self.ready, [answer])
        try await withServers([first, second]) { client in
            for _ in 1...2 { _ = try await client.nodes() }
        }
        #expect(listings(first) == 0)
        #expect(listings(second) == 2)
        #expect(second.unexpected == [])
    }

    @Test func refusingServerIsSkipped() async throws {
        let reserved = try ReservedPort()
        let second = serving()
        try await withServers([second], refusing: Int(reserved.number)) { client in _ = try await client.nodes() }
        withExtendedLifetime(reserved) {}
        #expect(listings(second) == 1)
    }

    @Test(arguments: [MockResponse.cut(""), .status(503, "ServiceUnavailable", "shutting down")])
    func requestsFailOverWhenServerFails(answer: MockResponse) async throws {
        let (first, second) = (Script(), Script())
        first.plan(Self.ready, [.text("ok")])
        first.plan(Self.nodes, [Self.none, answer])
        try await withServers([first, second]) { client in
            _ = try await client.nodes()
            // The first round's readiness probe may still be in flight.
            second.plan(Self.ready, [.text("ok"), .text("ok")])
            second.plan(Self.nodes, [Self.none])
            _ = try await client.nodes()
        }
        #expect(listings(first) == 2)
        #expect(listings(second) == 1)
    }
}
