public import ClusterModel

/// One thing that a node is made of, and where a source has it.
public struct NodeAsset: Sendable {
    public enum Kind: Sendable, Equatable {
        case file(ReleaseFile)
        case sandboxImage
        case image(ContainerImage)
    }

    public let kind: Kind
    public let component: String
    /// Empty where the source does not say.
    public let version: String
    /// A URL or a path.
    public let location: String
}

extension ClosableAssetSource {
    /// Kubernetes' own programs, the pod sandbox's image and `images`; with `companions`, what a machine needs beside them, too.
    /// Throws `.usage` for a release that is not supported.
    /// - Parameter extras: programs that only some clusters need.
    public func assets(
        for version: KubernetesVersion, companions: Companions?, extras: [NodeBinary] = [], images: [ContainerImage] = []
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

    /// A file of this machine that holds it, checked. Throws as `program` does.
    /// - Parameter name: what the sandbox's image is called in its archive.
    public func fetch(_ asset: NodeAsset, for version: KubernetesVersion, imageNamed name: String) async throws -> AssetFile {
        switch asset.kind {
        case .file(let wanted): try await file(wanted)
        case .sandboxImage: try await pauseImage(named: name, for: version)
        case .image(let image): try await self.image(image)
        }
    }
}
