import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("Launching machines on AWS", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct LaunchTests {
    private let request = Sample.machine(Sample.worker, .worker, zone: "us-east-1b")

    private func living(_ account: Account) async throws -> [String?] {
        try await account.owner().instances([AWSInventory.filter("instance-state-name", "pending", "running")]).map(\.instanceId)
    }

    /// This happens when EC2 fails to create the volume, or when a user terminates the instance.
    @Test func `A terminated instance is relaunched, and the new instance is found again`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        var seen: Set<String> = []
        for _ in 1...3 {
            let made = try await account.cloud().createMachine(request)
            #expect(seen.insert(made.providerID).inserted && made.status == .running)
            #expect(try await account.cloud().createMachine(request).providerID == made.providerID)
            _ = try await account.owner().send(EC2.TerminateInstancesRequest(instanceIds: try await living(account).compactMap { $0 }))
        }
    }

    /// A request that got no response may have taken effect without showing up in listings yet.
    @Test func `A resumed run finds the live instance by client token alone`() async throws {
        let account = try await Account()
        _ = try await account.cloud().ensureNetwork(Sample.network())
        let first = try await account.cloud().launch(request)
        _ = try await account.owner().send(EC2.TerminateInstancesRequest(instanceIds: [first.instanceId ?? ""]))
        let second = try await account.cloud().launch(request)
        #expect(second.instanceId != first.instanceId)
        #expect(try await account.cloud().launch(request).instanceId == second.instanceId)
        // A newer release may send different user data. The live instance is still adopted as it is.
        var other = request
        other.authorizedKeys.append("ssh-ed25519 AAAA somebody")
        #expect(try await account.cloud().launch(other).instanceId == second.instanceId)
        #expect(try await living(account) == [second.instanceId])
    }

    /// This happens when a create is killed before it records the machine, and the cluster is then stopped to save money.
    @Test func `A stopped instance that was never recorded is started`() async throws {
        let account = try await Account()
        _ = try await account.cloud().ensureNetwork(Sample.network())
        let made = try await account.cloud().createMachine(request)
        try await account.cloud().stopMachine(Sample.identity, name: request.name)
        let found = try await account.cloud().createMachine(request)
        #expect(found.providerID == made.providerID && found.status == .running)
    }

    @Test func `After a capacity error the machine can be launched with another type`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        var large = request
        large.definition.instanceType = "p5.48xlarge"
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(large) }
        #expect(refused?.cause.contains("InsufficientInstanceCapacity") == true)
        #expect(try await cloud.createMachine(request).instanceType == "t3.medium")
        #expect(try await living(account).count == 1)
    }

    @Test func `Launch restrictions of a new account are explained`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        for (name, advice) in [("unverified", "wait for AWS's email"), ("free-plan", "free-tier-eligible")] {
            try await account.setSwitch(name)
            let refused = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(request) }
            #expect(refused?.hint?.contains(advice) == true)
            try await account.setSwitch(name, to: "")
        }
        #expect(try await cloud.createMachine(request).status == .running)
    }

    @Test func `Client tokens are unique and fit the length limit`() {
        let token = "0011aabb-\(String(repeating: "n", count: 63))"
        let tokens = (1...AWSCloud.maxLaunches).map { AWSCloud.clientToken(token, launch: $0) }
        #expect(Set(tokens).count == tokens.count && tokens.allSatisfy { $0.count == 64 })
        // The first token must match the one that earlier releases used, so that their instances are found.
        #expect(tokens[0] == String(token.suffix(64)))
    }
}
