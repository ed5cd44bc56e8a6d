import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite(
    "A slow internet gateway", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct GatewayTests {
    @Test func `NAT gateways and routes wait for the internet gateway`() async throws {
        let account = try await Account()
        try await account.setSwitch("new-gateway", to: "6")
        try await account.setSwitch("new-attachment", to: "1")
        let cloud = try account.cloud()
        let spec = PrivateNetworkTests.spec(.one)
        _ = try await cloud.ensureNetwork(Sample.network(spec))
        let seen = try await cloud.inventory(Sample.identity)
        let wanted = try #require(try spec.networkParts())
        #expect(seen.parts == wanted && seen.natGateways.count == 1)
    }
}
