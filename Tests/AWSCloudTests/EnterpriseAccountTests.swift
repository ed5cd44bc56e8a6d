import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("An enterprise account", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct EnterpriseAccountTests {
    /// The company's existing resources: a VPC, and those that `company.py` creates.
    private struct Company {
        var vpc: String
        var policies: [String]
        var groups: [String]
        var list: String
        var key: String
    }

    private func prepare(_ account: Account) async throws -> Company {
        let aws = try account.owner()
        let vpc = try #require(try await aws.send(EC2.CreateVpcRequest(cidrBlock: "10.9.0.0/16")).vpc?.vpcId)
        let gateway = try await aws.send(EC2.CreateInternetGatewayRequest()).internetGateway?.internetGatewayId
        _ = try await aws.send(EC2.AttachInternetGatewayRequest(internetGatewayId: gateway, vpcId: vpc))
        let lines = try await account.company("prepare", vpc)
        try #require(lines.count == 8)
        try await account.setSwitch("company", to: "team")
        return Company(vpc: vpc, policies: Array(lines[0..<3]), groups: Array(lines[3..<6]), list: lines[6], key: lines[7])
    }

    /// Returns a spec for a cluster in the company's VPC, with NAT gateways.
    private func sample(_ company: Company) throws -> ClusterSpec {
        var spec = Sample.spec(zones: ["us-east-1a"])
        spec.cloud.aws?.vpcID = company.vpc
        spec.cloud.aws?.vpcCIDR = try #require(IPv4CIDR("10.9.128.0/17"))
        spec.cloud.aws?.topology = .private
        spec.cloud.aws?.tags = ["team": "a", "cost centre": "1"]
        spec.cloud.aws?.permissionsBoundary = company.policies[0]
        spec.cloud.aws?.rolePath = "/teams/"
        spec.cloud.aws?.volumeKey = company.key
        spec.cloud.aws?.nodeSecurityGroups = [company.groups[0]]
        spec.cloud.aws?.nodePolicies = [company.policies[1]]
        spec.cloud.aws?.sshPrefixLists = [company.list]
        return spec
    }

    /// Returns the network parts that an update would change.
    private func differences(_ spec: ClusterSpec, _ cloud: AWSCloud) async throws -> [String] {
        let seen: [String: String] = try await cloud.observe(Sample.identity).network?.parts ?? [:]
        let wanted: [String: String] = try spec.networkParts() ?? [:]
        return NetworkDifference.reasons(on: .aws, desired: wanted, observed: seen).map(\.field)
    }

    @Test func `Create, update and delete obey the account's rules and keep the company's resources`() async throws {
        let account = try await Account()
        let company = try await prepare(account)
        let before = try await account.listing()
        let cloud = try account.cloud()
        let plain = await #expect(throws: SlipwayError.self) { try await cloud.ensureNetwork(Sample.network()) }
        #expect(plain?.cause.contains("service control policy") == true)

        let first = try sample(company)
        try await cloud.preflight(Cluster(name: "demo", spec: first))
        #expect(cloud.calls?["EC2.DescribeManagedPrefixLists"] == 1)
        // This leaves a role without its instance profile, and the operator is not allowed to set the role's boundary.
        let network = Sample.network(first)
        let interrupted = try account.cloud(lacking: "CreateInstanceProfile")
        await #expect(throws: SlipwayError.self) { try await interrupted.ensureNetwork(network) }
        _ = try await cloud.ensureNetwork(network)
        var machine = Sample.machine(Sample.worker, .worker)
        machine.cloud = first.cloud
        _ = try await cloud.createMachine(machine)
        let lasting: [String] = ["key \(company.key)", "path /teams/"]
        let created: [String] = [
            "boundary \(company.policies[0])", "group \(company.groups[0])", "list 22 \(company.list)",
            "policy nodes \(company.policies[1])", "tags cost centre=1, team=a",
        ]
        #expect(try await account.company("show") == (lasting + created).sorted())
        #expect(try await differences(first, cloud) == [])
        let again = try account.cloud()
        _ = try await again.ensureNetwork(Sample.network(first))
        #expect(AWSCalls.changing(again.calls ?? [:]).isEmpty)

        // Prefix lists count toward the quota even when no machine will be added.
        var crowded = first
        crowded.pools[0].count = 0
        crowded.cloud.aws?.apiPrefixLists = [company.list]
        let sizes = try await cloud.prefixListSizes(crowded)
        let problems: [String] = try await cloud.quotaProblems(Cluster(name: "demo", spec: crowded), listSizes: sizes)
        #expect(problems.joined().contains("inbound rules in a security group"))

        // This change fails halfway and is then abandoned for a different one.
        var spec = first
        spec.cloud.aws?.tags = ["team": "a", "stage": "test"]
        let halted = Sample.network(spec)
        let lacking = try account.cloud(lacking: "RemoveTags")
        await #expect(throws: SlipwayError.self) { try await lacking.ensureNetwork(halted) }
        #expect(try await differences(first, cloud) == ["own tag cost centre", "own tag stage", "own tag team"])

        // Attach a security group that the spec has never listed.
        let instance = try await cloud.id(of: Sample.worker, Sample.identity)
        let own = try #require(try await cloud.ids(Sample.identity).groups[.worker])
        let byHand = EC2.ModifyInstanceAttributeRequest(groups: [own, company.groups[0], company.groups[2]], instanceId: instance)
        _ = try await account.owner().send(byHand)
        spec.cloud.aws?.tags = ["team": "b"]
        spec.cloud.aws?.nodeSecurityGroups = [company.groups[1]]
        spec.cloud.aws?.nodePolicies = nil
        spec.cloud.aws?.controlPlanePolicies = [company.policies[1]]
        spec.cloud.aws?.sshPrefixLists = nil
        spec.cloud.aws?.apiPrefixLists = [company.list]
        #expect(try await differences(spec, cloud).contains("own policies nodes"))
        _ = try await cloud.ensureNetwork(Sample.network(spec))

        // The operator's policy does not allow replacing a permissions boundary.
        spec.cloud.aws?.permissionsBoundary = company.policies[2]
        let lifted = Sample.network(spec)
        await #expect(throws: SlipwayError.self) { try await cloud.ensureNetwork(lifted) }
        _ = try await account.adminCloud().ensureNetwork(lifted)
        let changed: [String] = [
            "boundary \(company.policies[2])", "group \(company.groups[1])", "group \(company.groups[2])",
            "list \(NodePorts.api) \(company.list)", "policy control-plane \(company.policies[1])", "tags team=b",
        ]
        #expect(try await account.company("show") == (lasting + changed).sorted())
        #expect(try await differences(spec, cloud) == [])

        try await cloud.deleteMachine(Sample.identity, name: Sample.worker)
        try await cloud.deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
    }

    @Test func `Preflight rejects missing groups, prefix lists and keys, and oversized prefix lists`() async throws {
        let account = try await Account()
        let company = try await prepare(account)
        let cloud = try account.cloud()
        var spec = try sample(company)
        spec.cloud.aws?.apiPrefixLists = [company.list]
        let crowded = Cluster(name: "demo", spec: spec)
        let full = await #expect(throws: SlipwayError.self) { try await cloud.preflight(crowded) }
        #expect(full?.cause.contains("inbound rules in a security group") == true)

        spec.cloud.aws?.apiPrefixLists = ["pl-0a1b2c3d"]
        spec.cloud.aws?.controlPlaneSecurityGroups = ["sg-0a1b2c3d"]
        spec.cloud.aws?.volumeKey = "arn:aws:kms:us-east-1:123456789012:key/11111111-2222-3333-4444-555555555555"
        let claim = [EC2.Tag(key: "kubernetes.io/cluster/demo", value: "owned")]
        _ = try await account.owner().send(EC2.CreateTagsRequest(resources: [company.groups[0]], tags: claim))
        let wrong = Cluster(name: "demo", spec: spec)
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(wrong) }
        let cause: String = refused?.cause ?? ""
        #expect(cause.contains("no prefix list pl-0a1b2c3d") && cause.contains("no security group sg-0a1b2c3d"))
        #expect(cause.contains("\(company.groups[0]) is tagged as the cluster's"))
        let desiredMachines = [Sample.machine(Sample.worker, .worker).definition]
        let keyless = await #expect(throws: SlipwayError.self) { try await cloud.checkNewMachines(desiredMachines, of: wrong) }
        #expect(keyless?.cause.hasSuffix("is unknown to KMS") == true)
    }
}
