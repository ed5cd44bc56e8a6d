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

    /// As one whose volume EC2 could not make, or that somebody ended.
    @Test func `One that has ended is launched anew, and the new one is found again`() async throws {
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

    /// A request that was not answered may have been applied, and a list does not show it yet.
    @Test func `Whoever goes on after a kill comes to the machine that lives, by the tokens alone`() async throws {
        let account = try await Account()
        _ = try await account.cloud().ensureNetwork(Sample.network())
        let first = try await account.cloud().launch(request)
        _ = try await account.owner().send(EC2.TerminateInstancesRequest(instanceIds: [first.instanceId ?? ""]))
        let second = try await account.cloud().launch(request)
        #expect(second.instanceId != first.instanceId)
        #expect(try await account.cloud().launch(request).instanceId == second.instanceId)
        // As when a newer release writes other user data: what lives is taken as it is.
        var other = request
        other.authorizedKeys.append("ssh-ed25519 AAAA somebody")
        #expect(try await account.cloud().launch(other).instanceId == second.instanceId)
        #expect(try await living(account) == [second.instanceId])
    }

    /// As when a create was killed before it could note the machine, and the cluster was stopped to save money.
    @Test func `One that was made, never noted and stopped is started`() async throws {
        let account = try await Account()
        _ = try await account.cloud().ensureNetwork(Sample.network())
        let made = try await account.cloud().createMachine(request)
        try await account.cloud().stopMachine(Sample.identity, name: request.name)
        let found = try await account.cloud().createMachine(request)
        #expect(found.providerID == made.providerID && found.status == .running)
    }

    @Test func `One that AWS had no capacity for is launched as another type`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        var large = request
        large.design.instanceType = "p5.48xlarge"
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(large) }
        #expect(refused?.cause.contains("InsufficientInstanceCapacity") == true)
        #expect(try await cloud.createMachine(request).instanceType == "t3.medium")
        #expect(try await living(account).count == 1)
    }

    @Test func `A new account is told what keeps it from launching`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        for (name, advice) in [("unverified", "wait for AWS's email"), ("free-plan", "free-tier-eligible")] {
            try await account.turn(name)
            let refused = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(request) }
            #expect(refused?.hint?.contains(advice) == true)
            try await account.turn(name, to: "")
        }
        #expect(try await cloud.createMachine(request).status == .running)
    }

    @Test func `Client tokens fit, and each is another`() {
        let token = "0011aabb-\(String(repeating: "n", count: 63))"
        let tokens = (1...AWSCloud.mostLaunches).map { AWSCloud.clientToken(token, launch: $0) }
        #expect(Set(tokens).count == tokens.count && tokens.allSatisfy { $0.count == 64 })
        // As releases before this one had it: what they have launched is found.
        #expect(tokens[0] == String(token.suffix(64)))
    }
}
