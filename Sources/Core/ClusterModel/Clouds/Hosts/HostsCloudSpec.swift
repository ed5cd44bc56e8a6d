/// Settings of a cluster on hosts that people already have. The hosts themselves stand in their pools.
public struct HostsCloudSpec: Codable, Sendable, Hashable {
    /// For every host that does not say otherwise.
    public var login: HostLogin
    /// Chooses among the addresses of a new host. Nil: the one at which Slipway logs in.
    public var network: IPv4CIDR?
    /// A name or an address that leads people to the control plane hosts. Slipway puts it into certificates and kubeconfigs, and never
    /// makes it. Nil: the first control plane host.
    public var apiAddress: String?
    public var tunnel: TunnelSpec

    public init(login: HostLogin = HostLogin(), network: IPv4CIDR? = nil, apiAddress: String? = nil, tunnel: TunnelSpec = TunnelSpec()) {
        self.login = login
        self.network = network
        self.apiAddress = apiAddress
        self.tunnel = tunnel
    }
}

/// The VXLAN tunnel that carries packets between pods of different hosts.
public struct TunnelSpec: Codable, Sendable, Hashable {
    /// Bytes that the tunnel adds to each packet.
    public static let overhead = 50

    /// Of UDP.
    public var port: Int
    /// The largest packet of a pod.
    public var mtu: Int

    public init(port: Int = 8472, mtu: Int = 1450) {
        self.port = port
        self.mtu = mtu
    }
}

extension HostsCloudSpec: CloudSettings {
    /// The one part of their network: what each host knows of the others.
    public static let peersPart = "table of peers"
    public static let peersAreCurrent = "current"

    /// Their owners have given the hosts their addresses.
    public var machineRange: IPv4CIDR? { nil }
    public var dnsName: String? { apiAddress }
    public var podMTU: Int? { tunnel.mtu }

    /// Hosts with different ports would not hear each other, and running pods keep their MTU.
    public func fixedChange(since old: CloudSpec, network: NetworkRecord?) -> Reason? {
        guard let old = old.hosts?.tunnel else { return nil }
        if old.port != tunnel.port { return Reason("spec.cloud.hosts.tunnel.port", old: "\(old.port)", new: "\(tunnel.port)") }
        if old.mtu != tunnel.mtu { return Reason("spec.cloud.hosts.tunnel.mtu", old: "\(old.mtu)", new: "\(tunnel.mtu)") }
        return nil
    }

    public func networkSummary(_ spec: ClusterSpec) throws -> String? {
        spec.network.connectsPods ? "a tunnel between the hosts, on UDP port \(tunnel.port)" : "a table of the hosts on each of them"
    }

    public func networkParts(_ spec: ClusterSpec) throws -> [String: String]? { [Self.peersPart: Self.peersAreCurrent] }
}

extension InstanceType {
    /// Hosts have the size that they have. This is the least that Slipway accepts.
    public static let host = InstanceType(name: "host", cpus: 2, memoryMiB: 2048)
}

extension CloudTraits {
    static let hosts = CloudTraits(
        settingsField: "hosts", instanceTypes: [.host], defaultInstanceType: InstanceType.host.name, defaultZones: [HostSpec.defaultZone],
        zoneExample: "rack-1", machineRangePrefixes: 0...32, reservedAddresses: nil, sharesAPIAddress: false, hostKeysAreSeeds: false,
        sharesHost: false, alwaysHasEgress: true, borrowsHosts: true, hasSpotInstances: false,
        machinesHaveRoles: false, isCheckedInPreview: false, buildsImageInPreflight: false, cloudController: nil,
        accessNote: "the hosts' own firewalls decide who reaches them: the ranges open and close nothing",
        changesNetworkPart: { _, desired, _ in desired != nil })
}
