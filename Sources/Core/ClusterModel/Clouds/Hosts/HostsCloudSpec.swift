/// Settings of a cluster on existing hosts. The hosts themselves are listed in their pools.
public struct HostsCloudSpec: Codable, Sendable, Hashable {
    /// The default login for all hosts.
    public var login: HostLogin
    /// The range that selects a new host's cluster address from its addresses. If nil, the login address is used.
    public var network: IPv4CIDR?
    /// A name or address at which users reach the control plane. Slipway puts it into certificates and kubeconfigs, but doesn't create it.
    /// Defaults to the first control plane host.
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
    /// The upper bound leaves room for the tunnel's overhead in a jumbo frame.
    public static let mtuRange = 1200...8950

    /// The UDP port.
    public var port: Int
    /// The MTU of pods.
    public var mtu: Int

    public init(port: Int = 8472, mtu: Int = 1450) {
        self.port = port
        self.mtu = mtu
    }

    /// The bytes that the tunnel adds to each packet.
    public var overhead: Int { 50 }
    /// The size of the largest packet between hosts.
    public var packetSize: Int { mtu + overhead }
}

extension HostsCloudSpec: CloudSettings {
    /// The only part of a hosts network: each host's table of the other hosts.
    public static let peersPart = "table of peers"
    public static let peersAreCurrent = "current"

    /// Always nil, because Slipway doesn't assign the hosts' addresses.
    public var machineRange: IPv4CIDR? { nil }
    public var dnsName: String? { apiAddress }
    public var podMTU: Int? { tunnel.mtu }

    /// The tunnel is immutable: hosts with different ports couldn't reach each other, and running pods keep their MTU.
    public func immutableChange(since old: CloudSpec, network: NetworkRecord?) -> Reason? {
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
    /// A placeholder type for existing hosts, with the minimum size that Slipway accepts.
    public static let host = InstanceType(name: "host", cpus: 2, memoryMiB: 2048)
}

extension CloudTraits {
    static let hosts = CloudTraits(
        settingsField: "hosts", instanceTypes: [.host], defaultInstanceType: InstanceType.host.name, defaultZones: [HostSpec.defaultZone],
        zoneExample: "rack-1", machineRangePrefixes: 0...32, reservedAddresses: nil, sharesAPIAddress: false, hostKeysAreSeeds: false,
        sharesHost: false, alwaysHasEgress: true, usesExistingHosts: true, hasSpotInstances: false,
        machinesHaveRoles: false, isCheckedInPreview: false, buildsImageInPreflight: false, cloudController: nil,
        accessWarning: "the hosts' own firewalls decide who reaches them: these ranges have no effect",
        changesNetworkPart: { _, desired, _ in desired != nil })
}
