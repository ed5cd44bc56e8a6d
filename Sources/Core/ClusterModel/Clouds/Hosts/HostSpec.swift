/// An existing host, as listed by a pool or the control plane.
public struct HostSpec: Codable, Sendable, Hashable {
    public static let defaultZone = "a"

    /// The address that Slipway logs in to. It is unique within a spec.
    public var address: IPv4Address
    /// The name or alias that `ssh` knows the host by. It selects the host's settings in the operator's SSH configuration.
    public var name: String?
    /// Overrides of the cluster's `login`.
    public var login: HostLogin
    /// The `SHA256:...` fingerprint of the host key. Defaults to the key at the time of the claim, and then to `known_hosts`.
    public var hostKey: String?
    /// Defaults to `defaultZone`.
    public var zone: String?
    /// The address at which other hosts reach this one. Defaults to its address in the cluster's `network`, and then to `address`.
    public var clusterAddress: IPv4Address?

    public init(
        address: IPv4Address, login: HostLogin = HostLogin(), hostKey: String? = nil, zone: String? = nil,
        clusterAddress: IPv4Address? = nil
    ) {
        self.address = address
        self.login = login
        self.hostKey = hostKey
        self.zone = zone
        self.clusterAddress = clusterAddress
    }

    public var zoneName: String { zone ?? Self.defaultZone }

    /// The host's name, or its address if it has no name that a node label can hold.
    public var labelValue: String {
        name.flatMap { $0.wholeMatch(of: /[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?/) == nil ? nil : $0 } ?? "\(address)"
    }

    /// Whether a machine on `other` can stay as it is. A node can't change its zone or its address.
    public func isSamePlace(as other: HostSpec) -> Bool {
        address == other.address && zoneName == other.zoneName && clusterAddress == other.clusterAddress
    }
}

/// The SSH login settings for hosts.
public struct HostLogin: Codable, Sendable, Hashable {
    public static let defaultUser = "root"
    public static let defaultPort = 22

    /// The user name. Any user but root needs sudo.
    public var user: String?
    public var port: Int?
    /// The path of a private key on the operator's machine, which may start with `~/`. Defaults to the agent and OpenSSH's usual files.
    public var identity: String?
    /// The jump hosts, in the order in which the connection passes through them.
    public var via: [JumpHostSpec]?

    public init(user: String? = nil, port: Int? = nil, identity: String? = nil, via: [JumpHostSpec]? = nil) {
        self.user = user
        self.port = port
        self.identity = identity
        self.via = via
    }

    /// Returns a copy with unset fields taken from `defaults`.
    public func filled(from defaults: HostLogin) -> HostLogin {
        HostLogin(
            user: user ?? defaults.user, port: port ?? defaults.port, identity: identity ?? defaults.identity, via: via ?? defaults.via)
    }
}

/// An SSH jump host. Slipway runs nothing on it.
public struct JumpHostSpec: Codable, Sendable, Hashable {
    /// An IPv4 address, or a name that the operator's machine resolves.
    public var address: String
    /// Defaults to the user of the target host.
    public var user: String?
    /// Defaults to `HostLogin.defaultPort`.
    public var port: Int?
    /// Defaults to the identity of the target host.
    public var identity: String?
    /// The `SHA256:...` fingerprint of the host key. Defaults to the keys in `known_hosts`.
    public var hostKey: String?

    public init(address: String, user: String? = nil, port: Int? = nil, identity: String? = nil, hostKey: String? = nil) {
        self.address = address
        self.user = user
        self.port = port
        self.identity = identity
        self.hostKey = hostKey
    }
}

extension ClusterSpec {
    /// Returns the hosts of a pool or the control plane, with login defaults filled in. Returns nil for an unknown pool, and on clouds that
    /// create machines.
    public func hosts(of pool: String) -> [HostSpec]? {
        let listed = pool == MachineRole.controlPlanePool ? controlPlane.hosts : pools.first { $0.name == pool }?.hosts
        return listed?.map(withLoginDefaults)
    }

    /// All hosts in the spec, by address.
    public var listedHosts: [IPv4Address: HostSpec] {
        poolNames.flatMap { hosts(of: $0) ?? [] }.keyed(by: \.address)
    }

    public func withLoginDefaults(_ host: HostSpec) -> HostSpec {
        var host = host
        host.login = host.login.filled(from: cloud.hosts?.login ?? HostLogin())
        return host
    }
}
