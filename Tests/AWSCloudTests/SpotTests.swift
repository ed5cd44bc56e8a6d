import AWSAPI
import ClusterModel
import TestSupport
import Testing

@testable import AWSCloud

@Suite("Spot instances, over HTTP", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct SpotLifecycleTests {
    @Test func `A spot instance is observed as spot, created once, and terminated instead of stopped`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        var request = Sample.machine(Sample.worker, .worker, zone: "us-east-1b")
        request.definition.market = .spot
        let made = try await cloud.createMachine(request)
        #expect(made.market == .spot && made.status == .running)
        #expect(try await account.cloud().createMachine(request).providerID == made.providerID)
        _ = try await cloud.createMachine(Sample.machine(Sample.controlPlaneNode, .controlPlane))
        let seen = try await cloud.observe(Sample.identity).machines
        #expect(seen.map(\.market) == [nil, .spot])

        try await cloud.stopMachine(Sample.identity, name: Sample.worker)
        #expect(try await cloud.observe(Sample.identity).machines.map(\.status) == [.running, .terminated])
        #expect(cloud.calls?["EC2.StopInstances"] == nil)
        try await cloud.deleteMachine(Sample.identity, name: Sample.worker)
        try await cloud.deleteMachine(Sample.identity, name: Sample.controlPlaneNode)
        try await cloud.deleteNetwork(Sample.identity)
    }

    @Test func `Capacity errors are per type and zone, and each type has its own client tokens`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        try await account.setSwitch("sold-out", to: "t3.medium@us-east-1b t3.large@us-east-1a")
        var first = Sample.machine(Sample.worker, .worker, zone: "us-east-1b")
        first.definition.market = .spot
        var second = first
        second.definition.instanceType = "t3.large"
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(first) }
        #expect(refused?.lacksCapacity == true)
        let made = try await cloud.createMachine(second)
        #expect(made.instanceType == "t3.large" && cloud.calls?["EC2.RunInstances"] == 2)
        // The client token alone finds the instance, as it must before listings show it.
        let again = try await account.cloud().launch(second)
        #expect(again.record?.providerID == made.providerID)
    }

    @Test func `A pool's types must share an architecture, and the largest counts toward the quota`() async throws {
        let cloud = try await Account().cloud()
        var spec = Sample.spec()
        spec.pools[0].spot = true
        spec.pools[0].otherInstanceTypes = ["t3.large"]
        try await cloud.preflight(Cluster(name: "demo", spec: spec))
        for (type, cause) in [("t4g.medium", "needs types of one architecture"), ("m5.24xlarge", "needs 192 vCPUs of spot instances")] {
            spec.pools[0].otherInstanceTypes = [type]
            let cluster = Cluster(name: "demo", spec: spec)
            let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(cluster) }
            #expect(refused?.cause.contains(cause) == true)
        }
        let running = AWSCloud.InstanceKind(type: "t3.medium", isSpot: true)
        let most = try await cloud.worstCaseMachines(of: spec, having: [running: 1])
        #expect(most[running] == 1 && most[AWSCloud.InstanceKind(type: "m5.24xlarge", isSpot: true)] == 1)
        // With a fallback, the spot quota doesn't limit the pool.
        spec.pools[0].onDemandFallback = true
        try await cloud.preflight(Cluster(name: "demo", spec: spec))
    }

    @Test func `The preview names spot pools, and does not mention spot without them`() async throws {
        let cloud = try await Account().cloud()
        var spec = Sample.spec()
        #expect(try await !cloud.warnings(on: Cluster(name: "demo", spec: spec)).joined().contains("spot"))
        spec.pools[0].spot = true
        let warnings = try await cloud.warnings(on: Cluster(name: "demo", spec: spec))
        #expect(warnings.first?.hasPrefix("AWS will charge for 3 instances (2 of them spot) with a public address each") == true)
        #expect(warnings.contains { $0.hasPrefix("the machines of 'nodes', which is every worker, are spot instances:") })
        spec.pools.append(PoolSpec(name: "steady", zones: ["us-east-1a"], count: 1, instanceType: "t3.medium"))
        let two = try await cloud.warnings(on: Cluster(name: "demo", spec: spec))
        #expect(two.contains { $0.hasPrefix("the machines of 'nodes' are spot instances:") })
    }
}

struct SpotRefusalTests {
    @Test(arguments: [
        ("InsufficientInstanceCapacity", "AWS has no t3.medium to spare in us-east-1a now", "onDemandFallback: true"),
        ("MaxSpotInstanceCountExceeded", "the account may not have more spot instances", "Service Quotas"),
        ("AuthFailure.ServiceLinkedRoleCreationNotPermitted", "no role for spot instances yet", "create-service-linked-role"),
    ])
    func `Spot-specific errors come with a hint`(code: String, cause: String, hint: String) throws {
        let error = try #require(
            AWSError(status: 400, code: code, message: "words of AWS").spotError(type: "t3.medium", zone: "us-east-1a"))
        #expect(error.cause.contains(cause) && error.cause.contains("words of AWS") && error.hint?.contains(hint) == true)
    }

    @Test func `Other errors are not treated as spot errors`() {
        #expect(AWSError(status: 400, code: "InvalidParameterValue", message: "").spotError(type: "t3.medium", zone: "us-east-1a") == nil)
    }
}
