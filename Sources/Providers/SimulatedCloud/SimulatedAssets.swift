public import ClusterModel

/// An asset source whose files are only names. Nothing is read, because simulated machines accept any file.
public struct SimulatedAssets: AssetSource {
    public let name = "simulated"
    let versions: [KubernetesVersion]
    let hasImages: Bool
    var mirrorVersions: MirrorVersions?

    /// - Parameters:
    ///   - versions: The available Kubernetes versions.
    ///   - hasImages: Whether add-on images are available.
    public init(versions: [KubernetesVersion], hasImages: Bool = true) {
        self.versions = versions
        self.hasImages = hasImages
    }

    public func newestVersion() async throws -> KubernetesVersion {
        guard let newest = versions.max() else { throw lacks("any release") }
        return newest
    }

    public func newestVersion(ofMinor minor: Int) async throws -> KubernetesVersion? { versions.filter { $0.minor == minor }.max() }

    public func versions(for release: KubernetesVersion) async throws -> MirrorVersions? {
        guard versions.contains(release) else { throw lacks("Kubernetes \(release)") }
        return mirrorVersions
    }

    public func binary(_ binary: NodeBinary) async throws -> AssetFile {
        guard binary.upstream != .kubernetes || versions.contains(where: { "\($0)" == binary.version }) else {
            throw lacks("Kubernetes \(binary.version)")
        }
        return file("\(binary.version)/\(binary.name)", size: binary.upstream == .kubernetes ? 100_000_000 : 20_000_000)
    }

    public func pauseImage(named name: String, for version: KubernetesVersion) async throws -> AssetFile {
        file("pause/\(name)", size: 500_000)
    }

    public func has(_ image: ContainerImage) async throws -> Bool { hasImages }
    public func image(_ image: ContainerImage) async throws -> AssetFile { file("images/\(image)", size: 20_000_000) }

    private func file(_ name: String, size: Int) -> AssetFile {
        AssetFile(path: "/simulated/\(name)", sha256: SimulatedFile(name).sha256, size: size)
    }

    private func lacks(_ what: String) -> SlipwayError {
        let known = versions.sorted().map { "\($0)" }.joined(separator: ", ")
        return SlipwayError(
            .unreachable, doing: "asking the simulated asset source", cause: "it does not have \(what)",
            hint: known.isEmpty ? nil : "it has: \(known)")
    }
}
