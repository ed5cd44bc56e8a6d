import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Compares node content with golden files. `SLIPWAY_REFRESH_GOLDEN=1` rewrites them, so that you can review the diff.
@Suite struct GoldenTests {
    /// The releases whose version-dependent files are stored in full. `changes.txt` has the differences between releases.
    static let versions = ["1.20.2", "1.36.3"]

    @Test(arguments: MachineRole.nodeRoles) func nodeContentMatchesGolden(role: MachineRole) throws {
        try expectGolden(
            listing(try NodeContent.render(Fixture.input(role))) { !$0.path.hasPrefix(NodePaths.scripts) }, "\(role.rawValue)-1.20.2.txt")
    }

    /// The files whose content depends on the Kubernetes version.
    static let gated =
        [
            "kube-apiserver.service", "kube-controller-manager.service", "kube-scheduler.service", "kubelet.service", "containerd.service",
            "etcd.service",
        ]
        .map { "\(NodePaths.units)/\($0)" }
        + [
            "/etc/containerd/config.toml", "/etc/crictl.yaml", "/etc/kubernetes/audit-policy.yaml", "/etc/kubernetes/kubelet.yaml",
            "/usr/local/bin/crictl", "/usr/local/bin/ctr", "/usr/local/bin/etcdctl", "/usr/local/bin/etcdutl",
            "\(NodePaths.scripts)/slipway-kubelet-settings",
        ]

    @Test(arguments: versions) func versionDependentFilesMatchGolden(version: String) throws {
        let base = try NodeContent.render(Fixture.input(.controlPlane, version: "1.20.2"))
        let content = try NodeContent.render(Fixture.input(.controlPlane, version: version))
        try expectGolden(listing(content) { Self.gated.contains($0.path) }, "gated-\(version).txt")
        #expect(base.files.filter { !Self.gated.contains($0.path) } == content.files.filter { !Self.gated.contains($0.path) })
    }

    /// Compares the line-by-line changes between consecutive minor releases.
    @Test func changesBetweenReleasesMatchGolden() throws {
        func lines(_ minor: Int) throws -> [String: [String]] {
            let content = try NodeContent.render(Fixture.input(.controlPlane, version: "1.\(minor).0"))
            return Dictionary(
                uniqueKeysWithValues: Self.gated.map { ($0, content.text(at: $0).split(separator: "\n").map(String.init)) })
        }
        var text = ""
        // The last one is newer than every release that Slipway knows.
        let minors = SupportedVersions.known.map(\.minor) + [SupportedVersions.newestKnown.minor + 2]
        for (previous, minor) in zip(minors, minors.dropFirst()) {
            text += "##### 1.\(minor)\n"
            let (old, new) = (try lines(previous), try lines(minor))
            for path in Self.gated {
                let difference = (new[path] ?? []).difference(from: old[path] ?? [])
                guard !difference.isEmpty else { continue }
                text += "\(path)\n"
                for change in difference.removals + difference.insertions {
                    switch change {
                    case .remove(_, let line, _): text += "- \(line)\n"
                    case .insert(_, let line, _): text += "+ \(line)\n"
                    }
                }
            }
        }
        try expectGolden(text, "changes.txt")
    }

    @Test func manifestsMatchGoldenFile() throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        let version = try #require(KubernetesVersion("1.20.2"))
        let objects = ClusterManifests.objects(cluster: Fixture.cluster, version: version)
        try expectGolden(String(decoding: try encoder.encode(objects), as: UTF8.self) + "\n", "manifests-1.20.2.json")
    }

    private func listing(_ content: NodeContent, where isListed: (NodeFile) -> Bool) -> String {
        var text = ""
        for file in content.files where isListed(file) {
            text += "##### \(file.path) \(String(file.mode, radix: 8)) \(file.owner) \(file.part.rawValue), \(describe(file.effect))"
            text += file.inDigest ? "\n" : ", not in digest\n"
            switch file.content {
            case .text(let body): text += body
            case .template(let body, let placeholders): text += body + "# \(placeholders)\n"
            case .secret(let reference): text += "<\(reference)>\n"
            case .certificate(let name): text += "<certificate \(name)>\n"
            case .key(let name): text += "<key \(name)>\n"
            case .certificateWithKey(let name): text += "<certificate and key \(name)>\n"
            }
        }
        return text
    }

    private func describe(_ effect: Effect) -> String {
        switch effect {
        case .nothing: "no effect"
        case .reload(let services): "reload \(services.map(\.rawValue).joined(separator: " "))"
        case .restart(let services): "restart \(services.map(\.rawValue).joined(separator: " "))"
        case .restartControlPlane: "restart control plane"
        case .replace: "replace"
        }
    }

    private func expectGolden(_ text: String, _ name: String) throws {
        let url = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Golden/\(name)")
        if ProcessInfo.processInfo.environment["SLIPWAY_REFRESH_GOLDEN"] == "1" {
            try Data(text.utf8).write(to: url)
        }
        let expected = String(decoding: (try? Data(contentsOf: url)) ?? Data(), as: UTF8.self)
        let difference = zip(text.split(separator: "\n"), expected.split(separator: "\n")).first { $0 != $1 }
        #expect(text == expected, "Golden/\(name) differs, first at: \(difference.map { "\($0)" } ?? "its end")")
    }
}
