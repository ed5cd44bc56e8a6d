/// The source of node binaries: the official releases, or a mirror with the same layout.
public protocol AssetSource: Sendable {
    /// The source as the user specified it.
    var name: String { get }
    /// Returns the source's newest release (`stable.txt`). For the official source, that is the latest patch of the newest supported minor.
    func newestVersion() async throws -> KubernetesVersion
    /// Returns the newest patch of a minor release of Kubernetes 1, or nil if the source has none.
    func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion?
    /// Returns the component versions that a mirror holds for a release, or nil if the source has every version.
    /// Throws `.unreachable` if the source can't be reached or lacks the release.
    func versions(for release: KubernetesVersion) async throws -> MirrorVersions?
    /// Returns a local file with the binary, verified against the source's checksum.
    /// Throws `.unreachable` if the source can't be reached or lacks the binary, and `.failed` if the checksum doesn't match.
    func binary(_ binary: NodeBinary) async throws -> AssetFile
    /// Returns where machines can download the binary, or nil if it is only available locally. Throws the same errors as `binary`.
    func origin(of binary: NodeBinary) async throws -> BinaryOrigin?
    /// Returns a `docker save`-style archive with the release's pod sandbox image, named `name`.
    func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile
    /// Whether the source has the image, as far as can be determined without downloading it.
    func has(_ image: ContainerImage) async throws -> Bool
    /// Returns a `docker save`-style archive with the image under its own name. Throws the same errors as `binary`.
    func image(_ image: ContainerImage) async throws -> AssetFile
    /// Whether machines pull the image from the registry in its name.
    func isPublished(_ image: ContainerImage) -> Bool
}

/// An upstream download: a binary, or an archive that contains it.
public struct BinaryOrigin: Sendable, Hashable {
    public var url: String
    /// The checksum of the downloaded file.
    public var sha256: String
    /// The binary's path in the archive, or nil if the download is the binary itself.
    public var member: String?

    public init(url: String, sha256: String, member: String?) {
        self.url = url
        self.sha256 = sha256
        self.member = member
    }
}

extension AssetSource {
    public func versions(for release: KubernetesVersion) async throws -> MirrorVersions? { nil }
    public func origin(of binary: NodeBinary) async throws -> BinaryOrigin? { nil }
    public func isPublished(_ image: ContainerImage) -> Bool { false }

    /// The default, for a source with a single release.
    public func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion? {
        let newest = try await newestVersion()
        return newest.minor == minor ? newest : nil
    }

    /// Returns the release for a spec that specifies none: the source's newest tested release, or its newest if none is tested.
    public func defaultVersion() async throws -> KubernetesVersion {
        let newest = try await newestVersion()
        guard newest.minor > SupportedVersions.example.minor else { return newest }
        for release in SupportedVersions.tested.reversed() where !release.version.usesSystemPackages {
            if let version = try await newestVersion(ofMinor: release.minor) { return version }
        }
        return newest
    }

    /// Returns a local file with one of Kubernetes' own binaries.
    public func binary(_ binary: KubernetesBinary, version: KubernetesVersion) async throws -> AssetFile {
        try await self.binary(NodeBinary(binary, version))
    }
}

public enum KubernetesBinary: String, Codable, Sendable, CaseIterable {
    case apiserver = "kube-apiserver"
    case controllerManager = "kube-controller-manager"
    case scheduler = "kube-scheduler"
    case kubelet
    case proxy = "kube-proxy"
}

public struct AssetFile: Sendable, Equatable {
    public var path: String
    /// Lower-case hexadecimal digits.
    public var sha256: String
    /// The size in bytes.
    public var size: Int

    public init(path: String, sha256: String, size: Int) {
        self.path = path
        self.sha256 = sha256
        self.size = size
    }
}
