import AWSRequests
import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("Other clusters' load balancers", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct NeighborTests {
    private static let names = AWSNames(cluster: Sample.identity)

    /// Returns the attempts that IAM allowed, as `OWNER OPERATION`.
    private func allowed(to role: MachineRole, in account: Account) async throws -> Set<String> {
        let lines = try await account.attemptsOnNeighbors(of: Sample.identity, as: Self.names.profile(role))
        #expect(lines.last.flatMap { Int($0) } ?? 0 > 200, "\(lines)")
        return Set(lines.dropLast())
    }

    @Test func `No role can change them, even after trying to tag them as its own`() async throws {
        let account = try await Account()
        var spec = Sample.spec()
        spec.addons = DesiredAWSNetwork.addonsNeedingPermissions.map { AddonSpec(name: $0) }
        spec.keeper = KeeperSpec(package: "/a.deb", sha256: "a", store: "s3://all/ours", kmsKey: "arn:aws:kms:us-east-1:123456789012:key/a")
        spec.repair = RepairSpec()
        spec.repair?.controlPlane = true
        spec.cloud.aws?.pullFromECR = true
        _ = try await account.cloud().ensureNetwork(Sample.network(spec))
        #expect(try await allowed(to: .worker, in: account) == [])
        let found = try await allowed(to: .controlPlane, in: account)
        #expect(found.isSuperset(of: ["own DeleteLoadBalancer", "own DeleteListener", "own SetRulePriorities"]))
        // The threat model names this exception: a rule that no Load Balancer Controller has tagged.
        let rules = Set(["untagged", "another-region"].map { "\($0) SetRulePriorities" })
        #expect(found.filter { !$0.hasPrefix("own ") } == rules)
    }

    @Test func `An update narrows the policy of an earlier release, and the controller keeps its load balancer`() async throws {
        let account = try await Account()
        var spec = Sample.spec()
        spec.addons = [AddonSpec(name: "load-balancer"), AddonSpec(name: "storage")]
        _ = try await account.cloud().ensureNetwork(Sample.network(spec))
        let (owner, role) = (try account.owner(), Self.names.profile(.controlPlane))
        let old = #"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"elasticloadbalancing:*","Resource":"*"}]}"#
        _ = try await owner.send(IAM.PutRolePolicyRequest(policyDocument: old, policyName: "slipway-load-balancer", roleName: role))
        _ = try await owner.send(IAM.TagInstanceProfileRequest(instanceProfileName: role, tags: AWSTags.iam([AWSTags.policies: "older"])))

        spec.addons?.removeLast()
        let atRemoval = Shared<String?>(nil)
        let cloud = try account.cloud(before: "DeleteRolePolicy") {
            let policy = try await owner.send(IAM.GetRolePolicyRequest(policyName: "slipway-load-balancer", roleName: role))
            atRemoval.value.withLock { $0 = policy.policyDocument }
            return nil
        }
        _ = try await cloud.ensureNetwork(Sample.network(spec))
        let written: String? = atRemoval.value.withLock { $0 }
        #expect(written?.contains("CreateAction") == true, "policies are written before any is removed")
        var replacing = Sample.network(spec)
        replacing.replacesPolicies = true
        _ = try await cloud.ensureNetwork(replacing)
        let found = try await allowed(to: .controlPlane, in: account)
        #expect(found.allSatisfy { $0.hasPrefix("own ") } && found.contains("own ModifyListener"), "\(found)")
        #expect(try await account.controller(of: "demo").first == "change its own target group: allowed")
    }
}
