import AWSRequests
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("The keeper's role", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct KeeperPermissionsTests {
    private static let role: String = AWSNames(cluster: Sample.identity).profile(.controlPlane)

    private static var spec: ClusterSpec {
        var spec = Sample.spec()
        spec.keeper = KeeperSpec(package: "/a.deb", sha256: "a", store: "s3://all/ours", kmsKey: "arn:aws:kms:us-east-1:123456789012:key/a")
        return spec
    }

    /// Returns a cloud with the permissions of a control plane machine.
    private func keeper(_ account: Account) async throws -> AWSCloud {
        let request = STS.AssumeRoleRequest(roleArn: "arn:aws:iam::123456789012:role/\(Self.role)", roleSessionName: "machine")
        let lent = try await account.owner().send(request).credentials
        var environment = account.server.environment
        environment["AWS_ENDPOINT_URL"] = account.server.url
        environment["AWS_ACCESS_KEY_ID"] = lent?.accessKeyId
        return try AWSCloud(settings: try AWSSettings(environment), region: "us-east-1", context: .withoutDelays, say: { _ in })
    }

    @Test func `The role can repair workers but not control plane machines, and its policies are removed with the field or the cluster`()
        async throws
    {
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

    @Test func `If the spec asks for it, the role can replace a control plane machine`() async throws {
        let account = try await Account()
        var spec = Self.spec
        spec.repair = RepairSpec()
        spec.repair?.controlPlane = true
        _ = try await account.cloud().ensureNetwork(Sample.network(spec))
        let inside = try await keeper(account)
        _ = try await inside.createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))
        try await inside.joinEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        try await inside.leaveEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        try await inside.deleteMachine(Sample.identity, name: Sample.controlPlaneNode)
        #expect(try await inside.observe(Sample.identity).machines.allSatisfy { $0.status == .terminated })
    }

    @Test func `In a shared VPC the policies cover the spec's resources and fit IAM's size limit`() throws {
        func documents(_ spec: ClusterSpec) throws -> String {
            let items: [String] = try DesiredAWSNetwork(spec).permitted
            let all: [String] =
                items + DesiredAWSNetwork.addonsNeedingPermissions + [DesiredAWSNetwork.ecr, "backups:all/ours", "keeper-record"]
            return try Set(all).map { try RolePermissions.document(for: $0, cluster: Sample.identity, region: "us-east-1") }.joined()
        }
        var spec = Self.spec
        spec.repair = RepairSpec()
        spec.repair?.controlPlane = true
        spec.cloud.aws?.vpcID = "vpc-1"
        spec.cloud.aws?.nodeSecurityGroups = ["sg-1"]
        let withGroup: String = try documents(spec)
        #expect(withGroup.contains("security-group/sg-1") && !withGroup.contains("ec2:Vpc"))
        spec.cloud.aws?.subnets = ["us-east-1a": "subnet-1"]
        let withSubnet: String = try documents(spec)
        #expect(withSubnet.contains("subnet/subnet-1") && withSubnet.contains("route-table/*"))
        #expect(withSubnet.count < RolePermissions.sizeLimit)
    }

    @Test func `In existing subnets the role can change routes only in their VPC`() async throws {
        let account = try await Account()
        let foreign = try await SharedSubnetsTests.ExistingNetwork(account)
        var spec = try foreign.spec()
        spec.keeper = Self.spec.keeper
        _ = try await account.cloud().ensureNetwork(Sample.network(spec))
        let inside = try await keeper(account)
        let range = try #require(IPv4CIDR("10.244.2.0/24"))
        _ = try await inside.createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        try await inside.setRoute(Sample.identity, podCIDR: range, machine: Sample.worker)
        try await inside.deleteRoute(Sample.identity, podCIDR: range)

        let tables: [EC2.RouteTable] = try await account.owner().send(EC2.DescribeRouteTablesRequest()).routeTables
        let other: EC2.RouteTable? = tables.first { $0.vpcId != foreign.vpc }
        let removal = EC2.DeleteRouteRequest(destinationCidrBlock: "\(range)", routeTableId: other?.routeTableId)
        let refused = await #expect(throws: AWSError.self) { _ = try await inside.aws.send(removal) }
        #expect(refused?.denial?.permission == "ec2:DeleteRoute")
    }

    @Test func `The role can use the store and the KMS key only for its own cluster`() async throws {
        let account = try await Account()
        let key: String = try account.server.createKMSKey()
        var spec = Self.spec
        spec.keeper?.store = "s3://\(account.server.bucket)/ours"
        spec.keeper?.kmsKey = key
        _ = try await account.cloud().ensureNetwork(Sample.network(spec))
        let aws: AWSAccount = try await keeper(account).aws

        let bucket = try aws.bucket(account.server.bucket)
        let own: [String] = ["ours/demo/state.json", "ours/.keepers/demo/status.json"]
        for path in own { _ = try await bucket.put(path, [1]) }
        try await bucket.delete(own)
        let image = try await bucket.get("ours/.images/demo/none")
        #expect(image == nil)
        for path in ["ours/demo2/state.json", "ours/.images/demo/new", "ours/.backups/demo/new"] {
            let refused = await #expect(throws: SlipwayError.self) { _ = try await bucket.put(path, [1]) }
            #expect(refused?.hint?.contains("needs the permission s3:PutObject") == true)
        }
        await #expect(throws: SlipwayError.self) { _ = try await bucket.get("ours/demo2/secrets.enc") }
        await #expect(throws: SlipwayError.self) { try await bucket.delete(["ours/demo2/state.json"]) }

        func opening(of cluster: String) async throws -> KMS.DecryptRequest {
            let context: [String: String] = ["slipway:cluster": cluster]
            let made = try await account.owner().send(
                KMS.GenerateDataKeyRequest(encryptionContext: context, keyId: key, keySpec: "AES_256"))
            return KMS.DecryptRequest(ciphertextBlob: made.ciphertextBlob, encryptionContext: context, keyId: key)
        }
        let (ours, theirs) = (try await opening(of: "demo"), try await opening(of: "demo2"))
        _ = try await aws.send(ours)
        let refused = await #expect(throws: AWSError.self) { _ = try await aws.send(theirs) }
        #expect(refused?.denial?.permission == "kms:Decrypt")
    }

    @Test func `Delete waits once for a foreign policy, and removes an unrecorded keeper policy`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let owner = try account.owner()
        _ = try await account.cloud().ensureNetwork(Sample.network())
        let document: String = try RolePermissions.document(for: "keeper-record", cluster: Sample.identity, region: "us-east-1")
        for name in ["theirs", RolePermissions.name("keeper-record")] {
            _ = try await owner.send(IAM.PutRolePolicyRequest(policyDocument: document, policyName: name, roleName: Self.role))
        }
        let cloud = try account.cloud()
        await #expect(throws: SlipwayError.self) { try await cloud.deleteNetwork(Sample.identity) }
        // Waiting for one minute takes ten attempts.
        let tries: Int = cloud.aws.tries["IAM.DeleteRole"] ?? 0
        #expect(tries >= 10 && tries < 20)

        _ = try await owner.send(IAM.DeleteRolePolicyRequest(policyName: "theirs", roleName: Self.role))
        try await account.cloud().deleteNetwork(Sample.identity)
        let after = try await account.listing()
        #expect(after == before)
    }
}
