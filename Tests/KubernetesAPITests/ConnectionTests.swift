import ClusterModel
import Foundation
import KubernetesAPI
import NIOCore
import NIOPosix
import TestSupport
import TestTiers
import Testing

/// Tests connection and TLS failures.
@Suite struct ConnectionTests {
    private static let nodes = "GET /api/v1/nodes?limit=500"
    private static let none = MockResponse.json(Recorded.list([]))

    private func expectUnreachable(
        _ error: SlipwayError?, _ words: String, retry: SlipwayError.Retry, sourceLocation: SourceLocation = #_sourceLocation
    ) {
        #expect(error?.code == .unreachable, sourceLocation: sourceLocation)
        #expect(error?.retry == retry, sourceLocation: sourceLocation)
        #expect(error?.cause.contains(words) == true, "\(error?.cause ?? "no error")", sourceLocation: sourceLocation)
    }

    @Test(.tier(.realTime), arguments: [MockResponse.silence, .stall(#"{"kind":"NodeList","#)])
    func slowResponsesTimeOut(answer: MockResponse) async throws {
        try await withMockServer([(Self.nodes, [answer])], limits: .shortTimeouts) { client, _ in
            let began = ContinuousClock.now
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            expectUnreachable(error, "timed out after 10 s", retry: .transient)
            #expect(ContinuousClock.now - began < .seconds(300))
        }
    }

    /// The connection of a timed-out request must not be reused.
    @Test(.tier(.realTime)) func worksAgainAfterATimeout() async throws {
        try await withMockServer([(Self.nodes, [.silence, Self.none])], limits: .shortTimeouts) { client, _ in
            await #expect(throws: SlipwayError.self) { try await client.nodes() }
            let nodes = try await client.nodes()
            #expect(nodes.isEmpty)
        }
    }

    @Test(arguments: [MockResponse.cut(#"{"kind":"NodeList","#), .cut(""), .raw("SSH-2.0-OpenSSH_9.2\r\n"), .raw("")])
    func brokenResponsesAreRetried(answer: MockResponse) async throws {
        try await withMockServer([(Self.nodes, [answer, answer, Self.none])]) { client, _ in
            let nodes = try await client.nodes()
            #expect(nodes.isEmpty)
        }
        try await withMockServer([(Self.nodes, [answer, answer, answer])]) { client, _ in
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            #expect(error?.code == .unreachable)
            #expect(error?.retry == .transient)
        }
    }

    /// The certificate covers an unresolvable name but not the address. The server at that address must still match the name.
    @Test func hostNameIsVerifiedWhenAddressIsOverridden() async throws {
        try await withMockServer([(Self.nodes, [Self.none])], serverIdentity: \.otherAddressServer) { _, server in
            var endpoint = try await TestCertificates.shared.endpoint(port: server.port, host: "demo-control-plane-a-1")
            endpoint.connectsTo = IPv4Address(rawValue: 0x7F00_0001)
            let client = try KubernetesClient(endpoint: endpoint, limits: .longTimeouts)
            #expect(try await client.nodes().isEmpty)
            await client.close()
            endpoint.url = "https://another:\(server.port)"
            let stranger = try KubernetesClient(endpoint: endpoint, limits: .longTimeouts)
            let error = await #expect(throws: SlipwayError.self) { try await stranger.nodes() }
            #expect(error?.code == .unreachable)
            await stranger.close()
        }
    }

    @Test func serverCertificateFromOtherCAIsRejected() async throws {
        try await withMockServer(serverIdentity: \.untrustedServer) { client, server in
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            expectUnreachable(error, "not signed by the cluster's certificate authority", retry: .permanent)
            #expect(server.script.received.isEmpty)
        }
    }

    @Test func serverCertificateForOtherAddressIsRejected() async throws {
        try await withMockServer(serverIdentity: \.otherAddressServer) { client, server in
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            expectUnreachable(error, "certificate is not for this address", retry: .permanent)
            #expect(server.script.received.isEmpty)
        }
    }

    @Test func clientCertificateFromOtherCAIsRejected() async throws {
        try await withMockServer(clientIdentity: \.untrustedClient) { client, server in
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            expectUnreachable(error, "does not accept the client certificate", retry: .permanent)
            #expect(server.script.received.isEmpty)
        }
    }

    @Test(arguments: ["127.0.0.1", "localhost"])
    func refusedConnectionIsRetried(host: String) async throws {
        let certificates = try await TestCertificates.shared
        let sleeps = SleepRecorder()
        let port = try ReservedPort()
        defer { withExtendedLifetime(port) {} }
        let client = try KubernetesClient(
            endpoint: certificates.endpoint(port: Int(port.number), host: host), limits: .longTimeouts, context: sleeps.context)
        let error = await #expect(throws: SlipwayError.self) { try await client.version() }
        await client.close()
        expectUnreachable(error, "connection refused", retry: .transient)
        #expect(error?.hint != nil)
        #expect(sleeps.all.count == 2)
    }

    @Test func connectsByHostName() async throws {
        try await withMockServer([("GET /version", [.json(Recorded.version)])]) { _, server in
            let client = try KubernetesClient(
                endpoint: try await TestCertificates.shared.endpoint(port: server.port, host: "localhost"), limits: .longTimeouts)
            let version = try? await client.version()
            await client.close()
            #expect(version == "v1.20.2")
        }
    }

    @Test func serverWithoutTLSIsRejected() async throws {
        try await withListener(answering: "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n") { port in
            let client = try KubernetesClient(endpoint: try await TestCertificates.shared.endpoint(port: port), limits: .longTimeouts)
            let error = await #expect(throws: SlipwayError.self) { try await client.version() }
            await client.close()
            expectUnreachable(error, "does not speak TLS", retry: .permanent)
        }
    }

    @Test(.tier(.realTime)) func stalledHandshakeTimesOut() async throws {
        try await withListener(answering: nil) { port in
            let client = try KubernetesClient(
                endpoint: try await TestCertificates.shared.endpoint(port: port),
                limits: .init(connect: .milliseconds(200), call: .seconds(60), attempts: 2))
            let error = await #expect(throws: SlipwayError.self) { try await client.version() }
            await client.close()
            expectUnreachable(error, "connecting timed out", retry: .transient)
        }
    }

    /// A restart of the API server leaves a dead connection in the pool.
    @Test func survivesARestartOfTheServer() async throws {
        let certificates = try await TestCertificates.shared
        let port = try ReservedPort()
        let client = try KubernetesClient(endpoint: certificates.endpoint(port: Int(port.number)), limits: .longTimeouts)
        for _ in 1...2 {
            let script = Script()
            script.plan("GET /version", [.json(Recorded.version)])
            let server = try await MockAPIServer.start(
                script, as: certificates.server, trusting: certificates.authority, port: Int(port.number))
            let version = try? await client.version()
            await server.stop()
            #expect(version == "v1.20.2")
        }
        await client.close()
    }

    @Test func cancellationThrowsCancellationError() async throws {
        try await withMockServer([(Self.nodes, [.silence])]) { client, server in
            let call = Task { try await client.nodes() }
            while server.script.received.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
            call.cancel()
            await #expect(throws: CancellationError.self) { try await call.value }
        }
    }

    @Test func closeIsIdempotentAndLaterCallsFail() async throws {
        try await withMockServer { client, _ in
            await client.close()
            await client.close()
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            #expect(error?.code == .bug)
            #expect(error?.cause.contains("closed") == true)
        }
    }

    @Test func unclosedClientDoesNotCrash() async throws {
        let certificates = try await TestCertificates.shared
        // Without the client's own cleanup, this would crash the test process.
        _ = try KubernetesClient(endpoint: certificates.endpoint(port: 1))
    }

    @Test func invalidEndpointsAreRejected() async throws {
        let certificates = try await TestCertificates.shared
        let good = certificates.endpoint(port: 6443)
        func failure(_ change: (inout APIEndpoint) -> Void) -> SlipwayError? {
            var endpoint = good
            change(&endpoint)
            return #expect(throws: SlipwayError.self) { _ = try KubernetesClient(endpoint: endpoint) }
        }
        #expect(failure { $0.url = "http://127.0.0.1:6443" }?.cause.contains("https://ADDRESS:PORT") == true)
        #expect(failure { $0.url = "https://127.0.0.1:6443/api" }?.cause.contains("https://ADDRESS:PORT") == true)
        #expect(failure { $0.url = "no URL" }?.cause.contains("https://ADDRESS:PORT") == true)
        #expect(failure { $0.authority = "no PEM" }?.cause.contains("authority") == true)
        #expect(failure { $0.certificate = "" }?.cause.contains("certificate of the client") == true)
        #expect(failure { $0.key = Secret("hunter2") }?.cause == "the client's private key is not readable PEM")
        let mismatch = failure { $0.key = Secret(certificates.server.key) }
        #expect(mismatch?.cause.contains("do not belong together") == true)
        #expect(mismatch?.description.contains("PRIVATE KEY") == false)
    }
}
