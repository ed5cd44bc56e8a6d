import ClusterModel
import Foundation
import KubernetesAPI
import Synchronization
import Testing

/// Runs `body` with a scripted server and a client for it, and always shuts both down. The test fails if a request is unexpected or a
/// planned response is unused.
func withMockServer(
    _ plans: [(String, [MockResponse])] = [], limits: KubernetesClient.Limits = .longTimeouts, sleeps: SleepRecorder = SleepRecorder(),
    serverIdentity: any KeyPath<TestCertificates, TestCertificates.Leaf> & Sendable = \.server,
    clientIdentity: any KeyPath<TestCertificates, TestCertificates.Leaf> & Sendable = \.client,
    sourceLocation: SourceLocation = #_sourceLocation,
    _ body: (KubernetesClient, MockAPIServer) async throws -> Void
) async throws {
    let certificates = try await TestCertificates.shared
    let script = Script()
    for (request, answers) in plans { script.plan(request, answers) }
    let server = try await MockAPIServer.start(
        script, as: certificates[keyPath: serverIdentity], trusting: certificates.authority)
    do {
        let client = try KubernetesClient(
            endpoint: certificates.endpoint(port: server.port, as: certificates[keyPath: clientIdentity]), limits: limits,
            context: sleeps.context)
        do {
            try await body(client, server)
        } catch {
            await client.close()
            throw error
        }
        await client.close()
    } catch {
        await server.stop()
        throw error
    }
    await server.stop()
    #expect(script.unexpected == [], sourceLocation: sourceLocation)
    #expect(script.unused == [], sourceLocation: sourceLocation)
}

extension KubernetesClient.Limits {
    /// Timeouts long enough that a busy machine never causes a failure.
    static let longTimeouts = KubernetesClient.Limits(connect: .seconds(1200), call: .seconds(1200))
    /// Short timeouts, for tests that wait for them to expire.
    static let shortTimeouts = KubernetesClient.Limits(connect: .seconds(30), call: .seconds(10))
}

/// Records the client's sleeps without waiting.
final class SleepRecorder: Sendable {
    private let wanted = Mutex<[Duration]>([])

    var all: [Duration] { wanted.withLock { $0 } }

    var context: RunContext {
        RunContext(
            now: { Date() },
            sleep: { duration in
                try Task.checkCancellation()
                self.wanted.withLock { $0.append(duration) }
            },
            randomHex: { String(repeating: "0", count: $0) })
    }
}
