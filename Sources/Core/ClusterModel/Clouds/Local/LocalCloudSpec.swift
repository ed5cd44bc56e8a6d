public struct LocalCloudSpec: Codable, Sendable, Equatable {
    /// The machines' range. Nil: a free one is chosen at create and kept in the state.
    public var cidr: IPv4CIDR?

    public init(cidr: IPv4CIDR? = nil) { self.cidr = cidr }
}

extension LocalCloudSpec: CloudSettings {
    public var machineRange: IPv4CIDR? { cidr }

    public func fixedChange(since old: CloudSpec, network: NetworkRecord?) -> Reason? {
        guard let network, let cidr, cidr != network.cidr else { return nil }
        return Reason("spec.cloud.local.cidr", old: "\(network.cidr)", new: "\(cidr)")
    }

    public func networkParts(_ spec: ClusterSpec) throws -> [String: String]? { spec.network.egress.map { Self.parts(egress: $0) } }

    /// The parts of a network on a host.
    public static func parts(egress: Bool) -> [String: String] { ["egress": egress ? "open" : "closed"] }
}

extension LocalCloudSpec {
    /// Under which machines reach their host: the last usable one.
    public static func hostAddress(in range: IPv4CIDR) -> IPv4Address? { range.address(at: range.count - 2) }

    /// What Services of type LoadBalancer get: the last eighth of the machines' range, 64 addresses at most, before the host's own. Machines
    /// get theirs from the other end.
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
        // The network's own, its broadcast, the router's, the API's, and a few in reserve.
        reservedAddresses: 8, sharesAPIAddress: true, hostKeysAreSeeds: false, sharesHost: true, alwaysHasEgress: false,
        borrowsHosts: false, hasSpotInstances: false, machinesHaveRoles: false, isCheckedInPreview: false,
        buildsImageInPreflight: true, cloudController: nil,
        accessNote: "local machines are reached from this host only: the ranges open nothing",
        changesNetworkPart: { _, desired, _ in desired != nil }
    )

    /// The simulated cloud stands in for the local one.
    static let simulated: CloudTraits = {
        var traits = local
        traits.buildsImageInPreflight = false
        traits.accessNote = "simulated machines are reached by nobody: the ranges open nothing"
        return traits
    }()

    /// Behaves like hosts, but has the spec of a simulated cluster, so that a test doesn't have to list addresses.
    static let simulatedHosts: CloudTraits = {
        var traits = hosts
        traits.settingsField = simulated.settingsField
        traits.instanceTypes = simulated.instanceTypes
        traits.defaultInstanceType = simulated.defaultInstanceType
        traits.defaultZones = simulated.defaultZones
        traits.machineRangePrefixes = simulated.machineRangePrefixes
        return traits
    }()
}
