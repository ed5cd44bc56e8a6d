/// Where the binaries of nodes come from: the official releases, or a mirror of their layouts.
public protocol AssetSource: Sendable {
    /// As the user named it.
    var name: String { get }
    /// The newest release that the source has (`stable.txt`); of the official ones, the newest of the newest supported minor.
    func newestVersion() async throws -> KubernetesVersion
    /// The newest patch of a minor release of Kubernetes 1; nil when the source has none.
    func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion?
    /// The component versions that a mirror holds for a release. Nil if the source has every version.
    /// Throws `.unreachable` if the source can't be reached or lacks the release.
    func versions(for release: KubernetesVersion) async throws -> MirrorVersions?
    /// A file of this machine that holds the binary, checked against the source's checksum.
    /// Throws `.unreachable` when the source cannot be asked or lacks it, `.failed` when the checksum does not match.
    func binary(_ binary: NodeBinary) async throws -> AssetFile
    /// Where machines can fetch the binary themselves; nil where only this machine has it. Throws as `program` does.
    func origin(of binary: NodeBinary) async throws -> BinaryOrigin?
    /// A `docker save`-style archive with the pod sandbox's image that goes with the release, named `name`.
    func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile
    /// Whether it has the image, as far as that can be said without bringing it.
    func has(_ image: ContainerImage) async throws -> Bool
    /// A `docker save`-style archive with an image under its own name. Throws as `program` does.
    func image(_ image: ContainerImage) async throws -> AssetFile
    /// Whether machines get the image from the registry that it is named after.
    func isPublished(_ image: ContainerImage) -> Bool
}

/// A file of an upstream that is a binary, or an archive that holds it.
public struct BinaryOrigin: Sendable, Hashable {
    public var url: String
    /// Of the file.
    public var sha256: String
    /// The program's path in the archive; nil where the file is the binary.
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

    /// Of a source with one release.
    public func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion? {
        let newest = try await newestVersion()
        return newest.minor == minor ? newest : nil
    }

    /// The release for a spec that names none: the source's newest tested one, or its newest if it has no tested one.
    public func defaultVersion() async throws -> KubernetesVersion {
        let newest = try await newestVersion()
        guard newest.minor > SupportedVersions.example.minor else { return newest }
        for release in SupportedVersions.tested.reversed() where !release.version.usesSystemPackages {
            if let version = try await newestVersion(ofMinor: release.minor) { return version }
        }
        return newest
    }

    /// As `program`, for one of Kubernetes' own.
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
    /// In bytes.
    public var size: Int

    public init(path: String, sha256: String, size: Int) {
        self.path = path
        self.sha256 = sha256
        self.size = size
    }
}
