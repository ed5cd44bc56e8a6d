import ClusterModel
import Foundation
import Testing

@testable import Assets

@Suite struct MirrorVersionsTests {
    private let release = KubernetesVersion(major: 1, minor: 34, patch: 3)
    private let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
        try folder.write("", to: "v1.34.3/bin/linux/amd64/kubelet.sha256")
    }

    private var mirror: DirectoryMirror { DirectoryMirror(path: folder.path, architecture: .amd64, cache: AssetCache(root: folder.path)) }

    private func summary() async throws -> [String] {
        let versions = try #require(try await mirror.versions(for: release))
        return [versions.etcd, versions.containerd, versions.runc, versions.cniPlugins, versions.crictl].map { $0?.description ?? "none" }
    }

    @Test(arguments: ["", "\u{FEFF}"]) func listedVersionsAreUsedAndCrictlIsOptional(byteOrderMark: String) async throws {
        let list = #"{"etcd": "3.5.30", "containerd": "v2.1.9", "runc": "1.1.5", "images": {"registry.k8s.io/coredns/coredns": "v1.8.4"}}"#
        try folder.write(byteOrderMark + list + "\r\n", to: "v1.34.3/components.json")
        #expect(try await summary() == ["3.5.30", "2.1.9", "1.1.5", "1.9.1", "none"])
        #expect(try await mirror.versions(for: release)?.images == ["registry.k8s.io/coredns/coredns": "v1.8.4"])
    }

    @Test(arguments: [("3.6.14", "2.3.4"), ("3.6.14", "2.3.8"), ("3.6.16", "2.3.7")])
    func mirrorWithoutVersionListStillWorks(etcd: String, containerd: String) async throws {
        try folder.write("", to: "etcd/v\(etcd)/SHA256SUMS")
        try folder.write("", to: "containerd/v\(containerd)/containerd-\(containerd)-linux-amd64.tar.gz.sha256sum")
        try folder.write("", to: "crictl/v1.34.0/crictl-v1.34.0-linux-amd64.tar.gz.sha256")
        #expect(try await summary() == [etcd, containerd, "1.4.3", "1.9.1", "1.34.0"])
    }

    @Test(arguments: [
        ("<html>", "not a JSON object"), ("", "not a JSON object"), (#"{"etcd": "3.6"}"#, "etcd is not a version"),
        (#"{"runc": 1.4}"#, "runc is not a version"), (#"{"cni": "1.9.1"}"#, "'cni' is none of"), (#"{"images": []}"#, "images is not"),
        (#"{"images": {"coredns": "v1"}}"#, "is not an image name"), (#"{"images": {"a.io/b": "1; reboot"}}"#, "is not an image name"),
    ])
    func invalidVersionListIsRejected(text: String, cause: String) async throws {
        try folder.write(text, to: "v1.34.3/components.json")
        let error = await #expect(throws: SlipwayError.self) { try await mirror.versions(for: release) }
        #expect(error?.code == .failed && error?.cause.contains(cause) == true, "\(String(describing: error))")
    }

    /// Otherwise a mirror that isn't mounted would look like one that holds the default versions.
    @Test func missingReleaseIsUnreachable() async throws {
        let error = await #expect(throws: SlipwayError.self) { try await mirror.versions(for: SupportedVersions.example) }
        #expect(error?.code == .unreachable)
    }

    @Test func sandboxImageLocationUsesExistingFile() throws {
        #expect(mirror.sandboxImage(for: release).location.hasSuffix("/pause"))
        try folder.write("", to: "slipway/linux/amd64/pause.tar")
        #expect(mirror.sandboxImage(for: release).location.hasSuffix("/pause.tar"))
    }
}
