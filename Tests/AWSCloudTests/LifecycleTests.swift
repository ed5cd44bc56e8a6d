import AWSRequests
import ClusterModel
import Synchronization
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("A cluster on AWS, over HTTP", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct LifecycleTests {
    @Test func `A network is created completely and idempotently, and deleted without leaks`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let cloud = try account.cloud()
        let record = try await cloud.ensureNetwork(Sample.network())
        #expect(record.cidr == SpecDefaults.vpcCIDR && record.apiAddress.contains("internal"))
        #expect(record.accessAddress != nil && record.accessAddress != record.apiAddress)
        let seen = try #require(try await cloud.observe(Sample.identity).network)
        let wanted = try #require(try Sample.spec().networkParts())
        #expect(seen.parts == wanted)
        #expect(seen.record == record && seen.tags[Tag.store] == "file:///test")

        let second = try account.cloud()
        #expect(try await second.ensureNetwork(Sample.network()) == record)
        #expect(AWSCalls.changing(second.calls ?? [:]).isEmpty)

        let footprints = try await second.clusters()
        #expect(footprints == [ClusterFootprint(identity: Sample.identity, store: "file:///test", machines: [])])
        try await cloud.deleteNetwork(Sample.identity)
        try await cloud.deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
        #expect(try await cloud.observe(Sample.identity).network == nil)
    }

    @Test func `A key pair from an older release is deleted with the network`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        try await account.keyPair("slipway-\(Sample.identity.name)-\(Sample.identity.uid)")
        #expect(try await account.listing().contains(#""slipway-demo-0011aabb""#))
        try await cloud.deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
    }

    /// The store is a folder with a space and an umlaut in its path. Only EC2 accepts a percent sign in a tag.
    @Test func `A long store URL with percent signs round-trips through tags`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        var request = Sample.network()
        let store = "file:///home/M%C3%BCller/my%20clusters/" + String(repeating: "x", count: 300)
        request.tags[Tag.store] = store
        _ = try await cloud.ensureNetwork(request)
        #expect(try await cloud.clusters().map(\.store) == [store])
        try await cloud.deleteNetwork(Sample.identity)
    }

    @Test func `A manually added rule satisfies the spec and is never removed`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        let group = try #require(try await cloud.inventory(Sample.identity).groups[.worker]?.groupId)
        let mine = EC2.IpPermission(
            fromPort: 22, ipProtocol: "tcp",
            ipRanges: ["10.1.0.0/16", "10.7.0.0/16"].map { EC2.IpRange(cidrIp: $0, description: "me") }, toPort: 22)
        _ = try await account.owner().send(EC2.AuthorizeSecurityGroupIngressRequest(groupId: group, ipPermissions: [mine]))
        let wider = Sample.spec(access: ["10.0.0.0/8", "10.1.0.0/16", "10.2.0.0/16"])
        _ = try await cloud.ensureNetwork(Sample.network(wider))
        let parts = try #require(try await cloud.observe(Sample.identity).network?.parts)
        #expect(parts["rule nodes: tcp 22 from 10.2.0.0/16"] == "SSH")
        #expect(NetworkDifference.reasons(on: .aws, desired: try #require(try wider.networkParts()), observed: parts) == [])
        // The spec no longer allows these ranges, but the manually added rules remain.
        _ = try await cloud.ensureNetwork(Sample.network())
        let left = try #require(try await cloud.observe(Sample.identity).network?.parts)
        #expect(
            left.filter { $0.value == AWSNetworkPart.foreignRule }.keys.sorted() == [
                "rule nodes: tcp 22 from 10.1.0.0/16", "rule nodes: tcp 22 from 10.7.0.0/16",
            ])
        #expect(NetworkDifference.reasons(on: .aws, desired: try #require(try Sample.spec().networkParts()), observed: left) == [])
    }

    @Test func `Control plane machines get exactly the permissions that their add-ons need`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let cloud = try account.cloud()
        var spec = Sample.spec()
        spec.addons = ["dns", "storage", "snapshots", "load-balancer"].map { AddonSpec(name: $0) }
        func isComplete() async throws -> Bool {
            try await cloud.observe(Sample.identity).network?.parts == (try spec.networkParts())
        }
        _ = try await cloud.ensureNetwork(Sample.network(Sample.spec()))
        #expect(try await !isComplete())
        _ = try await cloud.ensureNetwork(Sample.network(spec))
        #expect(try await isComplete())
        let role = AWSNames(cluster: Sample.identity).profile(.controlPlane)
        func policies() async throws -> [String] {
            try await account.owner().send(IAM.ListRolePoliciesRequest(roleName: role)).policyNames
        }
        #expect(try await policies() == ["slipway-load-balancer", "slipway-snapshots", "slipway-storage"])
        let policy = try await account.owner().send(IAM.GetRolePolicyRequest(policyName: "slipway-load-balancer", roleName: role))
        #expect(policy.policyDocument?.contains(#""aws:ResourceTag/kubernetes.io/cluster/demo":"owned""#) == true)

        // Another release wrote another policy.
        let old = #"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"ec2:DescribeVpcs","Resource":"*"}]}"#
        let owner = try account.owner()
        _ = try await owner.send(IAM.PutRolePolicyRequest(policyDocument: old, policyName: "slipway-load-balancer", roleName: role))
        _ = try await owner.send(IAM.TagInstanceProfileRequest(instanceProfileName: role, tags: AWSTags.iam([AWSTags.policies: "0"])))
        #expect(try await cloud.observe(Sample.identity).network?.parts?[AWSNetworkPart.outdatedPolicies] != nil)
        func allowsBoth() async throws -> Bool {
            let text = try await owner.send(IAM.GetRolePolicyRequest(policyName: "slipway-load-balancer", roleName: role)).policyDocument
            return text?.ranges(of: #""Action":"ec2:DescribeVpcs""#).count == 1 && text?.contains("CreateLoadBalancer") == true
        }
        for _ in 1...2 {
            _ = try await cloud.ensureNetwork(Sample.network(spec))
            #expect(try await allowsBoth())
            #expect(try await cloud.observe(Sample.identity).network?.parts?[AWSNetworkPart.outdatedPolicies] != nil)
        }
        var replacing = Sample.network(spec)
        replacing.replacesPolicies = true
        _ = try await cloud.ensureNetwork(replacing)
        let rewritten = try await owner.send(IAM.GetRolePolicyRequest(policyName: "slipway-load-balancer", roleName: role))
        #expect(rewritten.policyDocument == policy.policyDocument)
        #expect(try await isComplete())

        // The operator's policy of an earlier release doesn't allow reading a role's.
        _ = try await owner.send(IAM.TagInstanceProfileRequest(instanceProfileName: role, tags: AWSTags.iam([AWSTags.policies: "0"])))
        let said = Shared("")
        let limited = try account.cloud(lacking: "GetRolePolicy") { line in said.value.withLock { $0 += line } }
        _ = try await limited.ensureNetwork(Sample.network(spec))
        #expect(said.value.withLock { $0 }.contains("iam:GetRolePolicy"))
        #expect(try await isComplete())

        spec.addons = []
        _ = try await cloud.ensureNetwork(Sample.network(spec))
        #expect(try await isComplete())
        #expect(try await policies().isEmpty)
        spec.addons = [AddonSpec(name: "load-balancer")]
        // This path is too long for a single IAM tag.
        let folder = String(repeating: "f", count: 150)
        spec.backups = BackupSpec(store: "s3://bucket/\(folder)/\(folder)")
        _ = try await cloud.ensureNetwork(Sample.network(spec))
        #expect(try await isComplete())
        try await cloud.deleteNetwork(Sample.identity)
        #expect(try await account.listing() == before)
    }

    @Test func `More pools than the network's tag limit allows are rejected`() async throws {
        let cloud = try await Account().cloud()
        var spec = Sample.spec()
        spec.pools = (0...AWSCloud.maxPools).map { PoolSpec(name: "p\($0)", zones: ["us-east-1a"], count: 0, instanceType: "t3.medium") }
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(Cluster(name: "demo", spec: spec)) }
        #expect(refused?.code == .refused && refused?.cause.contains("each has a tag on the network") == true)
        spec.pools.removeLast()
        try await cloud.preflight(Cluster(name: "demo", spec: spec))
    }

    @Test func `A spec change adds subnets and rules, and removes those no longer listed`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        let wider = Sample.spec(zones: ["us-east-1a", "us-east-1b", "us-east-1c"], access: ["192.168.0.0/16", "10.1.0.0/16"])
        let before = try #require(try await cloud.observe(Sample.identity).network?.parts)
        let differences = NetworkDifference.reasons(on: .aws, desired: try #require(try wider.networkParts()), observed: before)
        #expect(
            differences.map(\.field) == [
                "rule control-plane: tcp 22 from 10.0.0.0/8", "rule control-plane: tcp 22 from 10.1.0.0/16",
                "rule control-plane: tcp 22 from 192.168.0.0/16", "rule control-plane: tcp 6443 from 10.0.0.0/8",
                "rule control-plane: tcp 6443 from 10.1.0.0/16", "rule control-plane: tcp 6443 from 192.168.0.0/16",
                "rule nodes: tcp 22 from 10.0.0.0/8", "rule nodes: tcp 22 from 10.1.0.0/16", "rule nodes: tcp 22 from 192.168.0.0/16",
                "subnet us-east-1c",
            ])
        _ = try await cloud.ensureNetwork(Sample.network(wider))
        let after = try #require(try await cloud.observe(Sample.identity).network?.parts)
        let wanted = try #require(try wider.networkParts())
        #expect(after == wanted)
    }

    @Test func `A machine is created once, routed to, stopped, resized, started and terminated`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        let made = try await cloud.createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        #expect(made.zone == "us-east-1b" && made.status == .running && made.accessAddress != nil && made.tags[Tag.pool] == "nodes")
        #expect(made.providerID.hasPrefix("aws:///us-east-1b/i-"))
        let again = try await account.cloud().createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        #expect(again.providerID == made.providerID)

        let range = try #require(IPv4CIDR("10.244.3.0/24"))
        try await cloud.setRoute(Sample.identity, podCIDR: range, machine: Sample.worker)
        try await cloud.setRoute(Sample.identity, podCIDR: range, machine: Sample.worker)
        #expect(try await cloud.observe(Sample.identity).routes == ["10.244.3.0/24": Sample.worker])
        try await cloud.deleteRoute(Sample.identity, podCIDR: range)
        try await cloud.deleteRoute(Sample.identity, podCIDR: range)
        #expect(try await cloud.observe(Sample.identity).routes.isEmpty)

        let running = await #expect(throws: SlipwayError.self) {
            try await cloud.resizeMachine(Sample.identity, name: Sample.worker, instanceType: "t3.large")
        }
        #expect(running?.code == .refused)
        try await cloud.stopMachine(Sample.identity, name: Sample.worker)
        #expect(try await cloud.observe(Sample.identity).machines.map(\.status) == [.stopped])
        try await cloud.resizeMachine(Sample.identity, name: Sample.worker, instanceType: "t3.large")
        let started = try await cloud.startMachine(Sample.identity, name: Sample.worker)
        #expect(started.instanceType == "t3.large" && started.status == .running && started.address == made.address)
        try await cloud.tagMachine(Sample.identity, name: Sample.worker, tags: [Tag.hostKey: "SHA256:own"])
        #expect(try await cloud.observe(Sample.identity).machines.first?.tags[Tag.hostKey] == "SHA256:own")

        let inUse = await #expect(throws: SlipwayError.self) { try await cloud.deleteNetwork(Sample.identity) }
        #expect(inUse?.code == .refused && inUse?.cause.contains(Sample.worker) == true)
        try await cloud.deleteMachine(Sample.identity, name: Sample.worker)
        try await cloud.deleteMachine(Sample.identity, name: Sample.worker)
        #expect(try await cloud.observe(Sample.identity).machines.allSatisfy { $0.status == .terminated })
        try await cloud.deleteNetwork(Sample.identity)
    }

    @Test func `Machines waiting for the API endpoint share one health query`() async throws {
        let cloud = try await Account().cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        let machines = [Sample.controlPlaneNode, "demo-control-plane-1a-2"]
        for name in machines {
            _ = try await cloud.createMachine(Sample.machine(name, .controlPlane))
            try await cloud.joinEndpoint(Sample.identity, machine: name)
        }
        let asked = cloud.calls?["ELBv2.DescribeTargetHealth"] ?? 0
        for name in machines { #expect(try await cloud.endpointRoutes(Sample.identity, to: name)) }
        #expect(cloud.calls?["ELBv2.DescribeTargetHealth"] == asked + 2, "once for each of the two balancers")
        try await cloud.leaveEndpoint(Sample.identity, machine: machines[0])
        #expect(try await !cloud.endpointRoutes(Sample.identity, to: machines[0]))
        #expect(try await cloud.endpointRoutes(Sample.identity, to: machines[1]))
    }

    @Test func `Marks longer than the tag limit round-trip`() async throws {
        let cloud = try await Account().cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        let members = (1...7).map { "a-cluster-with-quite-a-long-name-control-plane-1a-\($0)" }
        for mark in [EtcdMark.initialising(token: "t", members: members), .initialised(token: "t")] {
            let tag = try #require(mark.tag)
            try await cloud.tagNetwork(Sample.identity, tags: [Tag.etcdMark: tag])
            #expect(try await cloud.observe(Sample.identity).network?.tags[Tag.etcdMark].flatMap { EtcdMark(tag: $0) } == mark)
        }
    }

    @Test func `Preflight reports all unavailable zones, types and images at once`() async throws {
        let cloud = try await Account().cloud()
        try await cloud.preflight(Cluster(name: "demo", spec: Sample.spec()))
        var spec = Sample.spec(zones: ["us-east-1a", "us-east-1x"])
        spec.pools[0].instanceType = "t9.huge"
        spec.cloud.aws?.image = .newest(owner: "self", name: "nothing-*")
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(Cluster(name: "demo", spec: spec)) }
        let cause = try #require(refused?.cause)
        #expect(refused?.code == .refused)
        for part in ["us-east-1x", "us-east-1a has no t9.huge", "there is no image 'self/nothing-*'"] {
            #expect(cause.contains(part), "\(cause)")
        }
    }

    @Test func `Preflight checks the account's quotas`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        var spec = Sample.spec()
        spec.controlPlane.count = 3
        // With the control plane that makes 16 machines of two vCPUs each: 32, exactly the quota of a new account.
        spec.pools[0].count = 13
        try await cloud.preflight(Cluster(name: "demo", spec: spec))
        // The cluster's own resources don't count against it.
        _ = try await cloud.ensureNetwork(Sample.network())
        _ = try await cloud.createMachine(Sample.machine(Sample.worker, .worker))
        try await cloud.preflight(Cluster(name: "demo", spec: spec))
        let second = await #expect(throws: SlipwayError.self) { try await cloud.preflight(Cluster(name: "other", spec: spec)) }
        #expect(
            second?.cause
                == "the cluster needs 32 vCPUs of on-demand instances, and of 32 that the account may have in us-east-1 2 are in use"
                + " (quota L-1216C47A)")
        for _ in 1...3 { _ = try await account.owner().send(EC2.CreateVpcRequest(cidrBlock: "10.9.0.0/16")) }
        spec.pools[0].spot = true
        let third = await #expect(throws: SlipwayError.self) { try await cloud.preflight(Cluster(name: "other", spec: spec)) }
        #expect(third?.cause.contains("the cluster needs 1 VPCs, and of 5 that the account may have in us-east-1 5 are in use") == true)
    }

    @Test func `Preflight rejects an image that does not match a pool's architecture`() async throws {
        let cloud = try await Account().cloud()
        #expect(try await cloud.architecture(of: "t4g.medium") == .arm64)
        #expect(try await cloud.architecture(of: "t3.medium") == .amd64)
        var spec = Sample.spec()
        spec.pools[0].instanceType = "t4g.medium"
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(Cluster(name: "demo", spec: spec)) }
        #expect(refused?.cause == "the image \(Sample.image) is for x86_64, and t4g.medium has arm64 processors")
    }

    @Test func `Controller leftovers are deleted with the cluster, and foreign resources are kept`() async throws {
        let account = try await Account()
        let before = try await account.listing()
        let progress = Shared<[String]>([])
        let cloud = try account.cloud { line in progress.value.withLock { $0.append(line) } }
        let record = try await cloud.ensureNetwork(Sample.network())
        let ids = try #require(record.ids)
        #expect(ids["vpc"] == record.id && ids["security group nodes"]?.hasPrefix("sg-") == true && ids["route table"] != nil)
        let aws = try account.owner()
        let subnet = ids["subnet us-east-1a"] ?? ""
        let mark = "kubernetes.io/cluster/demo"
        let left = try await loadBalancer("service", in: subnet, aws, [ELBv2.Tag(key: mark, value: "owned")])
        let group = try await aws.send(
            ELBv2.CreateTargetGroupRequest(
                name: "service", port: 80, protocol: "TCP", tags: [ELBv2.Tag(key: mark, value: "owned")], targetType: "instance",
                vpcId: record.id)
        ).targetGroups.first?.targetGroupArn
        _ = try await aws.send(
            ELBv2.CreateListenerRequest(
                defaultActions: [ELBv2.Action(targetGroupArn: group, type: "forward")], loadBalancerArn: left, port: 80, protocol: "TCP"))
        let foreign = try await loadBalancer("foreign", in: subnet, aws, [ELBv2.Tag(key: mark, value: "shared")])
        _ = try await aws.send(
            EC2.CreateSecurityGroupRequest(
                description: "of a Service", groupName: "k8s-service", tagSpecifications: [AWSTags.spec("security-group", [mark: "owned"])],
                vpcId: record.id))
        // On AWS the foreign load balancer would block this. The mock deletes the network anyway.
        try await cloud.deleteNetwork(Sample.identity)
        let lines = progress.value.withLock { $0 }
        #expect(
            lines == [
                "removing the load balancer service, created for the cluster",
                "removing the target group service, created for the cluster",
                "removing the security group k8s-service, created for the cluster",
            ])
        _ = try await aws.send(ELBv2.DeleteLoadBalancerRequest(loadBalancerArn: foreign))
        #expect(try await account.listing() == before)
    }

    private func loadBalancer(_ name: String, in subnet: String, _ aws: AWSAccount, _ tags: [ELBv2.Tag]) async throws -> String? {
        let request = ELBv2.CreateLoadBalancerRequest(name: name, scheme: "internal", subnets: [subnet], tags: tags, type: "network")
        return try await aws.send(request).loadBalancers.first?.loadBalancerArn
    }
}
