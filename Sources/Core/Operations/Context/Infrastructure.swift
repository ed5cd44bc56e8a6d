public import ClusterModel

/// The clients for one provider's cloud, its machines and the Kubernetes APIs on them.
public struct Infrastructure: Sendable {
    public var cloud: any Cloud
    public var hosts: any HostAccess
    /// Opens the asset source that a spec names, for an architecture.
    public var assets: @Sendable (String, Architecture) throws -> any AssetSource
    public var connect: @Sendable (APIEndpoint) throws -> any ClusterAccess
    /// Returns the folders of this host's mirrors, by release.
    public var mirrors: @Sendable () -> [KubernetesVersion: String]
    /// Creates the cloud and host clients for an inventory. Set only for providers that can't list their own machines.
    public var forInventory: (@Sendable (HostInventory) -> (cloud: any Cloud, hosts: any HostAccess))?
    /// The token for the cloud's API, on clouds whose add-ons need it too. Slipway gives it to them, and never stores it.
    public var cloudToken: Secret?
    /// Nil for a cluster that Helm can't reach.
    public var helm: (any HelmAccess)?
    /// Whether this process runs in the cluster's own network.
    public var isInside = false
    /// Returns the running Slipway's executable, followed by its libraries. Nil for simulated machines, which need none.
    public var program: (@Sendable () async throws -> [AssetFile])?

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

    /// Returns a copy for the hosts in `inventory`. All copies share logins and connections.
    func with(_ inventory: HostInventory?) -> Infrastructure {
        guard let inventory, let forInventory else { return self }
        var copy = self
        (copy.cloud, copy.hosts) = forInventory(inventory)
        return copy
    }
}
