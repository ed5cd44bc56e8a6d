/// Settings of a cluster on existing hosts. The hosts themselves are listed in their pools.
public struct HostsCloudSpec: Codable, Sendable, Hashable {
    /// The default login for all hosts.
    public var login: HostLogin
    /// The range that selects a new host's cluster address from its addresses. If nil, the login address is used.
    public var network: IPv4CIDR?
    /// A name or address at which users reach the control plane. Slipway puts it into certificates and kubeconfigs, but doesn't create it.
    /// Defaults to the first control plane host.
    public var apiAddress: String?
    /// A free address on the control plane's LAN, which a control plane host with a ready API server holds.
    public var floatingAddress: IPv4Address?
    /// The VRRP router ID of the floating address. If nil, it is derived from the cluster's uid.
    public var vrrpRouterID: Int?
    /// Free addresses on the hosts' LAN for Services of type LoadBalancer.
    public var loadBalancerAddresses: IPv4Range?
    public var tunnel: TunnelSpec
    /// Whether the hosts close the cluster's ports to everyone else. Nil for a cluster that an older Slipway created, whose ports are open.
    public var firewall: Bool?

    public init(login: HostLogin = HostLogin(), network: IPv4CIDR? = nil, apiAddress: String? = nil, tunnel: TunnelSpec = TunnelSpec()) {
        self.login = login
        self.network = network
        self.apiAddress = apiAddress
        self.tunnel = tunnel
    }
}

/// The tunnel that carries packets between pods of different hosts: VXLAN, or WireGuard if it is encrypted.
public struct TunnelSpec: Codable, Sendable, Hashable {
    public enum Encryption: String, Codable, Sendable, CaseIterable {
        case off = "none"
        case wireguard
    }

    /// WireGuard's customary MTU.
    public static let encryptedMTU = 1420
    /// The upper bound leaves room for the tunnel's overhead in a jumbo frame.
    public static let mtuRange = 1200...8950

    /// The UDP port.
    public var port: Int
    /// The MTU of pods.
    public var mtu: Int
    public var encryption: Encryption?

    public init(port: Int = 8472, mtu: Int = 1450) {
        self.port = port
        self.mtu = mtu
    }

    public var isEncrypted: Bool { encryption == .wireguard }
    /// The bytes that the tunnel adds to each packet.
    public var overhead: Int { isEncrypted ? 60 : 50 }
    /// The size of the largest packet between hosts.
    public var packetSize: Int { mtu + overhead }
}

extension HostsCloudSpec: CloudSettings {
    /// The only part of a hosts network: each host's table of the other hosts.
    public static let peersPart = "table of peers"
    public static let peersAreCurrent = "current"

    /// Always nil, because Slipway doesn't assign the hosts' addresses.
    public var machineRange: IPv4CIDR? { nil }
    public var dnsName: String? { apiAddress ?? floatingAddress?.description }
    public var podMTU: Int? { tunnel.mtu }

    /// The tunnel is immutable: hosts with different ports or protocols couldn't reach each other, and running pods keep their MTU.
    public func immutableChange(since old: CloudSpec, network: NetworkRecord?) -> Reason? {
        guard let old = old.hosts?.tunnel else { return nil }
        if old.isEncrypted != tunnel.isEncrypted {
            return Reason(
                "spec.cloud.hosts.tunnel.encryption", old: (old.encryption ?? .off).rawValue, new: (tunnel.encryption ?? .off).rawValue)
        }
        if old.port != tunnel.port { return Reason("spec.cloud.hosts.tunnel.port", old: "\(old.port)", new: "\(tunnel.port)") }
        if old.mtu != tunnel.mtu { return Reason("spec.cloud.hosts.tunnel.mtu", old: "\(old.mtu)", new: "\(tunnel.mtu)") }
        return nil
    }

    public func networkSummary(_ spec: ClusterSpec) throws -> String? {
        guard spec.network.connectsPods else { return "a table of the hosts on each of them" }
        return "\(tunnel.isEncrypted ? "an encrypted" : "a") tunnel between the hosts, on UDP port \(tunnel.port)"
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
        machinesHaveRoles: false, isCheckedInPreview: false, cloudController: nil,
        accessWarning: "Slipway never limits who reaches SSH on hosts: these ranges have no effect",
        changesNetworkPart: { _, desired, _ in desired != nil }, title: "your own hosts", proxiesAPILocally: true)
}
