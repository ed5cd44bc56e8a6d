import ClusterModel
import SpecFormat
import TestSupport
import Testing

/// Tests the validation rules on `Cluster` values, by the paths that they report.
@Suite struct SpecValidationTests {
    private func found(_ change: (inout Cluster) -> Void) throws -> [String] {
        var cluster = try Specs.cluster()
        change(&cluster)
        return SpecValidation.diagnostics(for: cluster).map { "\($0.severity.rawValue) \($0.path)" }
    }

    @Test func defaultsAreClean() throws { #expect(try found { _ in }.isEmpty) }

    @Test(arguments: [(37, nil, true), (38, nil, false), (38, false, false), (38, true, true), (32, true, false)] as [(Int, Bool?, Bool)])
    func unknownReleaseNeedsOptIn(minor: Int, consent: Bool?, isAccepted: Bool) throws {
        var cluster = try Specs.cluster()
        cluster.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: minor, patch: 0)
        cluster.spec.allowUntestedVersion = consent
        let problems = SpecValidation.diagnostics(for: cluster)
        #expect(problems.isEmpty == isAccepted)
        #expect(minor < 38 || problems.allSatisfy { $0.suggestion?.contains("spec.allowUntestedVersion") == true })
    }

    @Test(arguments: [(36, 5, true), (36, 4, false), (20, 5, false)]) func pinnedComponentMustFitTheRelease(
        minor: Int, etcd: Int, fits: Bool
    ) throws {
        let problems = try found {
            $0.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: minor, patch: 0)
            $0.spec.components = ComponentsSpec()
            $0.spec.components?.etcd = ComponentSpec(version: ComponentVersion(major: 3, minor: etcd, patch: 30))
        }
        #expect(problems == (fits ? [] : ["error spec.components.etcd.version"]))
    }

    @Test func reportsByPath() throws {
        #expect(try found { $0.metadata.name = "-" } == ["error metadata.name"])
        #expect(try found { $0.spec.controlPlane.count = -4 } == ["error spec.controlPlane.count"])
        #expect(try found { $0.spec.pools[0].count = -1 } == ["error spec.pools[0].count"])
        #expect(try found { $0.spec.pools[0].labels = ["k8s.io/x": "y"] } == ["error spec.pools[0].labels[k8s.io/x]"])
        #expect(try found { $0.spec.pools[0].update.drainTimeout = Seconds(0) } == ["error spec.pools[0].update.drainTimeout"])
        #expect(try found { $0.spec.pools[0].update.maxSurge = .count(0) } == ["error spec.pools[0].update.maxSurge"])
        #expect(try found { $0.spec.pools[0].count = 0 } == ["warning spec.pools"])
        #expect(try found { $0.spec.assets.source = "" } == ["error spec.assets.source"])
        #expect(
            try found { $0.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 21, patch: 0) } == ["error spec.kubernetesVersion"])
        #expect(try found { $0.spec.access.sshPublicKeys = ["ssh-rsa AAAA"] } == ["error spec.access.sshPublicKeys[0]"])
    }

    @Test func clusterWithoutAPodNetworkGetsAWarning() throws {
        #expect(try found { $0.spec.network.provider = .other } == ["warning spec.network.provider"])
    }

    /// Two policy engines would filter the same packets.
    @Test(arguments: ["calico", "flannel"]) func onlyOneNetworkPolicyEngineIsAllowed(network: String) throws {
        let found = try found {
            $0.spec.kubernetesVersion = SupportedVersions.example
            $0.spec.network.provider = .other
            $0.spec.addons = [AddonSpec(name: AddonSpec.networkPolicies)]
            $0.spec.manifests = [ManifestSpec(name: network, content: "{apiVersion: v1, kind: Namespace, metadata: {name: a}}")]
        }
        #expect(found == (network == "calico" ? ["error spec.addons[0].name"] : []))
    }

    /// The API server doesn't start with an issuer URL that it can't parse.
    @Test(arguments: [
        ("https://login.example.com", true), ("https://login.example.com:8443/realms/a%20b", true), ("https://[2001:db8::1]:8443/", true),
        ("https://login.example.com:84x3", false), ("https://login.example.com:8443:1", false), ("https://login.example.com/%zz", false),
        ("https://log|in.example.com", false), ("https://:8443", false), ("https:///path", false), ("https://[::1", false),
    ]) func oidcIssuerMustBeAValidURL(issuer: String, isRead: Bool) throws {
        let found = try found { $0.spec.access.oidc = OIDCSpec(issuer: issuer, clientID: "kubernetes") }
        #expect(found == (isRead ? [] : ["error spec.access.oidc.issuer"]))
    }

    @Test func threeControlPlaneNodesInThreeZonesGiveNoWarning() throws {
        var cluster = try Specs.cluster()
        cluster.spec.controlPlane = ControlPlaneSpec(count: 3, zones: ["local-a", "local-b", "local-c"], instanceType: "local.small")
        #expect(SpecValidation.diagnostics(for: cluster).isEmpty)
    }

    @Test(arguments: [(3, 1), (3, 2), (5, 2), (7, 2)]) func warnsIfLosingAZoneLosesQuorum(count: Int, zones: Int) throws {
        let found = try found {
            $0.spec.controlPlane.count = count
            $0.spec.controlPlane.zones = (0..<zones).map { "z\($0)" }
        }
        #expect(found.contains("warning spec.controlPlane.zones"))
    }

    @Test func doesNotOverflow() throws {
        for count in [Int.max, Int.min, 5001] {
            let found = try found {
                $0.spec.controlPlane.count = count
                $0.spec.pools[0].count = count
                $0.spec.pools[0].update.maxSurge = .count(.max)
            }
            #expect(found.contains("error spec.controlPlane.count"))
            #expect(found.contains("error spec.pools[0].count"))
        }
    }

    /// The range must fit all machines, including the surge and one control plane replacement.
    @Test func podRangeBoundsTheMachines() throws {
        let range = try #require(IPv4CIDR("10.1.0.0/21"))
        for (count, fits) in [(5, true), (6, false)] {
            let found = try found {
                $0.spec.network.podCIDR = range
                $0.spec.pools[0].count = count
            }
            #expect(found.isEmpty == fits, "\(count) machines: \(found)")
        }
    }

    @Test func checkThrowsSlipwayError() throws {
        var cluster = try Specs.cluster()
        #expect(try SpecValidation.check(cluster).isEmpty)
        cluster.spec.pools[0].count = -1
        let error = try #require(throws: SlipwayError.self) { try SpecValidation.check(cluster) }
        #expect(error.code == .invalidSpec)
        #expect(error.address == Address(.cluster, "demo"))
        #expect(error.cause.contains("spec.pools[0].count"))
    }

    @Test(arguments: [
        "demo", "a", "a1", "a-b-c", "x" + String(repeating: "y", count: 39),
    ]) func acceptsNames(_ name: String) throws {
        #expect(try found { $0.metadata.name = name }.isEmpty)
    }

    @Test(arguments: ["", "A", "1a", "-a", "a-", "a_b", "a.b", "a b", "é", "a\n", String(repeating: "y", count: 41)]) func refusesNames(
        _ name: String
    ) throws {
        #expect(try found { $0.metadata.name = name }.contains("error metadata.name"))
    }

    @Test(arguments: ["official", "/srv/mirror", "https://mirror.example.com/k8s", "http://127.0.0.1:8080"]) func acceptsAssets(
        _ source: String
    ) throws {
        #expect(try found { $0.spec.assets.source = source }.isEmpty)
    }

    @Test(arguments: ["Official", "mirror", "./mirror", "~/mirror", "https://", "ftp://x/y", "file:///srv", "https://a:b@c/"])
    func refusesAssets(
        _ source: String
    ) throws {
        #expect(try found { $0.spec.assets.source = source } == ["error spec.assets.source"])
    }
}
