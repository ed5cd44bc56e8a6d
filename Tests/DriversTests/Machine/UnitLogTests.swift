import ClusterModel
import TestSupport
import Testing

@testable import Drivers

@Suite struct UnitLogTests {
    private let start = (1...40).map { "I1229 starting \($0)" }
    private let crash = ["E1229 Failed to start ContainerManager", "kubelet.service: Main process exited, code=exited, status=1/FAILURE"]

    private func excerpt(of log: [String]) async throws -> [String] {
        let hosts = FakeHosts()
        hosts.on("journalctl", says: log.joined(separator: "\n"))
        let login = MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache())
        return await login.unitLog(.kubelet, on: Sample.controlPlaneNode, state: Fixtures.state([Fixtures.machine(.controlPlane)]))
    }

    @Test func excerptHasTheLastCrashAndTheLatestLines() async throws {
        let untilCrash: [String] = Array(start.suffix(13)) + crash
        let withGap: [String] = untilCrash + ["..."] + Array(start.suffix(15))
        #expect(try await excerpt(of: start + crash + start) == withGap)
        let withoutGap: [String] = untilCrash + ["restarted"]
        #expect(try await excerpt(of: start + crash + ["restarted"]) == withoutGap)
    }

    @Test func excerptWithoutACrashIsTheEndOfTheLog() async throws {
        #expect(try await excerpt(of: start) == Array(start.suffix(15)))
    }
}
