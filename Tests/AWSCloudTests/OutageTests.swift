import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("A zone outage", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct OutageTests {
    @Test func `Machines in the zone have unknown status, and the others are observed normally`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        let inside = try await cloud.createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))
        let outside = try await cloud.createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        try await account.setSwitch("outage", to: "us-east-1a")
        let seen = try await account.cloud().observe(Sample.identity).machines
        #expect(seen.map(\.status) == [.unknown, .running])
        #expect(seen.map(\.providerID) == [inside.providerID, outside.providerID])
        #expect(seen.last?.address == outside.address)
    }
}
