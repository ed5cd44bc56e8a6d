import AWSRequests
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite(
    "The Load Balancer Controller's permissions",
    .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct LoadBalancerControllerTests {
    /// The operations in `pkg/aws/services` of v3.5.0, except for the features that the add-on turns off.
    private static let operations: [String: String] = [
        "acm": "DescribeCertificate ListCertificates",
        "ec2": """
        AuthorizeSecurityGroupIngress CreateSecurityGroup CreateTags DeleteSecurityGroup DeleteTags DescribeAvailabilityZones
        DescribeInstances DescribeNetworkInterfaces DescribeRouteTables DescribeSecurityGroups DescribeSubnets DescribeVpcs
        RevokeSecurityGroupIngress
        """,
        "elasticloadbalancing": "AddTags CreateListener CreateLoadBalancer CreateRule CreateTargetGroup DescribeTags RegisterTargets",
        "wafv2": "AssociateWebACL DisassociateWebACL GetWebACLForResource ListWebACLs",
    ]

    private static var spec: ClusterSpec {
        var spec = Sample.spec()
        spec.addons = [AddonSpec(name: AddonSpec.loadBalancerController)]
        return spec
    }

    @Test func `The policy has every operation that the controller calls`() {
        let statements = RolePermissions.loadBalancerControllerStatements(cluster: Sample.identity, arn: "arn:aws")
        let allowed: [String] = statements.flatMap { $0["Action"]?.elements ?? [] }.compactMap(\.text)
        for (service, names) in Self.operations {
            for action in names.split(whereSeparator: \.isWhitespace).map({ "\(service):\($0)" }) {
                #expect(allowed.contains { $0 == action || $0.hasSuffix("*") && action.hasPrefix($0.dropLast()) }, "\(action)")
            }
        }
    }

    @Test func `The role changes only what has the cluster's uid, and can't claim anything else`() async throws {
        let account = try await Account()
        let network = try await account.cloud().ensureNetwork(Sample.network(Self.spec))
        let role = "arn:aws:iam::123456789012:role/\(AWSNames(cluster: Sample.identity).profile(.controlPlane))"
        var environment = account.server.environment
        environment["AWS_ENDPOINT_URL"] = account.server.url
        let lent = try await account.owner().send(STS.AssumeRoleRequest(roleArn: role, roleSessionName: "controller")).credentials
        environment["AWS_ACCESS_KEY_ID"] = lent?.accessKeyId
        let controller = try AWSAccount(settings: try AWSSettings(environment), region: "us-east-1")
        let uid = AWSTags.elb([Tag.clusterUID: Sample.identity.uid])
        func create(_ name: String, _ tags: [ELBv2.Tag], as aws: AWSAccount) async throws -> String? {
            var request = ELBv2.CreateTargetGroupRequest(name: name, port: 80, tags: tags, vpcId: network.id)
            request.protocol = "HTTP"
            return try await aws.send(request).targetGroups.first?.targetGroupArn
        }

        let own = try await create("own", uid, as: controller)
        _ = try await controller.send(ELBv2.DeleteTargetGroupRequest(targetGroupArn: own))
        let theirs = try await create("theirs", [], as: account.owner())
        let refusals = [
            await denied { _ = try await create("untagged", [], as: controller) },
            await denied { _ = try await controller.send(ELBv2.AddTagsRequest(resourceArns: [theirs ?? ""], tags: uid)) },
            await denied { _ = try await controller.send(ELBv2.DeleteTargetGroupRequest(targetGroupArn: theirs)) },
        ]
        #expect(refusals == ["CreateTargetGroup", "AddTags", "DeleteTargetGroup"].map { "elasticloadbalancing:\($0)" })

        // IAM may evaluate the first two without a resource or its tags.
        let actions = ["SetRulePriorities", "SetWebAcl", "ModifyRule"].map { "elasticloadbalancing:\($0)" }
        let results = try await account.owner().send(IAM.SimulatePrincipalPolicyRequest(actionNames: actions, policySourceArn: role))
        #expect(results.evaluationResults.map(\.evalDecision) == ["allowed", "allowed", "implicitDeny"])
    }

    @Test func `The preview refuses policies that exceed IAM's size limit`() async throws {
        var spec = Self.spec
        spec.addons = DesiredAWSNetwork.addonsNeedingPermissions.map { AddonSpec(name: $0) }
        spec.keeper = KeeperSpec(package: "/a.deb", sha256: "a", store: "s3://all/ours", kmsKey: "arn:aws:kms:us-east-1:123456789012:key/a")
        let cloud = try await Account().cloud()
        try await cloud.preflight(Cluster(name: "demo", spec: spec))
        let long = "s3://all" + String(repeating: "/folder", count: 130)
        spec.keeper?.store = long
        spec.backups = BackupSpec(store: long)
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(Cluster(name: "demo", spec: spec)) }
        #expect(refused?.cause.contains("IAM allows 10240") == true)
    }

    // Not a local function, in which an incremental build mistakes the macro for synchronous code.
    private func denied(_ work: () async throws -> Void) async -> String? {
        await #expect(throws: AWSError.self) { try await work() }?.denial?.permission
    }
}
