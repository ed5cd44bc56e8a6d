public struct CloudSpec: Codable, Sendable, Equatable {
    public var provider: CloudProvider
    /// Settings of the local cloud, and of the simulated one, which takes its place.
    public var local: LocalCloudSpec?
    /// Settings of AWS; nil on other clouds.
    public var aws: AWSCloudSpec?
    /// Settings of hosts that people already have; nil on other clouds.
    public var hosts: HostsCloudSpec?

    public init(provider: CloudProvider, local: LocalCloudSpec? = nil, aws: AWSCloudSpec? = nil, hosts: HostsCloudSpec? = nil) {
        self.provider = provider
        self.local = local
        self.aws = aws
        self.hosts = hosts
    }

    /// Those of the cluster's cloud.
    public var settings: any CloudSettings {
        switch provider {
        case .local, .simulated, .simulatedHosts: return local ?? LocalCloudSpec()
        case .aws: return aws ?? AWSCloudSpec(region: "")
        case .hosts: return hosts ?? HostsCloudSpec()
        }
    }

    /// The same with machines made from this.
    public func making(_ make: MachineMake?) -> CloudSpec {
        guard let make else { return self }
        var copy = self
        switch provider {
        case .aws: copy.aws = aws?.making(make)
        case .local, .hosts, .simulated, .simulatedHosts: break
        }
        return copy
    }

    /// The same without a name of its own for the API.
    public var unnamed: CloudSpec {
        var copy = self
        switch provider {
        case .aws:
            copy.aws?.dnsName = nil
            copy.aws?.hostedZone = nil
        case .hosts: copy.hosts?.apiAddress = nil
        case .local, .simulated, .simulatedHosts: break
        }
        return copy
    }
}

/// What a cloud's settings say to the rest of the program.
public protocol CloudSettings: Sendable {
    /// Nil on clouds without regions.
    var placeRegion: String? { get }
    /// The range that its user chose for machines.
    var machineRange: IPv4CIDR? { get }
    /// Whether nobody outside of the network reaches its machines.
    var isPrivate: Bool { get }
    /// The instance type of the bastion that logins lead through. Nil: there is none.
    var bastionType: String? { get }
    /// Under which people reach the API, besides the endpoint's own name.
    var dnsName: String? { get }
    /// Nil where all machines are made from the same.
    var make: MachineMake? { get }
    /// The largest packet of a pod, where the way between machines takes less than their links. Nil: as those.
    var podMTU: Int? { get }
    /// The user's own, for all that is made in the cloud.
    var tags: [String: String]? { get }
    /// What volumes are encrypted with; nil for the cloud's default.
    var volumeKey: String? { get }
    /// Lists of ranges that the cloud keeps, and that may reach the API besides those of `access`.
    var apiPrefixLists: [String]? { get }
    /// The same for SSH.
    var sshPrefixLists: [String]? { get }

    /// The first field that differs from `old` and cannot change while there are machines or a network, with both values.
    func fixedChange(since old: CloudSpec, network: NetworkRecord?) -> Reason?

    /// What the cluster's network is going to be, in a few words; nil where it is one thing.
    /// - Throws: `.bug` for a spec that was not checked.
    func networkSummary(_ spec: ClusterSpec) throws -> String?

    /// The parts that the cluster's network should have, by name; nil where it is one thing.
    /// - Throws: `.bug` for a spec that was not checked.
    func networkParts(_ spec: ClusterSpec) throws -> [String: String]?
}

extension CloudSettings {
    public var placeRegion: String? { nil }
    public var isPrivate: Bool { false }
    public var bastionType: String? { nil }
    public var dnsName: String? { nil }
    public var make: MachineMake? { nil }
    public var podMTU: Int? { nil }
    public var tags: [String: String]? { nil }
    public var volumeKey: String? { nil }
    public var apiPrefixLists: [String]? { nil }
    public var sshPrefixLists: [String]? { nil }
    public func networkSummary(_ spec: ClusterSpec) throws -> String? { nil }
}

extension CloudSpec {
    public var place: CloudPlace { CloudPlace(provider, region: settings.placeRegion) }
}

extension ClusterSpec {
    public func networkSummary() throws -> String? { try cloud.settings.networkSummary(self) }
    public func networkParts() throws -> [String: String]? { try cloud.settings.networkParts(self) }

    /// Whether logins to its nodes lead through another machine.
    public var hasBastion: Bool { cloud.settings.bastionType != nil }

    /// Names that machines are counted under: those of its pools, and what is called so besides.
    public var poolNames: [String] {
        [MachineRole.controlPlanePool] + (hasBastion ? [MachineRole.bastionPool] : []) + pools.map(\.name)
    }
}

/// Where a cloud is to be asked.
public struct CloudPlace: Sendable, Hashable {
    public var provider: CloudProvider
    /// Nil on clouds without regions, and for the one that the surroundings name.
    public var region: String?
    /// Nil on clouds that know their machines themselves.
    public var inventory: HostInventory?

    public init(_ provider: CloudProvider, region: String? = nil) {
        self.provider = provider
        self.region = region
    }
}
