/// The settings that `nodeDefaults`, the control plane and each pool have in common.
public protocol NodeSettingsSpec: Sendable {
    /// Fields of `KubeletConfiguration`, which are merged into Slipway's own.
    var kubelet: [String: JSONValue]? { get set }
    var files: [FileSpec]? { get set }
    /// A script that runs as root before the node joins, and again when it or `files` changes.
    var setupScript: String? { get set }
}

/// The settings that the control plane and each pool have in common.
public protocol MachineGroupSpec: NodeSettingsSpec {
    /// The container runtimes besides runc.
    var runtimes: [RuntimeSpec]? { get set }
    /// Replaces `AWSCloudSpec.image` for these machines.
    var image: AWSImage? { get set }
    /// Replaces `AWSCloudSpec.volumeSize` for these machines.
    var volumeSize: Int? { get set }
    /// The root volume's IOPS, or nil for gp3's baseline.
    var volumeIOPS: Int? { get set }
    /// The root volume's throughput in MiB/s, or nil for gp3's baseline.
    var volumeThroughput: Int? { get set }
    /// The hop limit of the instance metadata service, or nil for 1, which keeps pods from using the machine's role.
    var metadataHopLimit: Int? { get set }
    /// Tags for these machines, in addition to `AWSCloudSpec.tags`.
    var tags: [String: String]? { get set }
}

extension ControlPlaneSpec: MachineGroupSpec {}
extension PoolSpec: MachineGroupSpec {}

extension ClusterSpec {
    /// Returns the control plane or the pool with this name, including what it inherits from `nodeDefaults`. Returns nil for the bastion,
    /// and for a pool that has left the spec.
    public func group(_ pool: String) -> (any MachineGroupSpec)? {
        if pool == MachineRole.controlPlanePool { return controlPlane.inheriting(nodeDefaults) }
        return pools.first { $0.name == pool }?.inheriting(nodeDefaults)
    }

    /// Returns the launch settings of a pool's machines, or nil if the cloud offers no choice.
    public func template(of pool: String) -> MachineTemplate? {
        guard let common = cloud.settings.make else { return nil }
        let own = group(pool)
        return MachineTemplate(
            image: own?.image.map { "\($0)" } ?? common.image, volumeSize: own?.volumeSize ?? common.volumeSize,
            volumeIOPS: own?.volumeIOPS, volumeThroughput: own?.volumeThroughput, metadataHopLimit: own?.metadataHopLimit)
    }
}
