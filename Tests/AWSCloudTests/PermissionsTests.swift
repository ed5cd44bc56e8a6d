import AWSRequests
import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("AWS permissions", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct PermissionsTests {
    private static let reading: [String] = [
        "ec2:Describe*", "elasticloadbalancing:Describe*", "route53:List*", "iam:GetInstanceProfile", "iam:GetRole",
        "iam:SimulatePrincipalPolicy",
    ]

    private func statement(_ effect: String, _ actions: [String], on resource: String = "*", where condition: String? = nil) -> String {
        let list = actions.map { "\"\($0)\"" }.joined(separator: ",")
        let tail: String = condition.map { ",\"Condition\":\($0)" } ?? ""
        return #"{"Effect":"\#(effect)","Action":[\#(list)],"Resource":"\#(resource)"\#(tail)}"#
    }

    /// Returns a cloud that has assumed a role with a path. The role has read access plus `statements`.
    private func session(_ account: Account, role name: String, _ statements: [String], check: String? = nil) async throws -> AWSCloud {
        let owner = try account.owner()
        let role = try await owner.send(IAM.CreateRoleRequest(assumeRolePolicyDocument: "{}", path: "/people/", roleName: name)).role
        let all: String = ([statement("Allow", Self.reading)] + statements).joined(separator: ",")
        let document = #"{"Version":"2012-10-17","Statement":[\#(all)]}"#
        _ = try await owner.send(IAM.PutRolePolicyRequest(policyDocument: document, policyName: "it", roleName: name))
        let lent = try await owner.send(STS.AssumeRoleRequest(roleArn: role?.arn, roleSessionName: "ann")).credentials
        var environment = account.server.environment
        environment["AWS_ENDPOINT_URL"] = account.server.url
        environment["AWS_ACCESS_KEY_ID"] = lent?.accessKeyId
        environment["SLIPWAY_AWS_PERMISSION_CHECK"] = check
        let transport = FaultyTransport(server: account.server, base: HTTPTransport(), faults: nil)
        let settings = try AWSSettings(environment)
        return try AWSCloud(settings: settings, region: "us-east-1", transport: transport, context: .withoutDelays, say: { _ in })
    }

    private func check(_ cloud: AWSCloud, _ spec: ClusterSpec = Sample.spec()) async throws -> [String] {
        try await cloud.checkPermissions(toCreate: Cluster(name: "demo", spec: spec), as: Sample.identity)
    }

    /// Returns a spec with every feature that needs an extra permission.
    private func rich(policy: String) -> ClusterSpec {
        var spec = Sample.spec(zones: ["us-east-1a"])
        spec.cloud.aws?.topology = .private
        spec.cloud.aws?.apiExposure = .internal
        spec.cloud.aws?.dnsName = "api.example.com"
        spec.cloud.aws?.rolePath = "/teams/"
        spec.cloud.aws?.nodePolicies = [policy]
        spec.addons = [AddonSpec(name: "load-balancer")]
        return spec
    }

    @Test func `The documented policy passes the check, which takes only a few calls`() async throws {
        let cloud = try await Account().cloud()
        #expect(try await check(cloud) == [])
        #expect(cloud.calls == ["STS.GetCallerIdentity": 1, "IAM.SimulatePrincipalPolicy": 3])
        #expect(try await check(cloud, rich(policy: "arn:aws:iam::123456789012:policy/a")) == [])
        #expect(try await cloud.account() == "AWS account 123456789012")
        #expect(cloud.calls?["STS.GetCallerIdentity"] == 1)
    }

    @Test func `The required permissions are sufficient for a create, and all are used`() async throws {
        let account = try await Account()
        let home = try await account.owner().send(EC2.DescribeVpcsRequest()).vpcs.first?.vpcId
        let lines = try await account.company("prepare", home ?? "")
        let spec = rich(policy: try #require(lines.first))
        _ = try await account.zones("make", "example.com")
        let listed = try RequiredPermissions(spec, cluster: Sample.identity).allActions
        let cloud = try await session(account, role: "exact", [statement("Allow", listed.sorted() + ["iam:CreateServiceLinkedRole"])])

        _ = try await cloud.ensureNetwork(Sample.network(spec))
        var machine = Sample.machine(Sample.controlPlaneNode, .controlPlane)
        machine.cloud = spec.cloud
        _ = try await cloud.createMachine(machine)
        try await cloud.setRoute(Sample.identity, podCIDR: machine.definition.podCIDR, machine: Sample.controlPlaneNode)
        try await cloud.joinEndpoint(Sample.identity, machine: Sample.controlPlaneNode)

        let calls: [String: Int] = cloud.calls ?? [:]
        let called: [String] = calls.keys.map { name in
            name.replacingOccurrences(of: "ELBv2", with: "elasticloadbalancing").replacingOccurrences(of: ".", with: ":").lowercased()
        }
        // AWS checks these permissions as part of other calls.
        let implied: Set<String> = ["ec2:CreateTags", "elasticloadbalancing:AddTags", "iam:PassRole", "iam:TagRole"]
        let unused: Set<String> = listed.subtracting(implied).filter { !called.contains($0.lowercased()) }
        #expect(unused.isEmpty, "\(unused)")
    }

    @Test func `Missing permissions are refused, but resource-scoped and conditional ones are not`() async throws {
        let account = try await Account()
        let listed = try RequiredPermissions(Sample.spec(), cluster: Sample.identity).allActions
        func all(but some: String...) -> String { statement("Allow", listed.subtracting(some).sorted()) }

        let lacking = try await session(account, role: "lacking", [all(but: "iam:PassRole", "ec2:RunInstances")])
        let refused = await #expect(throws: SlipwayError.self) { try await check(lacking) }
        #expect(refused?.code == .refused && refused?.hint?.contains("slipway-0011aabb-*") == true)
        #expect(refused?.cause == "no policy of arn:aws:iam::123456789012:role/people/lacking allows ec2:RunInstances, iam:PassRole")
        #expect(AWSCalls.changing(lacking.calls ?? [:]).isEmpty)

        let region = #"{"StringEquals":{"aws:RequestedRegion":"us-east-1"}}"#
        let narrow: [String] = [
            all(but: "iam:PassRole", "ec2:CreateVpc"), statement("Allow", ["iam:PassRole"], on: "arn:aws:iam::*:role/slipway-0011aabb-*"),
            statement("Allow", ["ec2:CreateVpc"], on: "arn:aws:ec2:us-east-1:*:vpc/*", where: region),
        ]
        let scoped = try await session(account, role: "scoped", narrow)
        #expect(try await check(scoped) == [])

        let ours = #"{"Null":{"aws:ResourceTag/slipway.dev/cluster-uid":"false"}}"#
        let modify = "ec2:ModifyInstanceAttribute"
        let hardened = try await session(account, role: "hardened", [all(but: modify), statement("Allow", [modify], where: ours)])
        #expect(try await check(hardened) == [])

        let conditions: [String] = [
            all(but: "ec2:CreateVpc"), statement("Allow", ["ec2:CreateVpc"], where: #"{"StringEquals":{"aws:RequestTag/team":"a"}}"#),
            statement("Deny", ["ec2:CreateSubnet"], where: #"{"Null":{"aws:RequestTag/team":"true"}}"#),
        ]
        let tagged = try await session(account, role: "tagged", conditions)
        let doubts: [String] = [
            "IAM does not confirm your permission for ec2:CreateSubnet: a statement may deny it",
            "IAM does not confirm your permission for ec2:CreateVpc: it may depend on aws:RequestTag/team",
        ]
        #expect(try await check(tagged) == doubts)
    }

    @Test func `The variable that the refusal names turns it into a warning`() async throws {
        let account = try await Account()
        let listed = try RequiredPermissions(Sample.spec(), cluster: Sample.identity).allActions
        let policy = [statement("Allow", listed.subtracting(["ec2:RunInstances"]).sorted())]
        let strict = try await session(account, role: "strict", policy)
        let refused = await #expect(throws: SlipwayError.self) { try await check(strict) }
        #expect(refused?.hint?.hasSuffix("set SLIPWAY_AWS_PERMISSION_CHECK=warn") == true)

        let warnings = try await check(try await session(account, role: "lenient", policy, check: "warn"))
        #expect(warnings.count == 1 && warnings.joined().contains("role/people/lenient allows ec2:RunInstances"), "\(warnings)")

        let mistyped = try await session(account, role: "mistyped", policy, check: "off")
        let unknown = await #expect(throws: SlipwayError.self) { try await check(mistyped) }
        #expect(unknown?.code == .usage)
    }

    @Test func `ECR needs permissions on both roles, and an issuer needs provider permissions unless the provider exists`() async throws {
        let account = try await Account()
        var spec = Sample.spec()
        spec.cloud.aws?.pullFromECR = true
        spec.cloud.aws?.issuerStore = "s3://example-tokens"
        #expect(try await check(try account.cloud(), spec) == [])

        let plain = try RequiredPermissions(Sample.spec(), cluster: Sample.identity).allActions.subtracting(["iam:PutRolePolicy"])
        let first = AWSNames(cluster: Sample.identity).profile(.controlPlane)
        let statements: [String] = [
            statement("Allow", plain.sorted() + ["iam:GetOpenIDConnectProvider"]),
            statement("Allow", ["iam:PutRolePolicy"], on: "arn:aws:iam::*:role/\(first)"),
        ]
        let cloud = try await session(account, role: "plain", statements)
        let refused = await #expect(throws: SlipwayError.self) { try await check(cloud, spec) }
        let missing = "allows iam:CreateOpenIDConnectProvider, iam:PutRolePolicy, iam:TagOpenIDConnectProvider;"
        #expect(refused?.cause.contains(missing) == true)

        let url: String? = TokenIssuer(spec, uid: Sample.identity.uid)?.url
        _ = try await account.owner().send(IAM.CreateOpenIDConnectProviderRequest(clientIDList: [TokenIssuer.audience], url: url))
        spec.cloud.aws?.pullFromECR = nil
        let warnings = try await check(cloud, spec)
        #expect(warnings == ["IAM does not confirm your permission for s3:PutObject: it may be allowed on certain resources only"])
    }

    @Test func `An inconclusive policy simulation warns without failing`() async throws {
        let account = try await Account()
        let closed = try await check(try account.cloud(lacking: "SimulatePrincipalPolicy"))
        #expect(closed.count == 1 && closed.joined().hasSuffix("that needs iam:SimulatePrincipalPolicy"))
        let cloud = try account.cloud()
        try await account.setSwitch("unmixed")
        #expect(try await check(cloud) == [])
        try await account.setSwitch("region-lock")
        let locked = try await check(cloud)
        #expect(locked.count == 1 && locked.joined().hasSuffix("a service control policy may deny it"))
        try await account.setSwitch("caller", to: "arn:aws:sts::123456789012:federated-user/ann")
        let federated = try await check(try account.cloud())
        #expect(federated.joined().contains("were not checked"))
        try await account.setSwitch("caller", to: "arn:aws:iam::123456789012:root")
        #expect(try await check(try account.cloud()) == [])
    }

    @Test func `The control plane role can create a Service's load balancer, but only what its policies allow`() async throws {
        let account = try await Account()
        var spec = Sample.spec()
        spec.addons = [AddonSpec(name: "load-balancer")]
        _ = try await account.cloud().ensureNetwork(Sample.network(spec))
        let outcomes: [String] = [
            "change its own target group: allowed", "delete another's target group: AccessDenied", "list volumes: UnauthorizedOperation",
            "list volumes by an attached policy: allowed", "list networks beyond a boundary: UnauthorizedOperation",
        ]
        #expect(try await account.controller(of: "demo") == outcomes)
    }

    @Test func `Delete does not wait for a role that no longer exists`() async throws {
        let account = try await Account()
        let name = AWSNames(cluster: Sample.identity).profile(.worker)
        let tags = AWSTags.iam([AWSTags.ownPolicies: TrackedList(["arn:aws:iam::123456789012:policy/a"]).iamText])
        _ = try await account.owner().send(IAM.CreateInstanceProfileRequest(instanceProfileName: name, tags: tags))
        let asked = Shared<Int>(0)
        let counting: @Sendable () async throws -> AWSHTTPResponse? = {
            asked.value.withLock { $0 += 1 }
            return nil
        }
        try await account.cloud(before: "ListAttachedRolePolicies", counting).deleteNetwork(Sample.identity)
        let count: Int = asked.value.withLock { $0 }
        #expect(count == 1)
    }
}

struct SimulatedDenialTests {
    private func denial(
        _ result: IAM.EvaluationResult, on resource: RequiredPermissions.Resource = .ec2("vpc", "vpc")
    ) -> PolicySimulation.Denial? {
        PolicySimulation.denial(result, on: resource)
    }

    @Test func `A denial is certain only for resources that Slipway creates, and only if no boundary is involved`() {
        // The context keys that the conditions of the documented policy use.
        let keys: [String] = [
            "aws:ResourceTag/GuardDutyManaged", "aws:ResourceTag/slipway.dev/cluster-uid", "iam:AWSServiceName",
            "kms:EncryptionContext:slipway:cluster", "kms:ViaService",
        ]
        var result = IAM.EvaluationResult(evalActionName: "a:B", evalDecision: "implicitDeny", missingContextValues: keys)
        #expect(denial(result) == PolicySimulation.Denial(action: "a:B", doubt: nil))
        #expect(denial(result, on: .existing(service: "route53", path: "hostedzone/Z"))?.doubt != nil)
        result.permissionsBoundaryDecisionDetail = IAM.PermissionsBoundaryDecisionDetail(allowedByPermissionsBoundary: false)
        #expect(denial(result)?.doubt == "your permissions boundary may deny it")
    }
}
