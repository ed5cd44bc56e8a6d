import ClusterModel
import KopsImport
import Testing

@Suite struct AccountResourcesTests {
    private static let policy = "arn:aws:iam::123456789012:policy/a"
    private static let key = "arn:aws:kms:eu-west-1:123456789012:key/0a1b"
    private static let inEurope = "subnets: [{name: a, zone: eu-west-1a, type: Public}]"

    @Test func clusterAndGroupsKeepTheirOwnTags() throws {
        let new = try Sample(
            cluster: "cloudLabels: {team: a, url: 'b?token=hunter2'}", master: "cloudLabels: {cost: c}",
            nodes: "cloudLabels: {cost: c, team: b, tier: web}"
        ).imported()
        #expect(new.aws.tags == ["team": "a"] && new.spec.controlPlane.tags == ["cost": "c"])
        #expect(new.spec.pools[0].tags == ["cost": "c", "team": "b", "tier": "web"])
        #expect(new.report.lost.map(\.field) == ["spec.cloudLabels.url"])
        let printed = "\(new.report)"
        #expect(!printed.contains("hunter2"))
    }

    @Test(arguments: [
        "kubernetes.io/cluster/old.example.com: owned", "KubernetesCluster: a", "k8s.io/cluster-autoscaler/enabled: a",
        "k8s.io/etcd/main: a", "kops.k8s.io/instancegroup: a", "karpenter.sh/discovery: a", "aws-node-termination-handler/managed: a",
        "drained: a", "cluster: old.example.com",
    ])
    func tagsThatIdentifyTheOldClusterAreDropped(_ tag: String) throws {
        let tags = "cloudLabels: {\(tag)}"
        let new = try Sample(cluster: "\(tags), nodeTerminationHandler: {managedASGTag: drained}", master: tags, nodes: tags).imported()
        #expect(new.aws.tags == nil)
        let reasons: [String] = new.report.lost.map(\.note).filter { $0.contains("old cluster") }
        #expect(reasons.count == 3)
    }

    @Test(arguments: [(0, 20), (13, 18)]) func tagsOverTheLimitAreLost(_ morePools: Int, _ room: Int) throws {
        let tags: [String] = (0..<21).map { "t\($0): a" }
        let more: [String] = (0..<morePools).map { Sample.group("p\($0)", "role: Node") }
        let new = try Sample(cluster: "cloudLabels: {\(tags.joined(separator: ", "))}", more: more).imported()
        #expect(new.aws.tags?.count == room)
        #expect(new.report.lost.count == 21 - room)
    }

    @Test func registryAccessIsImportedIfEnabled() throws {
        let new = try Sample(cluster: "iam: {allowContainerRegistry: true}").imported()
        #expect(new.aws.pullFromECR == true)
        let off = try Sample(cluster: "iam: {allowContainerRegistry: false}").imported()
        #expect(off.aws.pullFromECR == nil)
    }

    @Test func permissionsBoundaryMustBeAnARN() throws {
        let new = try Sample(cluster: "iam: {permissionsBoundary: '\(Self.policy)'}").imported()
        #expect(new.aws.permissionsBoundary == Self.policy)
        #expect(new.report.lost.isEmpty)
        let wrong = try Sample(cluster: "iam: {permissionsBoundary: a}").imported()
        #expect(wrong.list("spec.iam.permissionsBoundary") == .lost)
    }

    @Test(arguments: ["master", "control-plane"]) func policiesStayWithTheirRoles(_ role: String) throws {
        let policies = "externalPolicies: {\(role): ['\(Self.policy)'], node: ['\(Self.policy)b'], bastion: ['\(Self.policy)c']}"
        let new = try Sample(cluster: policies).imported()
        #expect(new.aws.controlPlanePolicies == [Self.policy])
        #expect(new.aws.nodePolicies == ["\(Self.policy)b"])
        #expect(new.report.lost.map(\.field) == ["spec.externalPolicies.bastion[0]"])
        let own = try Sample(cluster: policies, nodes: "iam: {profile: a}").imported()
        #expect(own.aws.nodePolicies == nil)
    }

    @Test func securityGroupsNeedTheSameVPCAndTheWholeRole() throws {
        let other = Sample.group("other", "role: Node, additionalSecurityGroups: [sg-0000bbbb]")
        let sample = Sample(
            master: "additionalSecurityGroups: [sg-0000aaaa]", nodes: "additionalSecurityGroups: [sg-0000bbbb, sg-0000cccc]", more: [other])
        let new = try sample.imported(vpc: "vpc-0000aaaa")
        #expect(new.aws.controlPlaneSecurityGroups == ["sg-0000aaaa"])
        #expect(new.aws.nodeSecurityGroups == ["sg-0000bbbb"])
        #expect(new.report.lost.map(\.field) == ["spec.additionalSecurityGroups[1]"])
        let elsewhere = try sample.imported()
        #expect(elsewhere.report.lost.count == 4)
    }

    @Test func volumeKeyIsImportedIfAllGroupsUsedIt() throws {
        let named = "rootVolumeEncryptionKey: '\(Self.key)'"
        let used = "rootVolumeEncryption: true, \(named)"
        let new = try Sample(cluster: Self.inEurope, master: used, nodes: used).imported()
        #expect(new.aws.volumeKey == Self.key)
        #expect(new.list(nodeRoles: "spec.rootVolumeEncryptionKey") == .changed)
        let others = [
            Sample(cluster: Self.inEurope, nodes: used), Sample(cluster: Self.inEurope, master: named, nodes: named),
            Sample(master: used, nodes: used),
        ]
        for sample in others {
            let without = try sample.imported()
            #expect(without.aws.volumeKey == nil, "\(sample)")
            #expect(without.list(nodeRoles: "spec.rootVolumeEncryptionKey") == .lost, "\(sample)")
        }
    }
}
