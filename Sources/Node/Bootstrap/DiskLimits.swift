public import ClusterModel

/// What kubelet does as its disk fills, in percent.
public struct DiskLimits: Sendable {
    /// Used: then it removes images that no pod uses.
    public var removesImagesFrom: Int
    /// Free: then it evicts pods.
    public var evictsBelow: Int

    /// Images go before pods do. A disk that machines share with their host is fuller than a node's.
    public static func of(_ provider: CloudProvider) -> DiskLimits {
        provider.traits.sharesHost ? DiskLimits(removesImagesFrom: 95, evictsBelow: 5) : DiskLimits(removesImagesFrom: 85, evictsBelow: 10)
    }
}
