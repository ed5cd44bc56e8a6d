import Bootstrap
import ClusterModel
import SimulatedCloud
import StateStore
import Synchronization
import Testing

@testable import Operations

/// The check of the address in users' kubeconfigs, from this computer and from the cluster's machines.
@Suite struct APIURLTests {
    private static let name = "api.example.com"

    /// Simulated machines that all give the same answer about the address.
    private final class Witnesses: HostAccess {
        let answer: String?
        let hasJumpHost: Bool
        let asked = Mutex<[String]>([])

        /// - Parameter answer: nil for machines that refuse logins.
        init(_ answer: String?, hasJumpHost: Bool) { (self.answer, self.hasJumpHost) = (answer, hasJumpHost) }

        func login(to host: HostEndpoint) async throws -> HostEndpoint {
            var login = host
            if hasJumpHost { login.via = [host] }
            return login
        }

        func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
            #expect(script.text.hasPrefix("# machine probe\n") && script.text.contains("https://\(APIURLTests.name):6443"))
            asked.withLock { $0.append(host.machine) }
            guard let answer else { throw SlipwayError(.unreachable, doing: "logging in", cause: "connection refused") }
            return HostResult(exitStatus: 0, output: Array("api-url \(answer)\n".utf8), errorOutput: [])
        }

        func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {}
        func close() async {}
    }

    /// Returns the check's result and the machines that it asked.
    /// - Parameters:
    ///   - answersHere: whether the address leads to the API from this computer.
    ///   - answer: what the machines find.
    private func check(
        _ cloud: CloudSpec, answersHere: Bool, answer: String?, isInside: Bool = false, hasJumpHost: Bool = false
    ) async throws -> (failure: String?, asked: [String]) {
        try await Harness.withCluster { harness in
            var state = try await harness.state()
            let (simulator, realURL) = (harness.simulator, try #require(state.apiURL))
            let witnesses = Witnesses(answer, hasJumpHost: hasJumpHost)
            state.desired.spec.cloud = cloud
            var infrastructure = Infrastructure(
                cloud: simulator, hosts: witnesses, assets: { _, _ in simulator.assets },
                connect: { endpoint in
                    var endpoint = endpoint
                    if answersHere { endpoint.url = realURL }
                    return simulator.connect(endpoint)
                })
            infrastructure.isInside = isInside
            let run = harness.context.run
            let clients = ClusterClients(infrastructure, secrets: try await harness.store.readSecrets("demo"), run: run)
            let failure = try await Prober(clients: clients, run: run).apiURLFailure(of: state, witnesses: Set(state.machines.keys))
            return (failure, witnesses.asked.withLock { $0.sorted() })
        }
    }

    private static let aws = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1", dnsName: name))
    private static let hosts = CloudSpec(provider: .hosts, hosts: HostsCloudSpec(apiAddress: name))

    @Test(arguments: [aws, hosts]) func addressThatAnswersHereNeedsNoMachine(_ cloud: CloudSpec) async throws {
        let result = try await check(cloud, answersHere: true, answer: "failed")
        #expect(result.failure == nil && result.asked.isEmpty)
    }

    @Test func addressThatAnswersNowhereFails() async throws {
        let result = try await check(Self.aws, answersHere: false, answer: "failed")
        #expect(result.failure != nil)
        #expect(result.asked.count == 2 && result.asked.contains(Harness.worker))
    }

    @Test(arguments: ["ok", nil]) func privateAddressFailsOnlyIfMachinesConfirmIt(answer: String?) async throws {
        #expect(try await check(Self.aws, answersHere: false, answer: answer).failure == nil)
    }

    @Test func addressMustAnswerHereOnTheHostsOwnNetwork() async throws {
        let result = try await check(Self.hosts, answersHere: false, answer: "ok")
        #expect(result.failure != nil && result.asked.isEmpty)
    }

    @Test(arguments: ["ok", "failed"]) func hostsBehindAJumpHostAnswerForTheirNetwork(answer: String) async throws {
        let result = try await check(Self.hosts, answersHere: false, answer: answer, hasJumpHost: true)
        #expect((result.failure == nil) == (answer == "ok"))
    }

    @Test func machinesAreAskedFirstFromInsideTheNetwork() async throws {
        let reached = try await check(Self.hosts, answersHere: false, answer: "ok", isInside: true)
        #expect(reached.failure == nil && reached.asked.count == 2)
        #expect(try await check(Self.hosts, answersHere: true, answer: "failed", isInside: true).failure == nil)
        #expect(try await check(Self.hosts, answersHere: false, answer: "failed", isInside: true).failure != nil)
    }

    @Test func clusterWithoutAnAddressOfItsOwnIsNotChecked() async throws {
        let result = try await check(CloudSpec(provider: .local), answersHere: false, answer: "failed")
        #expect(result.failure == nil && result.asked.isEmpty)
    }
}
