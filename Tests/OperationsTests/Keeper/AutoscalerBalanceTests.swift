import Addons
import Bootstrap
import ClusterModel
import TestSupport
import Testing

/// Applies cluster-autoscaler's rule for similar pools (`compare_nodegroups.go`) to Slipway's nodes and the add-on's flags.
@Suite struct AutoscalerBalanceTests {
    private static let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
    /// The labels of these nodes that the autoscaler always ignores.
    private static let builtIn: Set = ["kubernetes.io/hostname", "topology.kubernetes.io/zone", "topology.kubernetes.io/region"]

    private func ignoredLabels(flags: [String: String]) throws -> Set<String> {
        var cluster = Fixtures.cluster()
        cluster.spec.kubernetesVersion = Self.version
        cluster.spec.addons = [AddonSpec(name: AddonSpec.autoscaler, flags: flags)]
        let addon = try #require(Addon.named(AddonSpec.autoscaler, on: .local))
        let pod = try addon.objects(AddonInput(cluster, for: nil)).last?["spec"]?["template"]?["spec"]
        let command = try #require(pod?["containers"]?.elements.first?["command"]).elements.compactMap(\.text)
        let flag = "--balancing-ignore-label="
        return Set(command.filter { $0.hasPrefix(flag) }.map { String($0.dropFirst(flag.count)) })
    }

    /// Returns a node's labels, including the zone labels that AWS's storage driver and cloud controller add.
    private func labels(zone: String, type: String = "t3.medium", ignoring ignored: Set<String>) -> [String: String] {
        let pool = PoolSpec(name: "nodes-\(zone)", zones: [zone], count: 1, instanceType: type)
        let machine = DesiredMachine(
            name: "demo-\(pool.name)-1", pool: pool.name, zone: zone, role: .worker, ordinal: 1, instanceType: type,
            podCIDR: Fixtures.cidr("10.244.1.0/24"))
        let added = ["kubernetes.io/hostname": machine.name, "topology.ebs.csi.aws.com/zone": zone, "topology.k8s.aws/zone-id": zone]
        let all = DesiredNodes.node(for: machine, pool: pool, version: Self.version, region: "us-east-1").labels.merging(added) { $1 }
        return all.filter { !ignored.contains($0.key) && !Self.builtIn.contains($0.key) }
    }

    @Test func poolsThatDifferOnlyInTheirZoneAreSimilar() throws {
        let ignored = try ignoredLabels(flags: ["balancing-ignore-label": "team"])
        #expect(ignored.isSuperset(of: ["team", DesiredNodes.hostLabel]))
        #expect(labels(zone: "a", ignoring: ignored) == labels(zone: "b", ignoring: ignored))
        #expect(labels(zone: "a", ignoring: ignored) != labels(zone: "b", type: "t3.large", ignoring: ignored))
    }

    @Test func usersOwnComparisonIsNotCombinedWithIgnoredLabels() throws {
        #expect(try ignoredLabels(flags: ["balancing-label": "team"]).isEmpty)
    }
}
