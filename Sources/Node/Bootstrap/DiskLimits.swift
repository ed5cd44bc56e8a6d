public import ClusterModel

/// Kubelet's disk usage thresholds, in percent.
public struct DiskLimits: Sendable {
    /// The used space at which kubelet removes unused images.
    public var imageGCThreshold: Int
    /// The free space below which kubelet evicts pods.
    public var evictionFreePercent: Int

    /// Returns limits that remove images before evicting pods. They are looser on a disk shared with the host, which is usually fuller.
    public static func of(_ provider: CloudProvider) -> DiskLimits {
        provider.traits.sharesHost
            ? DiskLimits(imageGCThreshold: 95, evictionFreePercent: 5) : DiskLimits(imageGCThreshold: 85, evictionFreePercent: 10)
    }
}
