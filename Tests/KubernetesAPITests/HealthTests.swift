import ClusterModel
import KubernetesAPI
import TestSupport
import TestTiers
import Testing

@Suite struct HealthTests {
    private static let readyz = "GET /readyz?verbose"

    @Test func healthyServerIsReady() async throws {
        try await withMockServer([(Self.readyz, [.text(Recorded.ready)])]) { client, _ in
            #expect(await client.health() == APIHealth(status: .ready))
        }
    }

    @Test func reportsFailingChecks() async throws {
        try await withMockServer([(Self.readyz, [.text(Recorded.notReady, status: 500)])]) { client, _ in
            #expect(
                await client.health()
                    == APIHealth(
                        status: .notReady,
                        details: [
                            "etcd failed", "poststarthook/rbac/bootstrap-roles hasn't finished",
                            "shutdown failed: process is shutting down",
                        ]))
        }
    }

    @Test func errorStatusIsNotReady() async throws {
        try await withMockServer([(Self.readyz, [.status(401, "Unauthorized", "Unauthorized"), .text("", status: 503)])]) { client, _ in
            #expect(
                await client.health() == APIHealth(status: .notReady, details: ["the API server answered 401 (Unauthorized): Unauthorized"])
            )
            #expect(await client.health() == APIHealth(status: .notReady, details: ["the API server answered 503"]))
        }
    }

    @Test(.tier(.realTime)) func timeoutIsUnreachable() async throws {
        try await withMockServer([(Self.readyz, [.silence])], limits: .shortTimeouts) { client, server in
            #expect(
                await client.health()
                    == APIHealth(status: .unreachable, details: ["https://127.0.0.1:\(server.port): timed out after 10 s"]))
        }
    }

    @Test func refusedConnectionIsNotRetried() async throws {
        let reserved = try ReservedPort()
        defer { withExtendedLifetime(reserved) {} }
        let port = Int(reserved.number)
        let sleeps = SleepRecorder()
        let client = try KubernetesClient(
            endpoint: try await TestCertificates.shared.endpoint(port: port), limits: .longTimeouts, context: sleeps.context)
        let health = await client.health()
        await client.close()
        #expect(
            health
                == APIHealth(
                    status: .unreachable,
                    details: ["https://127.0.0.1:\(port): connection refused; no API server listens there"]))
        #expect(sleeps.all.isEmpty)
    }

    @Test func untrustedCertificateIsUnreachable() async throws {
        try await withMockServer(serverIdentity: \.untrustedServer) { client, _ in
            let health = await client.health()
            #expect(health.status == .unreachable)
            #expect(health.details.first?.contains("its certificate is not signed by the cluster's certificate authority") == true)
        }
    }

    @Test func brokenConnectionIsRetriedOnce() async throws {
        try await withMockServer([(Self.readyz, [.cut(""), .text(Recorded.ready)])]) { client, _ in
            #expect(await client.health().status == .ready)
        }
        try await withMockServer([(Self.readyz, [.cut(""), .cut("")])]) { client, _ in
            #expect(await client.health().status == .unreachable)
        }
    }
}
