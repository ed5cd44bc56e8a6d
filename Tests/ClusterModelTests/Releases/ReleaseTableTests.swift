import ClusterModel
import Foundation
import TestSupport
import Testing

@Suite struct ReleaseTableTests {
    private func release(_ text: String) throws -> KubernetesVersion { try #require(KubernetesVersion(text)) }

    @Test func everyKnownReleaseHasItsOwnRow() {
        #expect(ReleaseTable.rows.map(\.minor) == SupportedVersions.known.map(\.minor))
        for row in ReleaseTable.rows where row.minor >= 33 {
            #expect(row.awsCloudController?.hasPrefix("1.\(row.minor).") == true)
            #expect(row.companions.crictl?.minor == row.minor)
        }
    }

    @Test func consecutiveRowsCanBeUpgraded() {
        let rows = ReleaseTable.rows.filter { $0.minor >= 33 }.map(\.companions)
        for (old, new) in zip(rows, rows.dropFirst()) {
            #expect((0...1).contains(new.etcd.minor - old.etcd.minor), "etcd is upgraded by one minor release at a time")
            #expect(old.etcd.minor != 5 || old.etcd.patch >= 26, "older ones turn promoted learners back into learners under 3.6")
            #expect(new.containerd >= old.containerd)
        }
    }

    @Test func documentationHasTheSameTable() throws {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../../docs")
            .standardized
        let pages = try ["dev/nodes.md", "reference/environment.md"].map {
            try String(contentsOf: folder.appendingPathComponent($0), encoding: .utf8)
        }
        let lines = pages.joined().split(separator: "\n").filter { $0.hasPrefix("| 1.") }
        let expected = ReleaseTable.rows.map { row in
            let versions = row.companions
            return
                "| 1.\(row.minor) | \(versions.etcd) | \(versions.containerd) | \(versions.runc) | \(versions.cniPlugins) | \(row.pause) |"
        }
        #expect(lines.map(String.init) == expected)
    }

    @Test(arguments: ["1.19.16", "1.21.0", "1.32.4", "2.20.0", "2.40.0"]) func unsupportedReleasesAreRefused(_ text: String) throws {
        let version = try release(text)
        #expect(#expect(throws: SlipwayError.self) { try ReleaseTable.row(for: version) }?.code == .usage)
        #expect(SupportedVersions.status(of: version) == nil)
    }

    @Test func newerReleaseUsesTheNewestRow() throws {
        #expect(try ReleaseTable.row(for: release("1.99.0")) == ReleaseTable.rows.last)
        #expect(try ["1.36.0", "1.37.9", "1.38.0"].map { try SupportedVersions.status(of: release($0)) } == [.tested, .checked, .unknown])
        #expect(try SupportedVersions.canUpgrade(from: release("1.36.3"), to: release("1.40.0")))
        #expect(try SupportedVersions.canUpgrade(from: release("1.38.3"), to: release("1.40.0")))
        #expect(try !SupportedVersions.canUpgrade(from: release("1.20.2"), to: release("1.40.0")))
    }

    @Test func pinnedVersionOverridesMirrorAndMirrorOverridesTable() throws {
        let version = try release("1.34.3")
        var spec = Fixtures.cluster().spec
        spec.assets.source = AssetsSpec.official
        #expect(try spec.companions(for: version)?.containerd.description == "2.3.7")
        spec.assets.source = "/mirror"
        #expect(try spec.companions(for: version)?.containerd.description == "2.3.8", "the mirror lists no versions")
        var listed = MirrorVersions()
        (listed.containerd, listed.runc) = (try release("2.1.9"), try release("1.1.5"))
        spec.assets.record(listed, for: version)
        spec.components = ComponentsSpec()
        spec.components?.runc = ComponentSpec(version: try release("1.5.2"))
        let companions = try #require(try spec.companions(for: version))
        #expect([companions.etcd, companions.containerd, companions.runc].map(\.description) == ["3.6.16", "2.1.9", "1.5.2"])
    }
}
