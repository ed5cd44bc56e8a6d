import ClusterModel
import TestSupport
import Testing

@testable import Addons

/// Tests the parts of manifests that depend on a version other than that of Kubernetes.
@Suite struct ComponentDifferenceTests {
    private static let release = KubernetesVersion(major: 1, minor: 36, patch: 3)

    @Test(arguments: [("1.7.28", true), ("2.0.7", true), ("2.1.0", false), ("2.3.7", false)])
    func enforcerSeesNetworkNamespacesOnlyWithAnOldContainerd(version: String, seesNamespaces: Bool) throws {
        var cluster = Fixtures.cluster()
        var held = MirrorVersions()
        held.containerd = ComponentVersion(version)
        cluster.spec.assets.mirrorVersions = ["\(Self.release)": held]
        let text = NetworkPoliciesManifests(try AddonInput(cluster, for: Self.release)).text
        #expect(text.contains("mountPath: /var/run/netns") == seesNamespaces)
        #expect(text.contains("{path: /var/run/netns") == seesNamespaces)
    }

    @Test(arguments: [(LoadBalancerManifests.version, 2), ("v0.14.9", 0)])
    func onlyTheKnownMetalLBGetsProbes(tag: String, count: Int) throws {
        var input = try AddonInput(Fixtures.cluster(), for: Self.release)
        input.imageTags = ["quay.io/metallb/controller": tag, "quay.io/metallb/speaker": tag]
        #expect(LoadBalancerManifests(input).text.ranges(of: "readinessProbe").count == count)
    }
}
