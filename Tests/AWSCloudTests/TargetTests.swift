import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite(
    "Load balancers that lead to machines on AWS",
    .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct TargetTests {
    @Test func `Machines are known as targets for the API and for Services, and nobody else's are`() async throws {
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
        /// As a process of its own: this one remembers for a moment.
        func targets() async throws -> [String: TargetState] {
            let cloud = try account.cloud()
            _ = try await cloud.observe(Sample.identity)
            return try await cloud.targets(Sample.identity)
        }
        #expect(try await targets() == [Sample.controlPlaneNode: .registered, Sample.worker: .registered])
        _ = try await account.owner().send(ELBv2.DeregisterTargetsRequest(targetGroupArn: group, targets: [instance]))
        #expect(try await targets() == [Sample.controlPlaneNode: .registered])
        try await cloud.leaveEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        #expect(try await targets() == [:])
    }

    /// A load balancer as a controller makes one; its target group.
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

    /// AWS then lets go of it later.
    @Test func `An operator whose policy is from an older release replaces control plane nodes all the same`() async throws {
        let account = try await Account()
        let cloud = try account.cloud(lacking: "ModifyTargetGroupAttributes")
        _ = try await cloud.ensureNetwork(Sample.network())
        _ = try await cloud.createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))
        try await cloud.joinEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        try await cloud.leaveEndpoint(Sample.identity, machine: Sample.controlPlaneNode)
        #expect(try await !cloud.endpointRoutes(Sample.identity, to: Sample.controlPlaneNode))
        #expect(cloud.calls?["ELBv2.ModifyTargetGroupAttributes"] == 2, "it was refused for each load balancer")
    }
}

@Test(
    arguments: [
        ("draining", .draining), ("initial", .initial), ("healthy", .registered), ("unhealthy", .registered), ("unused", nil),
        ("unhealthy.draining", .draining),
    ] as [(String, TargetState?)])
func `A target's state on AWS says whether somebody is led to it`(state: String, expected: TargetState?) {
    #expect(TargetState(ELBv2.TargetHealth(state: state)) == expected)
}
