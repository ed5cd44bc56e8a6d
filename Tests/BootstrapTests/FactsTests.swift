import Addons
import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

/// Checks that the content rendered for a Kubernetes release only uses flags, fields and APIs that the release supports.
@Suite struct FactsTests {
    private func content(_ role: MachineRole, minor: Int) throws -> NodeContent {
        try NodeContent.render(Fixture.input(role, version: "1.\(minor).0"))
    }

    @Test(arguments: Facts.minors) func factsNameTheirSource(minor: Int) throws {
        let facts = try Facts(minor: minor)
        #expect(facts.minor == "1.\(minor)")
        #expect(facts.source.contains("v0.\(minor).0"))
        for binary in KubernetesBinary.allCases.map(\.rawValue) {
            #expect((facts.flags[binary]?.count ?? 0) > 40, "\(binary)")
        }
    }

    @Test(arguments: MachineRole.nodeRoles, Facts.minors) func everyFlagIsKnown(role: MachineRole, minor: Int) throws {
        let (content, facts) = (try content(role, minor: minor), try Facts(minor: minor))
        let version = KubernetesVersion(major: 1, minor: minor, patch: 0)
        for binary in try NodeBinaries(for: role, version, of: Fixtures.cluster().spec).all.filter({ $0.upstream == .kubernetes }).map(
            \.name)
        {
            let unit = content.text(at: "\(NodePaths.units)/\(binary).service")
            #expect(unit.contains("\(NodePaths.binaries)/\(binary) \\\n    --"))
            #expect(Facts.unknownFlags(in: unit, known: try #require(facts.flags[binary])) == [], "\(binary)")
        }
    }

    /// The known flags come from `etcd --help`. Releases without their own etcd version use the distribution's, 3.4.
    @Test(arguments: Facts.minors) func everyEtcdFlagIsKnown(minor: Int) throws {
        let version = KubernetesVersion(major: 1, minor: minor, patch: 0)
        let release = try Fixtures.cluster().spec.companions(for: version).map { "\($0.etcd.major).\($0.etcd.minor)" }
        let known = Set(
            try String(contentsOf: Facts.url("etcd-\(release ?? "3.4").txt"), encoding: .utf8).split(separator: "\n").map(String.init))
        let unit = try content(.controlPlane, minor: minor).text(at: "\(NodePaths.units)/etcd.service")
        #expect(unit.contains("--data-dir="))
        #expect(Facts.unknownFlags(in: unit, known: known) == [])
    }

    @Test(arguments: MachineRole.nodeRoles, Facts.minors) func everyFieldIsKnown(role: MachineRole, minor: Int) throws {
        let facts = try Facts(minor: minor)
        var kinds: Set<String> = []
        for file in try content(role, minor: minor).files where file.path.hasPrefix("/etc/kubernetes/") && file.mode == 0o600 {
            let text: String
            switch file.content {
            case .text(let body): text = body
            // The placeholder for the keys is a comment until they are filled in.
            case .template(let body, _): text = body.replacing("# @ENCRYPTION_KEYS@", with: "      - {name: key1, secret: x}")
            default: continue
            }
            let value = try #require(try JSONValue.documents(yaml: text).first)
            kinds.insert(value["kind"]?.text ?? "")
            #expect(facts.unknownFields(in: value) == [], "\(file.path)")
        }
        let expected: Set<String> = ["Config", "KubeProxyConfiguration", "KubeletConfiguration"]
        #expect(kinds == (role == .worker ? expected : expected.union(["AdmissionConfiguration", "EncryptionConfiguration", "Policy"])))
    }

    @Test(arguments: Facts.minors) func everyAdmissionPluginIsKnown(minor: Int) throws {
        let known = try #require(try Facts(minor: minor).plugins["admission"])
        let controlPlaneNode = try content(.controlPlane, minor: minor)
        let unit = controlPlaneNode.text(at: "\(NodePaths.units)/kube-apiserver.service")
        let enabled = try #require(unit.firstMatch(of: /--enable-admission-plugins=(\S+)/)).output.1.split(separator: ",").map(String.init)
        let configured = try JSONValue.documents(yaml: controlPlaneNode.text(at: "/etc/kubernetes/admission.yaml")).first?["plugins"]?
            .elements.compactMap { $0["name"]?.text }
        #expect(enabled.filter { !known.contains($0) } == [])
        #expect(configured?.filter { !enabled.contains($0) } == [])
        #expect(known.contains("DenyServiceExternalIPs") == (minor >= 21))
    }

    @Test(arguments: Facts.minors) func everyObjectUsesAServedAPI(minor: Int) throws {
        let facts = try Facts(minor: minor)
        let version = KubernetesVersion(major: 1, minor: minor, patch: 0)
        for object in ClusterManifests.objects(cluster: Fixture.cluster, version: version) {
            #expect(facts.apis.contains(object["apiVersion"]?.text ?? ""), "\(object)")
        }
    }

    /// Proves that the facts differ between releases, so that the tests above can fail.
    @Test func unknownFlagsAndFieldsAreDetected() throws {
        let (old, new) = (try Facts(minor: 20), try Facts(minor: 33))
        let unit = try content(.controlPlane, minor: 20).text(at: "\(NodePaths.units)/kube-apiserver.service")
        #expect(Facts.unknownFlags(in: unit, known: try #require(old.flags["kube-apiserver"])) == [])
        #expect(Facts.unknownFlags(in: unit, known: try #require(new.flags["kube-apiserver"])) == ["insecure-port"])
        #expect(Facts.unknownFlags(in: unit + " --secure-port=1", known: try #require(old.flags["kube-apiserver"])) == ["secure-port"])

        let kubelet: JSONValue = [
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "failCgroupV1": false,
            "evictionHard": ["memory.available": "100Mi"], "authentication": ["anonymous": ["enabled": false, "allowed": true]],
            "tlsCipherSuites": ["one"], "readOnlyPort": [0],
        ]
        #expect(old.unknownFields(in: kubelet) == ["authentication.anonymous.allowed", "failCgroupV1", "readOnlyPort[]"])
        #expect(new.unknownFields(in: kubelet) == ["authentication.anonymous.allowed", "readOnlyPort[]"])
        let admission: JSONValue = [
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration",
            "plugins": [["name": "one", "configuration": ["apiVersion": "eventratelimit.admission.k8s.io/v2", "kind": "Configuration"]]],
        ]
        #expect(old.unknownFields(in: admission) == ["plugins[].configuration: eventratelimit.admission.k8s.io/v2 Configuration"])
        #expect(old.unknownFields(in: ["apiVersion": "v2", "kind": "Config"]) == ["v2 Config"])
        #expect(old.apis.contains("policy/v1beta1") && !new.apis.contains("policy/v1beta1"))
    }
}
