import AWSRequests
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

/// The mock (Tests/Mocks/moto_limits) must reject what AWS rejects. Otherwise the tests that use it prove little.
@Suite("The AWS mock", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct AWSMockTests {
    /// An account with a network.
    private struct TestNetwork: Sendable {
        let account: Account
        let owner: AWSAccount
        let vpc: String
        let subnet: String
        let group: String

        init() async throws {
            account = try await Account()
            owner = try account.owner()
            vpc = try #require(try await owner.send(EC2.CreateVpcRequest(cidrBlock: "10.9.0.0/16")).vpc?.vpcId)
            subnet = try #require(
                try await owner.send(EC2.CreateSubnetRequest(availabilityZone: "us-east-1a", cidrBlock: "10.9.0.0/24", vpcId: vpc)).subnet?
                    .subnetId)
            group = try #require(
                try await owner.send(EC2.CreateSecurityGroupRequest(description: "d", groupName: "g", vpcId: vpc)).groupId)
        }

        func run(_ type: String = "t3.medium", token: String? = nil, market: MachineMarket? = nil, userData: String? = nil)
            -> EC2.RunInstancesRequest
        {
            EC2.RunInstancesRequest(
                clientToken: token, imageId: Sample.image, instanceMarketOptions: market.map(EC2.InstanceMarketOptionsRequest.init),
                instanceType: type, maxCount: 1, minCount: 1, subnetId: subnet, userData: userData)
        }

        func admit(_ ranges: String..., description: String = "x") -> EC2.AuthorizeSecurityGroupIngressRequest {
            let permissions = ranges.map { range in
                EC2.IpPermission(
                    fromPort: 22, ipProtocol: "tcp", ipRanges: [EC2.IpRange(cidrIp: range, description: description)], toPort: 22)
            }
            return EC2.AuthorizeSecurityGroupIngressRequest(groupId: group, ipPermissions: permissions)
        }
    }

    private struct Row: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var code: String
        var ask: @Sendable (TestNetwork) async throws -> Void

        init(_ what: String, _ code: String, _ ask: @escaping @Sendable (TestNetwork) async throws -> Void) {
            (testDescription, self.code, self.ask) = (what, code, ask)
        }

        static let tag = "file:///home/M%C3%BCller"
        static let all = [
            Row("an apostrophe in a rule's description", "InvalidParameterValue") {
                _ = try await $0.owner.send($0.admit("10.0.0.0/8", description: "etcd's"))
            },
            Row("a rule's description of 256 characters", "InvalidParameterValue") {
                _ = try await $0.owner.send($0.admit("10.0.0.0/8", description: String(repeating: "x", count: 256)))
            },
            Row("an apostrophe in a group's description", "InvalidParameterValue") {
                _ = try await $0.owner.send(EC2.CreateSecurityGroupRequest(description: "it's", groupName: "h", vpcId: $0.vpc))
            },
            Row("a duplicate rule", "InvalidParameterValue") {
                _ = try await $0.owner.send($0.admit("10.0.0.0/8", "10.0.0.0/8"))
            },
            Row("more than 50 tags", "TagLimitExceeded") {
                let tags = (1...51).map { EC2.Tag(key: "k\($0)", value: "") }
                _ = try await $0.owner.send(EC2.CreateTagsRequest(resources: [$0.vpc], tags: tags))
            },
            Row("a tag's value of 257 characters", "InvalidParameterValue") {
                let tag = EC2.Tag(key: "k", value: String(repeating: "x", count: 257))
                _ = try await $0.owner.send(EC2.CreateTagsRequest(resources: [$0.vpc], tags: [tag]))
            },
            Row("a percent sign in a role's tag", "ValidationError") {
                _ = try await $0.owner.send(
                    IAM.CreateRoleRequest(assumeRolePolicyDocument: "{}", roleName: "r", tags: [IAM.Tag(key: "k", value: tag)]))
            },
            Row("removing a role that isn't in the profile", "NoSuchEntity") {
                _ = try await $0.owner.send(IAM.CreateRoleRequest(assumeRolePolicyDocument: "{}", roleName: "r"))
                _ = try await $0.owner.send(IAM.CreateInstanceProfileRequest(instanceProfileName: "p"))
                _ = try await $0.owner.once(IAM.RemoveRoleFromInstanceProfileRequest(instanceProfileName: "p", roleName: "r"))
            },
            Row("a percent sign in a balancer's tag", "ValidationError") {
                _ = try await $0.owner.send(
                    ELBv2.CreateLoadBalancerRequest(
                        name: "b", subnets: [$0.subnet], tags: [ELBv2.Tag(key: "k", value: tag)], type: "network"))
            },
            Row("a balancer's name of 33 characters", "ValidationError") {
                _ = try await $0.owner.send(
                    ELBv2.CreateLoadBalancerRequest(name: String(repeating: "b", count: 33), subnets: [$0.subnet], type: "network"))
            },
            Row("a missing required parameter", "MissingParameter") {
                _ = try await $0.owner.send(EC2.ModifyVpcAttributeRequest(enableDnsHostnames: EC2.AttributeBooleanValue(value: true)))
            },
            Row("an unknown enum value", "InvalidParameterValue") { _ = try await $0.owner.once($0.run("t9.huge")) },
            Row("a health check each second", "ValidationError") {
                _ = try await $0.owner.send(
                    ELBv2.CreateTargetGroupRequest(healthCheckIntervalSeconds: 1, name: "t", port: 1, protocol: "TCP", vpcId: $0.vpc))
            },
            Row("more user data than 16 KiB", "InvalidParameterValue") {
                _ = try await $0.owner.once($0.run(userData: Data(repeating: 0x20, count: 16385).base64EncodedString()))
            },
            Row("a client token reused with other parameters", "IdempotentParameterMismatch") {
                _ = try await $0.owner.once($0.run(token: "a"))
                _ = try await $0.owner.once($0.run("t3.large", token: "a"))
            },
            Row("a client token reused with other parameters after a capacity error", "IdempotentParameterMismatch") { place in
                let none = await #expect(throws: AWSError.self) { try await place.owner.once(place.run("p5.48xlarge", token: "b")) }
                #expect(none?.code == "InsufficientInstanceCapacity" && none?.status == 500)
                _ = try await place.owner.once(place.run(token: "b"))
            },
            Row("the client token of a terminated instance", "IdempotentInstanceTerminated") {
                let made = try await $0.owner.once($0.run(token: "c")).instances.compactMap(\.instanceId)
                #expect(try await $0.owner.once($0.run(token: "c")).instances.map(\.instanceId) == made)
                _ = try await $0.owner.send(EC2.TerminateInstancesRequest(instanceIds: made))
                _ = try await $0.owner.once($0.run(token: "c"))
            },
            Row("stopping a spot instance", "UnsupportedOperation") {
                let made = try await $0.owner.once($0.run(market: .spot)).instances.compactMap(\.instanceId)
                _ = try await $0.owner.send(EC2.StopInstancesRequest(instanceIds: made))
            },
            Row("more vCPUs than a new account's quota", "VcpuLimitExceeded") { _ = try await $0.owner.once($0.run("m5.12xlarge")) },
            Row("a sixth address", "AddressLimitExceeded") {
                for _ in 1...6 { _ = try await $0.owner.send(EC2.AllocateAddressRequest(domain: "vpc")) }
            },
            Row("an action that the documented policy does not allow", "UnauthorizedOperation") {
                let limited = try AWSAccount(settings: $0.account.settings, region: "us-east-1")
                _ = try await limited.send(EC2.DescribeVpcsRequest())
                _ = try await limited.send(EC2.DeleteNetworkInterfaceRequest(networkInterfaceId: "eni-1"))
            },
            Row("a role name without Slipway's prefix", "AccessDenied") {
                let limited = try AWSAccount(settings: $0.account.settings, region: "us-east-1")
                _ = try await limited.send(IAM.CreateRoleRequest(assumeRolePolicyDocument: "{}", roleName: "admin"))
            },
        ]
    }

    @Test func `Rejects what AWS rejects`() async throws {
        let place = try await TestNetwork()
        for row in Row.all {
            let error = await #expect(throws: AWSError.self, "\(row.testDescription)") { try await row.ask(place) }
            #expect(error?.code == row.code, "\(row.testDescription): \(String(describing: error))")
        }
    }

    @Test func `Adds no rules if a request contains an existing rule`() async throws {
        let place = try await TestNetwork()
        _ = try await place.owner.send(place.admit("10.0.0.0/8"))
        let error = await #expect(throws: AWSError.self) { try await place.owner.send(place.admit("10.1.0.0/16", "10.0.0.0/8")) }
        #expect(error?.code == "InvalidPermission.Duplicate")
        func ranges() async throws -> [String?] {
            try await place.owner.send(EC2.DescribeSecurityGroupsRequest(groupIds: [place.group])).securityGroups.flatMap(\.ipPermissions)
                .flatMap(\.ipRanges).map(\.cidrIp)
        }
        #expect(try await ranges() == ["10.0.0.0/8"])
        // Slipway works around this.
        let permissions = place.admit("10.1.0.0/16", "10.0.0.0/8", "10.2.0.0/16").ipPermissions
        try await place.account.cloud().change(permissions, unlessDone: "InvalidPermission.Duplicate") {
            _ = try await place.owner.send(EC2.AuthorizeSecurityGroupIngressRequest(groupId: place.group, ipPermissions: $0))
        }
        #expect(try await ranges() == ["10.0.0.0/8", "10.1.0.0/16", "10.2.0.0/16"])
    }
}
