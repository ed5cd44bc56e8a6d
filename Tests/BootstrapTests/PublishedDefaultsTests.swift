import Addons
import Assets
import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Compares the default versions with `Facts/published.txt`, so that none is raised without evidence that it can be downloaded.
@Suite struct PublishedDefaultsTests {
    /// Don't add to this list. Take a version for which a digest is known.
    private static let unconfirmed: Set = [
        "containerd/v2.3.7/containerd-static-2.3.7-linux-amd64.tar.gz", "containerd/v2.3.7/containerd-static-2.3.7-linux-arm64.tar.gz",
        "etcd/v3.5.35/etcd-v3.5.35-linux-arm64.tar.gz", "docker.io/hetznercloud/hcloud-cloud-controller-manager:v1.35.0",
        "docker.io/hetznercloud/hcloud-csi-driver:v2.22.1",
    ]

    /// Kubernetes' own binaries are missing, because their default is whatever the official server names as the newest patch.
    private var defaults: Set<String> {
        var names: Set<String> = []
        for row in ReleaseTable.rows {
            let release = KubernetesVersion(major: 1, minor: row.minor, patch: 0)
            guard !release.usesSystemPackages else { continue }
            for architecture in Architecture.allCases {
                let provider = ReleaseFile.holding(ReleaseTable.ecrCredentialProvider, architecture)
                for file in ReleaseFile.companions(row.companions, architecture) + [provider] {
                    names.insert("\(file.upstream.rawValue)/v\(file.version)/\(file.name)")
                }
            }
            let images = Addon.all(with: release).flatMap { $0.images(release, tags: nil) } + [ContainerImage("pause", tag: row.pause)]
            names.formUnion(images.map(\.description))
        }
        return names
    }

    @Test func everyDefaultWasSeenPublished() throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Facts/published.txt")
        let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").filter { !$0.hasPrefix("#") }
        let seen = try lines.map { String(try #require($0.wholeMatch(of: /(\S+) [0-9a-f]{64} \S+/), "\($0)").1) }
        #expect(defaults.subtracting(seen) == Self.unconfirmed)
        #expect(Set(seen).subtracting(defaults) == [], "these are no longer defaults")
    }
}
