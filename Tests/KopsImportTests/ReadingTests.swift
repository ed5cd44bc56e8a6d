import ClusterModel
import Foundation
import KopsImport
import TestSupport
import Testing

@Suite struct ReadingTests {
    private static let cluster = """
        apiVersion: kops/v1alpha2
        kind: Cluster
        metadata:
          name: old.example.com
        spec:
          subnets:
          - name: a
            zone: us-east-1a

        """
    private static let all = "\(cluster)\n---\n\n\(Sample.group("master", "role: Master"))\n---\n"

    private static func read(bytes: [UInt8]) throws -> ImportedCluster {
        try ImportedCluster([KopsFile(name: "old.yaml", bytes: bytes)], source: "old.yaml", now: Sample.today)
    }

    private static func read(_ text: String) throws -> ImportedCluster { try read(bytes: Array(text.utf8)) }

    @Test func windowsLineEndingsAndUTF16AreRead() throws {
        let wanted = try Self.read(Self.all)
        let windows = "\u{FEFF}" + Self.all.replacing("\n", with: "\r\n")
        var little: [UInt8] = []
        var big: [UInt8] = []
        for unit in windows.utf16 {
            let (high, low) = (UInt8(unit >> 8), UInt8(unit & 0xFF))
            little += [low, high]
            big += [high, low]
        }
        for bytes in [Array(windows.utf8), little, big] {
            #expect(try Self.read(bytes: bytes).report == wanted.report)
            #expect(KopsFile(name: "old.yaml", bytes: bytes).looksLikeKops)
        }
    }

    @Test func everyFormOfJSONIsRead() throws {
        let wanted = try Sample().imported()
        let texts = try Sample().objects().map { String(decoding: try JSONEncoder().encode($0), as: UTF8.self) }
        let commas = texts.joined(separator: ",\n")
        for text in [commas, texts.joined(separator: "\n"), "{\"apiVersion\": \"v1\", \"kind\": \"List\", \"items\": [\(commas)]}"] {
            #expect(try Self.read(text).report == wanted.report)
        }
    }

    @Test func v1alpha3IsReportedWithItsOwnFieldPaths() throws {
        let text = """
            apiVersion: kops.k8s.io/v1alpha3
            kind: Cluster
            metadata: {name: old.example.com}
            spec:
              cloudProvider: {aws: {}}
              api: {access: [10.1.0.0/16], publicName: api.old.example.com}
              networking:
                networkID: vpc-0000aaaa
                networkCIDR: 10.0.0.0/16
                subnets: [{name: a, zone: us-east-1a, type: Public, cidr: 10.0.0.0/24}]
            ---
            apiVersion: kops.k8s.io/v1alpha3
            kind: InstanceGroup
            metadata: {name: first}
            spec: {role: ControlPlane, rootVolume: {size: 70}}
            """
        let new = try Self.read(text)
        #expect(new.report.lost.isEmpty)
        #expect(new.aws.vpcID == "vpc-0000aaaa")
        #expect(new.aws.volumeSize == 70)
        #expect(new.list("spec.api.access[0]") == .carried)
        #expect(new.list("spec.networking.nonMasqueradeCIDR") == .changed)
    }

    private static func labelled(_ kind: String, _ labels: String) -> String {
        "\(all){apiVersion: kops/v1alpha2, kind: \(kind), metadata: {name: a, labels: {\(labels)}}, spec: {role: Node}}"
    }

    @Test func onlyTheClusterLabelIsIgnored() throws {
        let new = try Self.read(Self.labelled("InstanceGroup", "kops.k8s.io/cluster: old.example.com, spotinst.io/hybrid: a, team: b"))
        #expect(new.report.lost.map(\.field) == ["metadata.labels[spotinst.io/hybrid]", "metadata.labels.team"])
        #expect(new.report.lost.first?.note.contains("Spotinst") == true)
    }

    @Test func noticeFromTheTerminalIsNotAField() throws {
        #expect(try Self.read("Using cluster from kubectl context: old.example.com\n\n" + Self.all).report == Self.read(Self.all).report)
    }

    @Test func noBreakSpaceAfterAKeyIsNamed() throws {
        let error = refusal { try Self.read(Self.changed("spec:\n", "spec:\u{A0}\n")) }
        #expect(error?.cause.hasPrefix("old.yaml:5:") == true && error?.hint?.contains("U+00A0") == true, "\(String(describing: error))")
        let new = try Self.read(Self.changed("  subnets:", "  channel\u{A0}: stable\n  subnets:"))
        #expect(new.report.lost.map { $0.note.contains("U+00A0") } == [true])
    }

    private typealias Case = (text: String, code: SlipwayError.Code, cause: String)

    private static let stops: [Case] = [
        ("", .invalidSpec, "no kops objects"),
        ("{apiVersion: v1, kind: Pod}", .invalidSpec, "no kops objects"),
        ("a: [", .invalidSpec, "old.yaml"),
        (cluster, .refused, "no control plane instance group"),
        (Sample.group("master", "role: Master"), .refused, "no Cluster"),
        (all + cluster, .refused, "2 clusters"),
        (all + Sample.group("master", "role: Node"), .refused, "twice"),
        (labelled("InstanceGroup", "kops.k8s.io/cluster: other"), .refused, "InstanceGroup/a belongs to cluster 'other'"),
        (labelled("SSHCredential", "kops.k8s.io/cluster: other"), .refused, "SSHCredential/a belongs to cluster 'other'"),
        ("//\n//   WARNING\n//\n\(all)", .refused, "defaults"),
        (changed("kops/v1alpha2", "kops/v1alpha1"), .refused, "v1alpha3"),
        (changed("old.example.com", "{{ .name }}"), .refused, "old.yaml:4: this is a template"),
        (changed("us-east-1a", "${zone}"), .refused, "old.yaml:8: this is a template"),
        (changed("  subnets:", "%{ if a }\n  subnets:"), .refused, "old.yaml:6: this is a template"),
        ("script: echo ${HOME}\na: 1\nb: 2\nc: d: e\n", .invalidSpec, "old.yaml:4: not YAML"),
        ("```yaml\n\(all)```\n", .invalidSpec, "old.yaml:1: this line is a Markdown code fence"),
        (changed("  subnets:", "\tsubnets:"), .invalidSpec, "old.yaml:6: a tab cannot indent YAML"),
        (changed("role: Master", "role: Master, subnets: [b]"), .refused, "InstanceGroup/master is in the subnet 'b', which is not among"),
        (changed("role: Master", "role: Master, zones: [us-east-1b]"), .refused, "no subnet for InstanceGroup/master"),
        (changed("us-east-1a", "us-east-1-bos-1a"), .refused, "the spec would be invalid"),
    ]

    private static func changed(_ old: String, _ new: String) -> String { all.replacing(old, with: new) }

    @Test func invalidInputIsRejectedWithACause() {
        for (text, code, cause) in Self.stops {
            let error = refusal { try Self.read(text) }
            #expect(error?.code == code, "\(text)")
            #expect(error?.cause.contains(cause) == true, "\(text)")
        }
        let binary = refusal { try Self.read(bytes: [0xC3, 0x28]) }
        #expect(binary?.code == .invalidSpec)
    }

    @Test(arguments: [
        ("cloudProvider: gce", "'gce'"), ("cloudProvider: {azure: {tenantID: a}}", "'azure'"), ("nonMasqueradeCIDR: '::/0'", "IPv6"),
        ("kubeControllerManager: {clusterName: a}, kubeAPIServer: {serviceClusterIPRange: 100.64.0.0/13}", "defaults"),
    ])
    func unsupportedClusterIsRefused(_ fields: String, _ cause: String) {
        let error = refusal { try Sample(cluster: fields).imported() }
        #expect(error?.code == .refused)
        #expect(error?.cause.contains(cause) == true)
    }
}
