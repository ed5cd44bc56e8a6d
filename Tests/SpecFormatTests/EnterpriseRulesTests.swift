import ClusterModel
import SpecFormat
import TestSupport
import Testing

/// Tests how `validate spec` checks the AWS settings for enterprise accounts.
struct EnterpriseRulesTests {
    private func errors(labels: [String: String] = [:], hasRanges: Bool = true, _ change: (inout AWSCloudSpec) -> Void) -> [String] {
        var cluster = Fixtures.cluster()
        var aws = AWSCloudSpec(region: "eu-central-1")
        change(&aws)
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: aws)
        cluster.spec.controlPlane.zones = ["eu-central-1a"]
        cluster.spec.controlPlane.instanceType = "t3.medium"
        cluster.spec.pools[0].zones = ["eu-central-1a", "eu-central-1b"]
        cluster.spec.pools[0].count = 2
        cluster.spec.pools[0].instanceType = "t3.medium"
        cluster.spec.pools[0].labels = labels
        let office: [IPv4CIDR] = hasRanges ? [Fixtures.cidr("203.0.113.0/24")] : []
        cluster.spec.access = AccessSpec(api: office, ssh: office)
        return SpecValidation.diagnostics(for: cluster).filter { $0.severity == .error }.map(\.message)
    }

    @Test func onlyTheInstanceGroupLabelOfKopsIsAllowed() {
        let group = errors(labels: ["kops.k8s.io/instancegroup": "nodes"]) { _ in }
        let other = errors(labels: ["kops.k8s.io/cluster": "demo"]) { _ in }
        #expect(group.isEmpty)
        #expect(other == ["the label 'kops.k8s.io/cluster' has a prefix that is reserved for Kubernetes or Slipway"])
    }

    @Test func tagsMustBeValidAndNotReserved() {
        let fine = errors { $0.tags = ["Cost Centre": "a=b 42", "example.com/empty": ""] }
        #expect(fine.isEmpty)
        for key in ["AWS:team", "slipway.dev/pool", "kubernetes.io/cluster/demo", "name"] {
            let found = errors { $0.tags = [key: "a"] }
            #expect(found == ["the tag '\(key)' is set by AWS, Kubernetes or Slipway"])
        }
        var many: [String: String] = [:]
        for number in 0...20 { many["key\(number)"] = "a" }
        let long = String(repeating: "a", count: 256)
        let wrong: [[String: String]] = [["a=b": "c"], ["": "a"], ["a": "b,c"], ["a": "b "], ["a": long], ["A": "b", "a": "b"], many]
        for tags in wrong {
            let found = errors { $0.tags = tags }
            #expect(found.count == 1, "\(tags)")
        }
    }

    @Test func permissionsBoundaryMustBeAPolicyARN() {
        let fine = errors { $0.permissionsBoundary = "arn:aws:iam::123456789012:policy/company/limit" }
        #expect(fine.isEmpty)
        for arn in ["limit", "arn:aws:iam::123456789012:role/limit", "arn:aws:iam::123456789012:policy/a,b"] {
            let found = errors { $0.permissionsBoundary = arn }
            #expect(found.count == 1, "\(arn)")
        }
    }

    @Test func rolePathIsValidatedAndImmutable() {
        let fine = errors { $0.rolePath = "/teams/shop/" }
        let unended = errors { $0.rolePath = "/teams" }
        #expect(fine.isEmpty && unended == ["'/teams' is not a valid path in IAM"])
        let old = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        var new = AWSCloudSpec(region: "eu-central-1")
        new.rolePath = "/"
        #expect(new.immutableChange(since: old, network: nil) == nil)
        new.rolePath = "/teams/"
        #expect(new.immutableChange(since: old, network: nil)?.field == "spec.cloud.aws.rolePath")
    }

    @Test func podMTUIsValidatedAndImmutable() {
        #expect(errors { $0.podMTU = 9001 } == [] && errors { $0.podMTU = 9002 } == ["an MTU of 9002 is out of range"])
        let old = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        var new = old
        new.aws?.podMTU = 9001
        #expect(old.settings.podMTU == nil && new.settings.podMTU == 9001)
        #expect(new.settings.immutableChange(since: old, network: nil)?.field == "spec.cloud.aws.podMTU")
    }

    @Test func volumeKeyIsRegionalAndImmutable() {
        let key = "arn:aws:kms:eu-central-1:123456789012:key/11111111-2222-3333-4444-555555555555"
        let fine = errors { $0.volumeKey = key }
        let alias = errors { $0.volumeKey = "alias/disks" }
        let far = errors { $0.volumeKey = "arn:aws:kms:us-east-1:123456789012:key/1" }
        #expect(fine.isEmpty && alias == ["'alias/disks' is not a KMS key's ARN"])
        #expect(far == ["the key is not in the region eu-central-1"])
        var new = AWSCloudSpec(region: "eu-central-1")
        let old = CloudSpec(provider: .aws, aws: new)
        new.volumeKey = key
        #expect(new.immutableChange(since: old, network: nil)?.field == "spec.cloud.aws.volumeKey")
    }

    @Test func extraSecurityGroupsAreUpToFourIDsInAnExistingVPC() {
        let fine = errors { ($0.vpcID, $0.nodeSecurityGroups) = ("vpc-0a1b2c3d", ["sg-0a1b2c3d"]) }
        let homeless = errors { $0.controlPlaneSecurityGroups = ["sg-0a1b2c3d"] }
        let five: [String] = ["web", "sg-0a1b2c31", "sg-0a1b2c32", "sg-0a1b2c33", "sg-0a1b2c34"]
        let wrong = errors { ($0.vpcID, $0.nodeSecurityGroups) = ("vpc-0a1b2c3d", five) }
        #expect(fine.isEmpty && homeless == ["existing security groups require an existing VPC"])
        #expect(wrong.count == 2 && wrong.contains("'web' is not a valid security group id"))
    }

    @Test func extraPoliciesMustBeARNs() {
        let found = errors { $0.nodePolicies = ["arn:aws:iam::aws:policy/AmazonSSMManagedInstanceCore", "ReadOnlyAccess"] }
        #expect(found.count == 1 && found[0].hasPrefix("'ReadOnlyAccess' is not"))
    }

    @Test func prefixListsAreIDsAndCanReplaceRanges() {
        let found = errors { ($0.apiPrefixLists, $0.sshPrefixLists) = (["pl-0a1b2c3d"], ["office"]) }
        #expect(found == ["'office' is not a valid prefix list id"])
        let closed = errors(hasRanges: false) { $0.apiPrefixLists = ["pl-0a1b2c3d"] }
        #expect(closed.count == 1 && closed[0].hasPrefix("no address may reach the machines over SSH"))
    }
}
