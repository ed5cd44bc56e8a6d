import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite(
    "Load balancer targets on AWS",
    .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct TargetTests {
    @Test func `Targets of the API and of Services are observed, and those of foreign load balancers are ignored`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        let network = try await cloud.ensureNetwork(Sample.network())
        _ = try await cloud.createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))
        let worker = try await cloud.createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        #expect(try await cloud.targets(Sample.identity) == [:])
        try await cloud.joinEndpoint(Sample.identity, machine: Sample.controlPlaneNode)

        let subnet = network.ids?["subnet us-east-1b"] ?? ""
        let instance = ELBv2.TargetDescription(id: worker.providerID.split(separator: "/").last.map(String.init))
        let mark = "kubernetes.io/cluster/demo"
        let group = try await service("mine", ELBv2.Tag(key: mark, value: "owned"), in: subnet, of: network.id, to: instance, account)
        _ = try await service("theirs", ELBv2.Tag(key: mark, value: "shared"), in: subnet, of: network.id, to: instance, account)
        /// Uses a new cloud each time, because a cloud caches the result briefly.
        func targets() async throws -> [String: TargetState] {
            let cloud = try account.cloud()
            _ = try await cloud.observe(Sample.identity)
            return try await cloud.targets(Sample.identity)
        }
        #expect(try await targets() == [Sample.controlPlaneNode: .registered, Sample.worker: .registered])
        let observing = try account.cloud()
        _ = try await observing.observe(Sample.identity)
        let expected = ServiceBalancer(name: "mine", id: group ?? "", zones: ["us-east-1b"], healthy: [Sample.worker])
        let balancers = try await observing.serviceBalancers(Sample.identity)
        #expect(balancers == [expected])
        func health(_ targets: [BalancerHealth.Status]) -> BalancerHealth {
            BalancerHealth(name: "mine", nodePorts: [30080], targets: targets, zones: ["us-east-1b"])
        }
        #expect(try await cloud.balancerHealth(Sample.identity) == [health([.healthy])])
        _ = try await account.owner().send(ELBv2.DeregisterTargetsRequest(targetGroupArn: group, targets: [instance]))
        _ = try await account.owner().send(
            ELB.CreateLoadBalancerRequest(
                listeners: [ELB.Listener(instancePort: 30443, loadBalancerPort: 443, protocol: "TCP")], loadBalancerName: "classic",
                subnets: [subnet], tags: [ELB.Tag(key: mark, value: "owned")]))
        let classic = BalancerHealth(name: "classic", nodePorts: [30443], targets: [])
        #expect(try await cloud.balancerHealth(Sample.identity) == [classic, health([])])
        #expect(try await targets() == [Sample.controlPlaneNode: .registered])
        try await cloud.leaveEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        #expect(try await targets() == [:])
    }

    /// Creates a load balancer the way a controller does, and returns its target group.
    private func service(
        _ name: String, _ tag: ELBv2.Tag, in subnet: String, of vpc: String, to target: ELBv2.TargetDescription, _ account: Account
    ) async throws -> String? {
        let aws = try account.owner()
        let loadBalancer = try await aws.send(
            ELBv2.CreateLoadBalancerRequest(name: name, scheme: "internal", subnets: [subnet], tags: [tag], type: "network")
        ).loadBalancers.first?.loadBalancerArn
        let group = try await aws.send(
            ELBv2.CreateTargetGroupRequest(name: name, port: 30080, protocol: "TCP", targetType: "instance", vpcId: vpc)
        ).targetGroups.first?.targetGroupArn
        _ = try await aws.send(
            ELBv2.CreateListenerRequest(
                defaultActions: [ELBv2.Action(targetGroupArn: group, type: "forward")], loadBalancerArn: loadBalancer, port: 80,
                protocol: "TCP"
            ))
        _ = try await aws.send(ELBv2.RegisterTargetsRequest(targetGroupArn: group, targets: [target]))
        return group
    }

    /// Without this permission, AWS just takes longer to deregister the target.
    @Test func `Control plane nodes can be replaced under an older release's IAM policy`() async throws {
        let account = try await Account()
        let cloud = try account.cloud(lacking: "ModifyTargetGroupAttributes")
        _ = try await cloud.ensureNetwork(Sample.network())
        _ = try await cloud.createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))
        try await cloud.joinEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        try await cloud.leaveEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        #expect(try await !cloud.endpointRoutes(Sample.identity, to: Sample.controlPlaneNode))
        #expect(cloud.calls?["ELBv2.ModifyTargetGroupAttributes"] == 2, "the call was denied for each load balancer")
    }
}

@Test(
    arguments: [
        ("draining", .draining), ("initial", .initial), ("healthy", .registered), ("unhealthy", .registered), ("unused", nil),
        ("unhealthy.draining", .draining),
    ] as [(String, TargetState?)])
func `AWS target health maps to a target state`(state: String, expected: TargetState?) {
    #expect(TargetState(ELBv2.TargetHealth(state: state)) == expected)
}
