import AWSRequests
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("The keeper's role", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct KeeperRightsTests {
    private static let role: String = AWSNames(cluster: Sample.identity).profile(.controlPlane)

    private static var spec: ClusterSpec {
        var spec = Sample.spec()
        spec.keeper = KeeperSpec(package: "/a.deb", sha256: "a", store: "s3://all/ours", kmsKey: "arn:aws:kms:us-east-1:123456789012:key/a")
        return spec
    }

    /// Slipway on a control plane machine.
    private func keeper(_ account: Account) async throws -> AWSCloud {
        let request = STS.AssumeRoleRequest(roleArn: "arn:aws:iam::123456789012:role/\(Self.role)", roleSessionName: "machine")
        let lent = try await account.owner().send(request).credentials
        var environment = account.server.environment
        environment["AWS_ENDPOINT_URL"] = account.server.url
        environment["AWS_ACCESS_KEY_ID"] = lent?.accessKeyId
        return try AWSCloud(settings: try AWSSettings(environment), region: "us-east-1", context: .hurried, say: { _ in })
    }

    @Test func `It repairs workers, touches no control plane machine, and goes with the field and with the cluster`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let cloud = try account.cloud()
        let identity = Sample.identity
        _ = try await cloud.ensureNetwork(Sample.network(Self.spec))
        _ = try await cloud.createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))

        let inside = try await keeper(account)
        let parts: [String: String] = try await inside.observe(identity).network?.parts ?? [:]
        let wanted: [String: String] = try Self.spec.networkParts() ?? [:]
        #expect(parts == wanted)
        #expect(parts["rule control-plane: tcp 22 from control-plane"] != nil)
        let range = try #require(IPv4CIDR("10.244.2.0/24"))
        try await inside.preflight(Cluster(name: "demo", spec: Self.spec))
        try await inside.tagNetwork(identity, tags: ["slipway.dev/test": "1"])
        _ = try await inside.createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        try await inside.tagMachine(identity, name: Sample.worker, tags: ["slipway.dev/test": "1"])
        try await inside.setRoute(identity, podCIDR: range, machine: Sample.worker)
        try await inside.stopMachine(identity, name: Sample.worker)
        _ = try await inside.startMachine(identity, name: Sample.worker)
        try await inside.deleteRoute(identity, podCIDR: range)
        try await inside.deleteMachine(identity, name: Sample.worker)

        let another = Sample.machine("demo-control-plane-1a-2", .controlPlane)
        await #expect(throws: SlipwayError.self) { try await inside.stopMachine(identity, name: Sample.controlPlaneNode) }
        await #expect(throws: SlipwayError.self) { _ = try await inside.createMachine(another) }

        _ = try await cloud.ensureNetwork(Sample.network())
        let left: [String] = try await account.owner().send(IAM.ListRolePoliciesRequest(roleName: Self.role)).policyNames
        #expect(left == [])
        _ = try await cloud.ensureNetwork(Sample.network(Self.spec))
        try await cloud.deleteMachine(identity, name: Sample.controlPlaneNode)
        try await cloud.deleteNetwork(identity)
        #expect(try await account.listing() == before)
    }

    @Test func `In a shared VPC it has what the spec names, and all policies fit into the role`() throws {
        func documents(_ spec: ClusterSpec) throws -> String {
            let items: [String] = try AWSNetworkDesign(spec).permitted
            let all: [String] = items + AWSNetworkDesign.askingAddons + [AWSNetworkDesign.ecr, "backups:all/ours", "keeper-record"]
            return try Set(all).map { try RolePermissions.document(for: $0, cluster: Sample.identity, region: "us-east-1") }.joined()
        }
        var spec = Self.spec
        spec.cloud.aws?.vpcID = "vpc-1"
        spec.cloud.aws?.nodeSecurityGroups = ["sg-1"]
        let withGroup: String = try documents(spec)
        #expect(withGroup.contains("security-group/sg-1") && !withGroup.contains("ec2:Vpc"))
        spec.cloud.aws?.subnets = ["us-east-1a": "subnet-1"]
        let withSubnet: String = try documents(spec)
        #expect(withSubnet.contains("subnet/subnet-1") && withSubnet.contains("route-table/*"))
        // IAM's limit for all inline policies of a role. Long names take about 1,100 more.
        #expect(withSubnet.count < 10_240 - 1_100)
    }

    /// The double judges neither S3 nor KMS.
    @Test func `Of store and key it has only its own cluster's part`() throws {
        let documents: [String] = try AWSNetworkDesign(Self.spec).permitted.map {
            try RolePermissions.document(for: $0, cluster: Sample.identity, region: "us-east-1")
        }
        let text: String = documents.joined()
        let objects: [String] = text.split(separator: "\"").filter { $0.hasPrefix("arn:aws:s3:::all/") }.map { String($0.dropFirst(17)) }
        #expect(text.contains(#""kms:ViaService":"s3.*.amazonaws.com""#))
        #expect(objects == ["ours/demo/*", "ours/.keepers/demo/*", "ours/.images/demo/*"])
        #expect(text.contains(#""kms:EncryptionContext:slipway:cluster":"demo""#))
    }
}
