import ClusterModel
import Foundation
import Testing

@testable import Assets

@Suite struct ReleaseFileTests {
    @Test func urlsMatchUpstreamLayouts() async throws {
        let source = try AssetSources.resolve("official", architecture: .arm64, cacheRoot: "/nonexistent", environment: [:])
        let version = KubernetesVersion(major: 1, minor: 33, patch: 13)
        var companions = try ReleaseTable.row(for: version).companions
        companions.containerd = ComponentVersion(major: 1, minor: 7, patch: 34)
        let found = try await source.assets(for: version, companions: companions).map(\.location)
        let github = "https://github.com"
        #expect(
            found == [
                "https://dl.k8s.io/release/v1.33.13/bin/linux/arm64/kube-apiserver",
                "https://dl.k8s.io/release/v1.33.13/bin/linux/arm64/kube-controller-manager",
                "https://dl.k8s.io/release/v1.33.13/bin/linux/arm64/kube-scheduler",
                "https://dl.k8s.io/release/v1.33.13/bin/linux/arm64/kubelet",
                "https://dl.k8s.io/release/v1.33.13/bin/linux/arm64/kube-proxy",
                "\(github)/etcd-io/etcd/releases/download/v3.5.35/etcd-v3.5.35-linux-arm64.tar.gz",
                "\(github)/containerd/containerd/releases/download/v1.7.34/containerd-1.7.34-linux-arm64.tar.gz",
                "\(github)/opencontainers/runc/releases/download/v1.4.3/runc.arm64",
                "\(github)/containernetworking/plugins/releases/download/v1.9.1/cni-plugins-linux-arm64-v1.9.1.tgz",
                "\(github)/kubernetes-sigs/cri-tools/releases/download/v1.33.0/crictl-v1.33.0-linux-arm64.tar.gz",
                "https://registry.k8s.io/v2/pause/manifests/3.10",
            ])
        let checksums = (ReleaseFile.kubernetes(version, .arm64) + ReleaseFile.companions(companions, .arm64)).map(\.checksums)
        #expect(
            checksums.dropFirst(4) == [
                "v1.33.13/bin/linux/arm64/kube-proxy.sha256", "v3.5.35/SHA256SUMS",
                "v1.7.34/containerd-1.7.34-linux-arm64.tar.gz.sha256sum", "v1.4.3/runc.sha256sum",
                "v1.9.1/cni-plugins-linux-arm64-v1.9.1.tgz.sha256", "v1.33.0/crictl-v1.33.0-linux-arm64.tar.gz.sha256",
            ])
    }

    /// The static binaries don't depend on the host's C library.
    @Test func containerdArchiveIsStatic() throws {
        let file = try #require(
            ReleaseFile.companions(try ReleaseTable.row(for: SupportedVersions.example).companions, .amd64).first {
                $0.upstream == .containerd
            })
        #expect(file.path == "v2.3.7/containerd-static-2.3.7-linux-amd64.tar.gz" && file.checksums == "\(file.path).sha256sum")
    }

    @Test func environmentVariableOverridesUpstream() throws {
        let addresses = try Addresses.official(environment: ["SLIPWAY_ETCD_URL": "https://mirror.example/etcd/", "SLIPWAY_RUNC_URL": ""])
        #expect(addresses[.etcd] == "https://mirror.example/etcd")
        #expect(addresses[.runc] == "https://github.com/opencontainers/runc/releases/download")
        for bad in ["/srv/etcd", "official", "https://me:hunter2@x.example"] {
            let error = #expect(throws: SlipwayError.self) { try Addresses.official(environment: ["SLIPWAY_CNI_PLUGINS_URL": bad]) }
            #expect(error?.code == .usage && error?.doing.contains("SLIPWAY_CNI_PLUGINS_URL") == true)
            #expect(error?.cause.contains("hunter2") == false)
        }
    }
}

@Suite struct ChecksumTextTests {
    static let one = String(repeating: "1", count: 64)
    static let two = String(repeating: "2", count: 64)

    @Test(arguments: [
        (one, one), (" \(one.uppercased())\n", one),
        ("\(two)  runc.arm64\n\(one)  runc.amd64\n", one), ("\(one) *runc.amd64\r\n\(two) *runc.arm64\r\n", one),
        ("\(one)  ./release/runc.amd64\n", one),
        // The lines are wrapped in a PGP signature.
        ("-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n\(one)  runc.amd64\n-----BEGIN PGP SIGNATURE-----\n", one),
        ("\(one)  runc.amd64\n\(one)  runc.amd64\n", one),
    ])
    func findsTheDigest(_ text: String, _ digest: String) { #expect(ChecksumText.digest(of: "runc.amd64", in: text) == digest) }

    @Test(arguments: [
        "", "<html>", "\(two)  runc.arm64", "\(one)  runc.amd64\n\(two)  runc.amd64", "\(one)x  runc.amd64", "\(one)  xrunc.amd64",
        "runc.amd64  \(one)", String(repeating: "g", count: 64),
    ])
    func missingOrAmbiguousDigestIsNil(_ text: String) { #expect(ChecksumText.digest(of: "runc.amd64", in: text) == nil) }

    @Test(
        arguments: [
            ("bytes 10-19/20", 10, 20), ("bytes 0-0/*", 0, nil), ("Bytes 5-9/10", 5, 10),
        ] as [(String, Int, Int?)])
    func contentRangeIsParsed(_ text: String, _ first: Int, _ total: Int?) {
        #expect(ContentRange(text)?.first == first && ContentRange(text)?.total == total)
    }

    @Test(arguments: ["", "bytes", "bytes */20", "items 1-2/3", "bytes 9-1/20", "bytes a-b/c"]) func invalidContentRangeIsNil(
        _ text: String
    ) {
        #expect(ContentRange(text) == nil)
    }
}
