public import ClusterModel

/// The ways to one provider's cloud, to its machines and to the APIs on them.
public struct Infrastructure: Sendable {
    public var cloud: any Cloud
    public var hosts: any HostAccess
    /// The asset source that a spec names, with programs for an architecture.
    public var assets: @Sendable (String, Architecture) throws -> any AssetSource
    public var connect: @Sendable (APIEndpoint) throws -> any ClusterAccess
    /// Mirrors that this host has: the release that each was made for, and its folder.
    public var mirrors: @Sendable () -> [KubernetesVersion: String]
    /// For a cloud that does not know its machines itself: the cloud of some hosts, and the way to them.
    public var ofHosts: (@Sendable (HostInventory) -> (cloud: any Cloud, hosts: any HostAccess))?
    /// Whether this process runs in the cluster's own network.
    public var isInside = false

    public init(
        cloud: any Cloud, hosts: any HostAccess, assets: @escaping @Sendable (String, Architecture) throws -> any AssetSource,
        connect: @escaping @Sendable (APIEndpoint) throws -> any ClusterAccess,
        mirrors: @escaping @Sendable () -> [KubernetesVersion: String] = { [:] }
    ) {
        self.cloud = cloud
        self.hosts = hosts
        self.assets = assets
        self.connect = connect
        self.mirrors = mirrors
    }

    /// The same for these hosts. Logins and connections are shared with every other.
    func with(_ inventory: HostInventory?) -> Infrastructure {
        guard let inventory, let ofHosts else { return self }
        var copy = self
        (copy.cloud, copy.hosts) = ofHosts(inventory)
        return copy
    }
}
