/// The version of etcd, containerd or another component. It has the same three numbers as a Kubernetes release.
public typealias ComponentVersion = KubernetesVersion

/// The versions of the components that run alongside Kubernetes on a node.
public struct ComponentVersions: Sendable, Hashable {
    public var etcd: ComponentVersion
    public var containerd: ComponentVersion
    public var runc: ComponentVersion
    public var cniPlugins: ComponentVersion
    /// The version of crictl, or nil if the asset source has none. Slipway installs it for users, and never runs it.
    public var crictl: ComponentVersion?

    /// Returns these versions, overridden by the ones that a mirror holds.
    public func applying(_ mirror: MirrorVersions?) -> ComponentVersions {
        guard let mirror else { return self }
        return ComponentVersions(
            etcd: mirror.etcd ?? etcd, containerd: mirror.containerd ?? containerd, runc: mirror.runc ?? runc,
            cniPlugins: mirror.cniPlugins ?? cniPlugins, crictl: mirror.crictl)
    }

    /// Returns these versions, overridden by the ones that a spec pins.
    public func applying(_ pins: ComponentsSpec?) -> ComponentVersions {
        ComponentVersions(
            etcd: pins?.etcd?.version ?? etcd, containerd: pins?.containerd?.version ?? containerd, runc: pins?.runc?.version ?? runc,
            cniPlugins: pins?.cniPlugins?.version ?? cniPlugins, crictl: crictl)
    }
}

extension ClusterSpec {
    /// Returns the versions for a machine that runs `release`. A pin overrides the mirror's version, which overrides Slipway's table.
    /// - Returns: nil for a release that uses the machine's own packages.
    /// - Throws: `.usage` for a release that Slipway doesn't support.
    public func companions(for release: KubernetesVersion) throws -> ComponentVersions? {
        guard !release.usesSystemPackages else { return nil }
        return try ReleaseTable.row(for: release).companions.applying(assets.versions(for: release)).applying(components)
    }
}

extension KubernetesVersion {
    /// Whether etcd, containerd, runc and the CNI plugins are packages of the machine's distribution instead of assets.
    public var usesSystemPackages: Bool { !isAtLeast(1, 33) }
}
