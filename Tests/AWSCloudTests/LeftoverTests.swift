import AWSRequests
import ClusterModel
import Synchronization
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite(
    "Resources that controllers created for a cluster",
    .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct LeftoverTests {
    private static let named = ["kubernetes.io/cluster/demo": "owned"]

    /// Creates resources in a VPC the way controllers do.
    private struct LeftoverFactory {
        let aws: AWSAccount
        let vpc: String
        let subnet: String

        func group(_ name: String, _ tags: [String: String]) async throws -> String {
            let request = EC2.CreateSecurityGroupRequest(
                description: "d", groupName: name, tagSpecifications: [AWSTags.spec("security-group", tags)], vpcId: vpc)
            return try await aws.send(request).groupId ?? ""
        }

        /// Creates a classic load balancer with its own security group, which the nodes' group allows in.
        func classic(_ name: String, before nodes: String) async throws {
            let own = try await group("k8s-elb-\(name)", LeftoverTests.named)
            _ = try await aws.send(
                ELB.CreateLoadBalancerRequest(
                    listeners: [ELB.Listener(instancePort: 30080, loadBalancerPort: 80, protocol: "TCP")], loadBalancerName: name,
                    securityGroups: [own], subnets: [subnet], tags: [ELB.Tag(key: "kubernetes.io/cluster/demo", value: "owned")]))
            let rule = EC2.IpPermission(ipProtocol: "-1", userIdGroupPairs: [EC2.UserIdGroupPair(groupId: own)])
            _ = try await aws.send(EC2.AuthorizeSecurityGroupIngressRequest(groupId: nodes, ipPermissions: [rule]))
        }

        func network(_ name: String, before nodes: String) async throws {
            _ = try await aws.send(
                ELBv2.CreateLoadBalancerRequest(name: name, subnets: [subnet], tags: AWSTags.elb(LeftoverTests.named), type: "network"))
            let range = EC2.IpRange(cidrIp: "0.0.0.0/0", description: "kubernetes.io/rule/nlb/client=\(name)")
            let rule = EC2.IpPermission(fromPort: 30081, ipProtocol: "tcp", ipRanges: [range], toPort: 30081)
            _ = try await aws.send(EC2.AuthorizeSecurityGroupIngressRequest(groupId: nodes, ipPermissions: [rule]))
        }

        @discardableResult
        func targetGroup(_ name: String, _ tags: [String: String]) async throws -> String {
            var request = ELBv2.CreateTargetGroupRequest(name: name, port: 30080, tags: AWSTags.elb(tags), vpcId: vpc)
            request.protocol = "TCP"
            return try await aws.send(request).targetGroups.first?.targetGroupArn ?? "?"
        }

        /// Creates a network load balancer that forwards to the target group, and returns its ARN.
        func loadBalancer(_ name: String, _ tags: [String: String], to group: String) async throws -> String {
            let request = ELBv2.CreateLoadBalancerRequest(name: name, subnets: [subnet], tags: AWSTags.elb(tags), type: "network")
            let arn = try await aws.send(request).loadBalancers.first?.loadBalancerArn ?? "?"
            let forward = ELBv2.Action(targetGroupArn: group, type: "forward")
            _ = try await aws.send(ELBv2.CreateListenerRequest(defaultActions: [forward], loadBalancerArn: arn, port: 80, protocol: "TCP"))
            return arn
        }

        func protect(_ arn: String, _ isOn: Bool) async throws {
            let attribute = ELBv2.LoadBalancerAttribute(key: "deletion_protection.enabled", value: "\(isOn)")
            _ = try await aws.send(ELBv2.ModifyLoadBalancerAttributesRequest(attributes: [attribute], loadBalancerArn: arn))
        }

        /// Creates GuardDuty's VPC endpoint and its security group, and returns the endpoint's ID.
        func guardDuty() async throws -> String {
            let watched = ["GuardDutyManaged": "true"]
            let own = try await group("GuardDutyManagedSecurityGroup-\(vpc)", watched)
            let request = EC2.CreateVpcEndpointRequest(
                securityGroupIds: [own], serviceName: "com.amazonaws.us-east-1.guardduty-data", subnetIds: [subnet],
                tagSpecifications: [AWSTags.spec("vpc-endpoint", watched)], vpcEndpointType: "Interface", vpcId: vpc)
            return try await aws.send(request).vpcEndpoint?.vpcEndpointId ?? "?"
        }
    }

    /// Creates the cluster's own VPC and returns a `LeftoverFactory` for it.
    private func ownNetwork(_ account: Account) async throws -> LeftoverFactory {
        let record = try await account.cloud().ensureNetwork(Sample.network())
        return LeftoverFactory(aws: try account.owner(), vpc: record.id, subnet: record.ids?["subnet us-east-1a"] ?? "")
    }

    @Test func `Resources of a same-named cluster in the VPC and of GuardDuty are kept while foreign instances run`() async throws {
        let account = try await Account()
        let factory = try await ownNetwork(account)
        let theirs = try await factory.group("eks-cluster-sg-demo", Self.named)
        try await factory.classic("their-classic", before: theirs)
        let endpoint = try await factory.guardDuty()
        let run = EC2.RunInstancesRequest(
            imageId: Sample.image, instanceType: "t3.medium", maxCount: 1, minCount: 1, subnetId: factory.subnet)
        let machines = try await factory.aws.send(run).instances.compactMap(\.instanceId)
        let cloud = try account.cloud()
        let own = try #require(try await cloud.warnings(onDeleting: Sample.identity).first)
        #expect(own.hasPrefix("these will be deleted with the network: 2 API load balancers, ") && own.hasSuffix("2 IAM roles"), "\(own)")
        let beside = Array(try await cloud.warnings(onDeleting: Sample.identity).dropFirst())
        try #require(beside.count == 2, "\(beside)")
        #expect(beside[0].hasPrefix("these stay") && beside[0].contains("their-classic") && beside[0].contains("eks-cluster-sg-demo"))
        #expect(beside[1].hasSuffix("will block the deletion of its VPC: instance \(machines.joined())"), "\(beside)")
        _ = try await factory.aws.send(EC2.TerminateInstancesRequest(instanceIds: machines))
        let alone = try await cloud.warnings(onDeleting: Sample.identity).joined()
        #expect(alone.contains("VPC endpoint \(endpoint)"))
    }

    @Test func `Delete warnings reuse the observation, but the delete observes again`() async throws {
        let account = try await Account()
        _ = try await ownNetwork(account)
        let cloud = try account.cloud()
        _ = try await cloud.observe(Sample.identity)
        let looks: Int = try #require(cloud.calls?["IAM.GetInstanceProfile"])
        _ = try await cloud.warnings(onDeleting: Sample.identity)
        #expect(cloud.calls?["IAM.GetInstanceProfile"] == looks)

        _ = try await cloud.observe(Sample.identity)
        _ = try await account.cloud().createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))
        let held = await #expect(throws: SlipwayError.self) { try await cloud.deleteNetwork(Sample.identity) }
        #expect(held?.code == .refused)
    }

    @Test func `Without permission to delete GuardDuty's endpoint, delete removes the rest and reports the permission`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let factory = try await ownNetwork(account)
        let endpoint = try await factory.guardDuty()
        let progress = Shared<[String]>([])
        let cloud = try account.cloud(lacking: "DeleteVpcEndpoints", progress: { line in progress.value.withLock { $0.append(line) } })
        let held = await #expect(throws: SlipwayError.self) { try await cloud.deleteNetwork(Sample.identity) }
        #expect(held?.doing.hasPrefix("removing the subnet") == true)
        let lines: [String] = progress.value.withLock { $0 }
        #expect(lines.joined().contains("ec2:DeleteVpcEndpoints"))
        _ = try await factory.aws.send(EC2.DeleteVpcEndpointsRequest(vpcEndpointIds: [endpoint]))
        try await cloud.deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
    }

    @Test func `A load balancer deleted between listing and reading tags does not hide the others`() async throws {
        let account = try await Account()
        let factory = try await ownNetwork(account)
        let aws = factory.aws
        var arns: [String?] = []
        for name in ["staying", "leaving"] {
            let request = ELBv2.CreateLoadBalancerRequest(
                name: name, subnets: [factory.subnet], tags: AWSTags.elb(Self.named), type: "network")
            arns.append(try await aws.send(request).loadBalancers.first?.loadBalancerArn)
        }
        let leaving = ELBv2.DeleteLoadBalancerRequest(loadBalancerArn: arns[1])
        let deletion: @Sendable () async throws -> AWSHTTPResponse? = {
            _ = try await aws.send(leaving)
            return nil
        }
        let cloud = try account.cloud(before: "DescribeTags", deletion)
        let preview = try await cloud.warnings(onDeleting: Sample.identity).joined()
        #expect(preview.hasSuffix("will be deleted with its network: load balancer staying"), "\(preview)")
    }

    @Test func `In the cluster's own VPC all leftovers are listed and deleted, and a foreign group is named as the blocker`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let cloud = try account.cloud()
        let record = try await cloud.ensureNetwork(Sample.network())
        let ids = record.ids ?? [:]
        let factory = LeftoverFactory(aws: try account.owner(), vpc: record.id, subnet: ids["subnet us-east-1a"] ?? "")
        try await factory.classic("web", before: ids["security group nodes"] ?? "")
        _ = try await factory.group("k8s-traffic", ["elbv2.k8s.aws/cluster": "demo"])
        let endpoint = try await factory.guardDuty()
        let stranger = try await factory.group("database", ["team": "data"])

        let preview = try await cloud.warnings(onDeleting: Sample.identity).joined()
        for part in ["load balancer web", "k8s-elb-web", "k8s-traffic", "VPC endpoint \(endpoint)", "GuardDutyManagedSecurityGroup"] {
            #expect(preview.contains(part), "\(preview)")
        }
        #expect(preview.hasSuffix("will block the deletion of its VPC: security group database"), "\(preview)")
        #expect(!preview.contains("slipway-"), "\(preview)")
        let held = await #expect(throws: SlipwayError.self) { try await cloud.deleteNetwork(Sample.identity) }
        let cause = try #require(held?.cause)
        #expect(cause.hasSuffix("there are still: security group database (\(stranger))"))
        _ = try await factory.aws.send(EC2.DeleteSecurityGroupRequest(groupId: stranger))
        try await cloud.deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
    }

    @Test
    func `In subnets shared with a same-named cluster, only leftovers that this cluster's groups allow in are deleted, even on retry`()
        async throws
    {
        let account = try await Account()
        let foreign = try await SharedSubnetsTests.ExistingNetwork(account)
        let factory = LeftoverFactory(aws: try account.owner(), vpc: foreign.vpc, subnet: foreign.edge["us-east-1a"] ?? "")
        let theirs = try await factory.group("nodes.demo", Self.named)
        try await factory.classic("their-classic", before: theirs)
        try await factory.network("their-network", before: theirs)
        let before = try await account.listing()

        let cloud = try account.cloud()
        let record = try await cloud.ensureNetwork(Sample.network(try foreign.spec()))
        let ours = record.ids?["security group nodes"] ?? ""
        try await factory.classic("our-classic", before: ours)
        try await factory.network("our-network", before: ours)
        let preview = Array(try await cloud.warnings(onDeleting: Sample.identity).dropFirst())
        try #require(preview.count == 2)
        #expect(preview[0].hasSuffix(": load balancer our-network, load balancer our-classic, security group k8s-elb-our-classic"))
        #expect(preview[1].contains("load balancer their-network, load balancer their-classic") && !preview[1].contains("our-"))

        // Make the delete fail after it has removed the load balancer and the rule that proved who owns the group.
        let left = try await Leftovers.read(Sample.identity, try await cloud.inventory(Sample.identity), factory.aws)
        let holder = try await factory.group("holder", ["team": "data"])
        let rule = EC2.IpPermission(ipProtocol: "-1", userIdGroupPairs: [EC2.UserIdGroupPair(groupId: left.groups.first?.groupId)])
        _ = try await factory.aws.send(EC2.AuthorizeSecurityGroupIngressRequest(groupId: holder, ipPermissions: [rule]))
        await #expect(throws: SlipwayError.self) { try await cloud.deleteNetwork(Sample.identity) }
        _ = try await factory.aws.send(EC2.DeleteSecurityGroupRequest(groupId: holder))
        try await account.cloud().deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
    }

    @Test func `Target groups are judged by their tags, and a protected load balancer is reported before it blocks the delete`()
        async throws
    {
        let account = try await Account()
        let foreign = try await SharedSubnetsTests.ExistingNetwork(account)
        let factory = LeftoverFactory(aws: try account.owner(), vpc: foreign.vpc, subnet: foreign.edge["us-east-1a"] ?? "")
        try await factory.targetGroup("unproven", Self.named)
        try await factory.targetGroup("namesake", Self.named.merging([Tag.clusterUID: "ffffffff"]) { $1 })
        let borrowed = try await factory.targetGroup("borrowed", ["team": "data"])
        let before = try await account.listing()

        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network(try foreign.spec()))
        let ours = ["elbv2.k8s.aws/cluster": "demo", Tag.clusterUID: Sample.identity.uid]
        try await factory.targetGroup("unused", ours)
        _ = try await factory.loadBalancer("first", ours, to: try await factory.targetGroup("used", Self.named))
        let protected = try await factory.loadBalancer("second", ours, to: borrowed)
        try await factory.protect(protected, true)

        let preview = Array(try await cloud.warnings(onDeleting: Sample.identity).dropFirst())
        try #require(preview.count == 2, "\(preview)")
        #expect(preview[0].hasSuffix(": load balancer first, load balancer second, target group unused, target group used"), "\(preview)")
        #expect(preview[1].hasSuffix("another cluster's: target group unproven"), "\(preview)")
        let command = "--load-balancer-arn \(protected) --attributes Key=deletion_protection.enabled,Value=false"
        let obstacles = try await cloud.obstacles(to: Deletion(of: Sample.identity, machines: [], includesNetwork: true))
        #expect(obstacles.map(\.cause) == ["the load balancer second has deletion protection"])
        #expect(obstacles.first?.hint.text.hasSuffix(command) == true)

        // This run deletes the first load balancer, which was the only proof of who owns its target group.
        let held = await #expect(throws: SlipwayError.self) { try await cloud.deleteNetwork(Sample.identity) }
        #expect(held?.code == .refused && held?.hint?.contains(command) == true)
        try await factory.protect(protected, false)
        try await account.cloud().deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
    }
}
