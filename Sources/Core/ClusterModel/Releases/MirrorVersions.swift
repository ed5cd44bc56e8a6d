/// The component versions that a mirror holds for one Kubernetes release. A mirror lists them in `vRELEASE/components.json`.
public struct MirrorVersions: Codable, Sendable, Hashable {
    public var etcd: ComponentVersion?
    public var containerd: ComponentVersion?
    public var runc: ComponentVersion?
    public var cniPlugins: ComponentVersion?
    public var crictl: ComponentVersion?
    /// Tags of add-on images, by image name without the tag.
    public var images: [String: String]?

    /// - Parameter companions: nil for a release that uses the machine's own packages.
    public init(_ companions: ComponentVersions? = nil, images: [String: String] = [:]) {
        etcd = companions?.etcd
        containerd = companions?.containerd
        runc = companions?.runc
        cniPlugins = companions?.cniPlugins
        crictl = companions?.crictl
        self.images = images.isEmpty ? nil : images
    }
}

/// A cluster keeps what its mirror listed, so that planning and the keeper don't have to reach the mirror.
extension AssetsSpec {
    /// Returns the versions that this source holds for a release.
    public func versions(for release: KubernetesVersion) -> MirrorVersions {
        mirrorVersions?["\(release)"] ?? unrecordedVersions(for: release)
    }

    /// Records the versions that the source holds. A default isn't stored, so that older Slipway releases can still read the state.
    /// - Parameter versions: nil if the source has no list.
    public mutating func record(_ versions: MirrorVersions?, for release: KubernetesVersion) {
        var all = mirrorVersions ?? [:]
        all["\(release)"] = versions == unrecordedVersions(for: release) ? nil : versions
        mirrorVersions = all.isEmpty ? nil : all
    }

    /// Keeps the versions that a cluster currently runs, until its source is read again.
    public mutating func keepVersions(of stored: ClusterSpec) {
        mirrorVersions = stored.assets.mirrorVersions
        if let release = stored.kubernetesVersion { record(stored.assets.versions(for: release), for: release) }
    }

    /// A cluster on a mirror without a record was created before mirrors listed their versions.
    private func unrecordedVersions(for release: KubernetesVersion) -> MirrorVersions {
        guard !release.usesSystemPackages, let row = try? ReleaseTable.row(for: release) else { return MirrorVersions() }
        return MirrorVersions(source == Self.official ? row.companions : row.earlierComponentVersions.first ?? row.companions)
    }
}
