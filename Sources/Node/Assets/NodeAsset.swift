public import ClusterModel

/// A file or image that a node needs, and its location in an asset source.
public struct NodeAsset: Sendable {
    public enum Kind: Sendable, Equatable {
        case file(ReleaseFile)
        case sandboxImage
        case image(ContainerImage)
    }

    public let kind: Kind
    public let component: String
    /// The version, or an empty string if the source doesn't report one.
    public let version: String
    /// A URL or a path.
    public let location: String
}

extension ClosableAssetSource {
    /// Lists the Kubernetes binaries, the pod sandbox image and `images`, plus the other node components if `companions` is set. Throws
    /// `.usage` for an unsupported version.
    /// - Parameter extras: Binaries that only some clusters need.
    public func assets(
        for version: KubernetesVersion, companions: ComponentVersions?, extras: [NodeBinary] = [], images: [ContainerImage] = []
    ) async throws -> [NodeAsset] {
        var files: [ReleaseFile] = ReleaseFile.kubernetes(version, architecture)
        if let companions { files += ReleaseFile.companions(companions, architecture) }
        files += extras.map { ReleaseFile.holding($0, architecture) }
        let listed = files.map {
            NodeAsset(kind: .file($0), component: $0.component, version: $0.version, location: location(of: $0))
        }
        return listed + [try await sandboxImage(for: version)]
            + images.map { NodeAsset(kind: .image($0), component: $0.repository, version: $0.tag, location: location(of: $0)) }
    }

    /// Returns a verified local copy of the asset. Throws the same errors as `binary`.
    /// - Parameter name: The name of the sandbox image in its archive.
    public func fetch(_ asset: NodeAsset, for version: KubernetesVersion, imageNamed name: String) async throws -> AssetFile {
        switch asset.kind {
        case .file(let wanted): try await file(wanted)
        case .sandboxImage: try await pauseImage(named: name, for: version)
        case .image(let image): try await self.image(image)
        }
    }
}
