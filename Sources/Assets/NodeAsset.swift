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
    /// Asks nobody. Throws `.usage` for a release that the table does not have.
    /// - Parameter extras: programs that only some clusters need.
    public func assets(
        for version: KubernetesVersion, companions: Bool, extras: [NodeBinary] = [], images: [ContainerImage] = []
    ) throws -> [NodeAsset] {
        var files: [ReleaseFile] = ReleaseFile.kubernetes(version, architecture)
        if companions { files += try ReleaseFile.companions(of: version, architecture) }
        files += extras.map { ReleaseFile.holding($0, architecture) }
        let listed = files.map {
            NodeAsset(kind: .file($0), component: $0.component, version: $0.version, location: location(of: $0))
        }
        return listed + [try sandboxImage(for: version)]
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
