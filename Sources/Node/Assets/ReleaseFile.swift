public import ClusterModel

/// A file of an upstream release, in the upstream's own layout.
public struct ReleaseFile: Sendable, Hashable {
    public let upstream: Upstream
    /// The version, without a leading `v`.
    public let version: String
    /// The display name, such as `kubelet` or `etcd`.
    public let component: String
    /// The path relative to the upstream's base URL.
    public let path: String
    /// The relative path of the SHA-256 checksum file, which contains a bare digest or sha256sum output.
    let checksums: String

    /// The name for errors, such as `kubelet 1.20.2`.
    var title: String { version.isEmpty ? component : "\(component) \(version)" }

    /// The file's base name.
    public var name: String { String(path[(path.lastIndex(of: "/").map { path.index(after: $0) } ?? path.startIndex)...]) }

    /// Returns the release file for a binary: the binary itself or the archive that contains it.
    public static func holding(_ binary: NodeBinary, _ architecture: Architecture) -> ReleaseFile {
        let arch = architecture.rawValue
        let version = binary.version
        func file(_ path: String, checksums: String, component: String? = nil) -> ReleaseFile {
            ReleaseFile(
                upstream: binary.upstream, version: version, component: component ?? binary.upstream.rawValue,
                path: "v\(version)/\(path)", checksums: "v\(version)/\(checksums)")
        }
        switch binary.upstream {
        case .kubernetes, .registry:
            let path = "bin/linux/\(arch)/\(binary.name)"
            return file(path, checksums: "\(path).sha256", component: binary.name)
        case .etcd: return file("etcd-v\(version)-linux-\(arch).tar.gz", checksums: "SHA256SUMS")
        case .containerd:
            // Use the static build, because the dynamic one needs a newer C library than some hosts have.
            let name = "\(version.hasPrefix("1.") ? "containerd" : staticContainerd)-\(version)-linux-\(arch).tar.gz"
            return file(name, checksums: "\(name).sha256sum")
        case .runc: return file("runc.\(arch)", checksums: "runc.sha256sum")
        case .cniPlugins:
            let name = "cni-plugins-linux-\(arch)-v\(version).tgz"
            return file(name, checksums: "\(name).sha256")
        case .crictl:
            let name = "crictl-v\(version)-linux-\(arch).tar.gz"
            return file(name, checksums: "\(name).sha256")
        case .ecrCredentialProvider:
            let path = "linux/\(arch)/\(binary.name)-linux-\(arch)"
            return file(path, checksums: "\(path).sha256")
        }
    }

    private static let staticContainerd = "containerd-static"

    /// An alternative archive of the same binaries, for mirrors that have only that one. Nil if there is none.
    var otherBuild: ReleaseFile? {
        guard upstream == .containerd, name.hasPrefix(Self.staticContainerd) else { return nil }
        func other(_ path: String) -> String { path.replacing("\(Self.staticContainerd)-", with: "containerd-") }
        return ReleaseFile(
            upstream: upstream, version: version, component: component, path: other(path), checksums: other(checksums))
    }

    /// Returns the binary's path in its archive, or nil if the release file is the binary itself.
    static func member(_ binary: NodeBinary, _ architecture: Architecture) -> String? {
        switch binary.upstream {
        case .kubernetes, .registry, .runc, .ecrCredentialProvider: nil
        case .etcd: "etcd-v\(binary.version)-linux-\(architecture.rawValue)/\(binary.name)"
        case .containerd: "bin/\(binary.name)"
        case .cniPlugins, .crictl: binary.name
        }
    }

    public static func kubernetes(_ binary: KubernetesBinary, _ version: KubernetesVersion, _ architecture: Architecture) -> ReleaseFile {
        holding(NodeBinary(binary, version), architecture)
    }

    /// Returns the files of all Kubernetes binaries.
    public static func kubernetes(_ version: KubernetesVersion, _ architecture: Architecture) -> [ReleaseFile] {
        KubernetesBinary.allCases.map { kubernetes($0, version, architecture) }
    }

    /// Returns the files of the other node components. All are archives, except for runc.
    public static func companions(_ companions: ComponentVersions, _ architecture: Architecture) -> [ReleaseFile] {
        let versions: [(Upstream, ComponentVersion?)] = [
            (.etcd, companions.etcd), (.containerd, companions.containerd), (.runc, companions.runc), (.cniPlugins, companions.cniPlugins),
            (.crictl, companions.crictl),
        ]
        return versions.compactMap { upstream, version in version.map { holding(NodeBinary(upstream, "\($0)", ""), architecture) } }
    }

    /// Returns the pause binary of the sandbox image. No upstream publishes it as a file, but mirrors from `make assets` have it.
    static func pause(_ architecture: Architecture) -> ReleaseFile { ownFile("pause", architecture) }

    /// Returns the whole pause image, which mirrors of official releases have.
    static func pauseImage(_ architecture: Architecture) -> ReleaseFile { ownFile("pause.tar", architecture) }

    /// Returns the archive of a container image.
    static func image(_ image: ContainerImage, _ architecture: Architecture) -> ReleaseFile {
        let path = "slipway/linux/\(architecture.rawValue)/images/\(image.registry)/\(image.repository)/\(image.tag).tar"
        return ReleaseFile(
            upstream: .kubernetes, version: image.tag, component: image.repository, path: path, checksums: "\(path).sha256")
    }

    private static func ownFile(_ name: String, _ architecture: Architecture) -> ReleaseFile {
        let path = "slipway/linux/\(architecture.rawValue)/\(name)"
        return ReleaseFile(upstream: .kubernetes, version: "", component: "pause", path: path, checksums: "\(path).sha256")
    }
}

/// The marker files that name the newest release. Each contains a version such as `v1.20.2`.
enum NewestFile {
    /// The marker for the newest release overall. In a mirror, it names the newest one that the mirror has.
    static let overall = "stable.txt"

    static func of(minor: (major: Int, minor: Int)) -> String { "stable-\(minor.major).\(minor.minor).txt" }

    static func version(_ text: String) -> KubernetesVersion? { KubernetesVersion(text.trimmingWhitespace()) }
}
