public struct CloudSpec: Codable, Sendable, Equatable {
    public var provider: CloudProvider
    /// Settings of the local cloud. The simulated cloud uses them too.
    public var local: LocalCloudSpec?
    /// AWS settings, or nil on other clouds.
    @Boxed public var aws: AWSCloudSpec?
    /// Hetzner Cloud settings, or nil on other clouds.
    @Boxed public var hetzner: HetznerCloudSpec?
    /// Settings for existing hosts, or nil on other clouds.
    @Boxed public var hosts: HostsCloudSpec?

    public init(
        provider: CloudProvider, local: LocalCloudSpec? = nil, aws: AWSCloudSpec? = nil, hetzner: HetznerCloudSpec? = nil,
        hosts: HostsCloudSpec? = nil
    ) {
        self.provider = provider
        self.local = local
        self.aws = aws
        self.hetzner = hetzner
        self.hosts = hosts
    }

    /// The settings of the selected provider.
    public var settings: any CloudSettings {
        switch provider {
        case .local, .simulated, .simulatedHosts: return local ?? LocalCloudSpec()
        case .aws: return aws ?? AWSCloudSpec(region: "")
        case .hetzner: return hetzner ?? HetznerCloudSpec()
        case .hosts: return hosts ?? HostsCloudSpec()
        }
    }

    /// Returns a copy with this image and volume size.
    public func applying(_ make: MachineTemplate?) -> CloudSpec {
        guard let make else { return self }
        var copy = self
        switch provider {
        case .aws: copy.aws = aws?.applying(make)
        case .local, .hetzner, .hosts, .simulated, .simulatedHosts: break
        }
        return copy
    }

    /// A copy without a custom DNS name or address for the API.
    public var withoutCustomAPIName: CloudSpec {
        var copy = self
        switch provider {
        case .aws:
            copy.aws?.dnsName = nil
            copy.aws?.hostedZone = nil
        case .hosts:
            copy.hosts?.apiAddress = nil
            copy.hosts?.floatingAddress = nil
            copy.hosts?.vrrpRouterID = nil
        case .hetzner: copy.hetzner?.dnsName = nil
        case .local, .simulated, .simulatedHosts: break
        }
        return copy
    }
}

/// The provider-independent view of a cloud's settings.
public protocol CloudSettings: Sendable {
    /// The region, or nil on clouds without regions.
    var cloudRegion: String? { get }
    /// The address range that the user chose for machines.
    var machineRange: IPv4CIDR? { get }
    /// Whether machines are unreachable from outside the network.
    var isPrivate: Bool { get }
    /// The instance type of the SSH bastion, or nil for no bastion.
    var bastionType: String? { get }
    /// A custom DNS name for the API, in addition to the endpoint's own name.
    var dnsName: String? { get }
    /// Whether users reach the API through the cloud's `FloatingAddressService` instead of a load balancer.
    var usesFloatingAddressService: Bool { get }
    /// The image and volume size of machines, or nil if the cloud offers no choice.
    var make: MachineTemplate? { get }
    /// The MTU of pods, or nil for 1500.
    var podMTU: Int? { get }
    /// Custom tags for every cloud resource.
    var tags: [String: String]? { get }
    /// The key that encrypts volumes, or nil for the cloud's default.
    var volumeKey: String? { get }
    /// Cloud-managed prefix lists that may reach the API, in addition to the ranges in `access`.
    var apiPrefixLists: [String]? { get }
    /// Cloud-managed prefix lists that may reach SSH, in addition to the ranges in `access`.
    var sshPrefixLists: [String]? { get }

    /// Returns the first field that differs from `old` but is immutable once machines or a network exist, with both values.
    func immutableChange(since old: CloudSpec, network: NetworkRecord?) -> Reason?

    /// Returns a one-line description of the desired network, or nil if the network is a single resource.
    /// - Throws: `.bug` if the spec wasn't validated.
    func networkSummary(_ spec: ClusterSpec) throws -> String?

    /// Returns the parts that the network should have, by name, or nil if the network is a single resource.
    /// - Throws: `.bug` if the spec wasn't validated.
    func networkParts(_ spec: ClusterSpec) throws -> [String: String]?
}

extension CloudSettings {
    public var cloudRegion: String? { nil }
    public var isPrivate: Bool { false }
    public var bastionType: String? { nil }
    public var dnsName: String? { nil }
    public var usesFloatingAddressService: Bool { false }
    public var make: MachineTemplate? { nil }
    public var podMTU: Int? { nil }
    public var tags: [String: String]? { nil }
    public var volumeKey: String? { nil }
    public var apiPrefixLists: [String]? { nil }
    public var sshPrefixLists: [String]? { nil }
    public func networkSummary(_ spec: ClusterSpec) throws -> String? { nil }
}

extension CloudSpec {
    public var place: CloudLocation { CloudLocation(provider, region: settings.cloudRegion) }
}

extension ClusterSpec {
    public func networkSummary() throws -> String? { try cloud.settings.networkSummary(self) }
    public func networkParts() throws -> [String: String]? { try cloud.settings.networkParts(self) }

    /// Whether SSH connections to nodes go through a bastion.
    public var hasBastion: Bool { cloud.settings.bastionType != nil }

    /// The names of all pools, including the implicit pools of the control plane and the bastion.
    public var poolNames: [String] {
        [MachineRole.controlPlanePool] + (hasBastion ? [MachineRole.bastionPool] : []) + pools.map(\.name)
    }
}

/// Everything needed to locate a cluster's cloud.
public struct CloudLocation: Sendable, Hashable {
    public var provider: CloudProvider
    /// The region. Nil on clouds without regions, or to use the region from the environment.
    public var region: String?
    /// The known hosts, or nil on clouds that can list their own machines.
    public var inventory: HostInventory?
    /// Whether the cloud is only used to delete a cluster, and so may ignore the parts of its responses that don't matter for that.
    public var isForDeletion = false

    public init(_ provider: CloudProvider, region: String? = nil) {
        self.provider = provider
        self.region = region
    }
}
