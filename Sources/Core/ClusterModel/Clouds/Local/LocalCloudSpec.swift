public struct LocalCloudSpec: Codable, Sendable, Equatable {
    /// The machines' address range. If nil, `create` picks a free range and stores it in the state.
    public var cidr: IPv4CIDR?

    public init(cidr: IPv4CIDR? = nil) { self.cidr = cidr }
}

extension LocalCloudSpec: CloudSettings {
    public var machineRange: IPv4CIDR? { cidr }

    public func immutableChange(since old: CloudSpec, network: NetworkRecord?) -> Reason? {
        guard let network, let cidr, cidr != network.cidr else { return nil }
        return Reason("spec.cloud.local.cidr", old: "\(network.cidr)", new: "\(cidr)")
    }

    public func networkParts(_ spec: ClusterSpec) throws -> [String: String]? { spec.network.egress.map { Self.parts(egress: $0) } }

    /// Returns the parts of a local network.
    public static func parts(egress: Bool) -> [String: String] { ["egress": egress ? "open" : "closed"] }
}

extension LocalCloudSpec {
    /// Returns the address at which machines reach the host: the last usable one in the range.
    public static func hostAddress(in range: IPv4CIDR) -> IPv4Address? { range.address(at: range.count - 2) }

    /// Returns the addresses for LoadBalancer Services: the last eighth of the range, at most 64, just below the host's address. Machines
    /// are allocated from the other end.
    public static func loadBalancerAddresses(in range: IPv4CIDR) -> (first: IPv4Address, last: IPv4Address)? {
        let last = range.count - 3
        guard let end = range.address(at: last), let start = range.address(at: last + 1 - min(64, range.count / 8)) else { return nil }
        return (start, end)
    }
}

extension CloudTraits {
    static let local = CloudTraits(
        settingsField: "local", instanceTypes: InstanceType.local, defaultInstanceType: InstanceType.local[0].name,
        defaultZones: ["local-a"], zoneExample: "local-a", machineRangePrefixes: 16...28,
        // The network and broadcast addresses, the router, the API, and a few spares.
        reservedAddresses: 8, sharesAPIAddress: true, hostKeysAreSeeds: false, sharesHost: true, alwaysHasEgress: false,
        usesExistingHosts: false, hasSpotInstances: false, machinesHaveRoles: false, isCheckedInPreview: false,
        cloudController: nil,
        accessWarning: "local machines are only reachable from this host: these ranges have no effect",
        changesNetworkPart: { _, desired, _ in desired != nil }, title: "this machine", canPatchMachines: false
    )

    /// The simulated cloud stands in for the local one.
    static let simulated: CloudTraits = {
        var traits = local
        traits.title = "the simulator"
        traits.canPatchMachines = true
        traits.accessWarning = "simulated machines are not reachable at all: these ranges have no effect"
        return traits
    }()

    /// Behaves like hosts, but has the spec of a simulated cluster, so that a test doesn't have to list addresses.
    static let simulatedHosts: CloudTraits = {
        var traits = hosts
        traits.title = simulated.title
        traits.settingsField = simulated.settingsField
        traits.instanceTypes = simulated.instanceTypes
        traits.defaultInstanceType = simulated.defaultInstanceType
        traits.defaultZones = simulated.defaultZones
        traits.machineRangePrefixes = simulated.machineRangePrefixes
        return traits
    }()
}
