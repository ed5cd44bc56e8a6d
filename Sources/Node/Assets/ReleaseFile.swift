public import ClusterModel

/// A file of an upstream's release, in the upstream's own layout.
public struct ReleaseFile: Sendable, Hashable {
    public let upstream: Upstream
    /// Without a leading `v`.
    public let version: String
    /// For people, as `kubelet` or `etcd`.
    public let component: String
    /// Below the upstream's address.
    public let path: String
    /// The file with the upstream's SHA-256 digest, below its address: the bare digest, or lines as sha256sum prints them.
    let checksums: String

    /// For errors, as `kubelet 1.20.2`.
    var title: String { version.isEmpty ? component : "\(component) \(version)" }

    /// Its own name.
    public var name: String { String(path[(path.lastIndex(of: "/").map { path.index(after: $0) } ?? path.startIndex)...]) }

    /// The file of its upstream's release that a binary is, or that holds it.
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
            // The binaries of the other archive need the C library of a newer distribution than some hosts have.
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

    /// Another archive of the same binaries, for mirrors that have only that one; nil where there is none.
    var otherBuild: ReleaseFile? {
        guard upstream == .containerd, name.hasPrefix(Self.staticContainerd) else { return nil }
        func other(_ path: String) -> String { path.replacing("\(Self.staticContainerd)-", with: "containerd-") }
        return ReleaseFile(
            upstream: upstream, version: version, component: component, path: other(path), checksums: other(checksums))
    }

    /// Where an archive has the binary; nil where the file is the binary itself.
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

    /// All of Kubernetes' own binaries.
    public static func kubernetes(_ version: KubernetesVersion, _ architecture: Architecture) -> [ReleaseFile] {
        KubernetesBinary.allCases.map { kubernetes($0, version, architecture) }
    }

    /// What goes with Kubernetes' own binaries on a node: archives, and runc as a binary.
    public static func companions(_ companions: Companions, _ architecture: Architecture) -> [ReleaseFile] {
        let versions: [(Upstream, ComponentVersion?)] = [
            (.etcd, companions.etcd), (.containerd, companions.containerd), (.runc, companions.runc), (.cniPlugins, companions.cniPlugins),
            (.crictl, companions.crictl),
        ]
        return versions.compactMap { upstream, version in version.map { holding(NodeBinary(upstream, "\($0)", ""), architecture) } }
    }

    /// The program in the sandbox's image. No upstream has it as a file; mirrors made by `make assets` do.
    static func pause(_ architecture: Architecture) -> ReleaseFile { ownFile("pause", architecture) }

    /// The whole image, in mirrors of official releases.
    static func pauseImage(_ architecture: Architecture) -> ReleaseFile { ownFile("pause.tar", architecture) }

    /// The archive of an image that pods run.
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

/// The files of a release that say what is the newest, each with a version as `v1.20.2`.
enum NewestFile {
    /// Of all releases. In a mirror: of those that it has.
    static let ofAll = "stable.txt"

    static func of(minor: (major: Int, minor: Int)) -> String { "stable-\(minor.major).\(minor.minor).txt" }

    static func version(_ text: String) -> KubernetesVersion? { KubernetesVersion(text.trimmingWhitespace()) }
}
