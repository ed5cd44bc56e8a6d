/// A host that somebody already has, as a pool or the control plane lists it.
public struct HostSpec: Codable, Sendable, Hashable {
    /// Of hosts that name none.
    public static let defaultZone = "a"

    /// Where Slipway logs in. No two lines have the same.
    public var address: IPv4Address
    /// What differs from the cluster's `login`.
    public var login: HostLogin
    /// `SHA256:...` of its host key. Nil: the one that it was claimed with, or else those of `known_hosts`.
    public var hostKey: String?
    /// Nil: `defaultZone`.
    public var zone: String?
    /// Where the other hosts reach it. Nil: its address in the cluster's `network`, or else `address`.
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

    /// Whether a machine on `other` can stay as it is. A node can change neither its zone nor its address.
    public func isSamePlace(as other: HostSpec) -> Bool {
        address == other.address && zoneName == other.zoneName && clusterAddress == other.clusterAddress
    }
}

/// How a person logs in to hosts.
public struct HostLogin: Codable, Sendable, Hashable {
    public static let defaultUser = "root"
    public static let defaultPort = 22

    /// Anybody but root needs sudo.
    public var user: String?
    public var port: Int?
    /// The path of a private key on the operator's machine; may begin with `~/`. Nil: the keys of the agent, and OpenSSH's usual files.
    public var identity: String?
    /// The first is reached from here, each next one from the one before.
    public var via: [JumpHostSpec]?

    public init(user: String? = nil, port: Int? = nil, identity: String? = nil, via: [JumpHostSpec]? = nil) {
        self.user = user
        self.port = port
        self.identity = identity
        self.via = via
    }

    /// With the values of `defaults` where it says nothing.
    public func filled(from defaults: HostLogin) -> HostLogin {
        HostLogin(
            user: user ?? defaults.user, port: port ?? defaults.port, identity: identity ?? defaults.identity, via: via ?? defaults.via)
    }
}

/// A host that logins lead through. Nothing runs on it.
public struct JumpHostSpec: Codable, Sendable, Hashable {
    /// An IPv4 address, or a name that the operator's machine resolves.
    public var address: String
    /// Nil: as for the host behind it.
    public var user: String?
    /// Nil: `HostLogin.defaultPort`.
    public var port: Int?
    /// Nil: as for the host behind it.
    public var identity: String?
    /// `SHA256:...` of its host key. Nil: those of `known_hosts`.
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
    /// The hosts of a pool or of the control plane, each with its whole login. Nil where the cloud makes machines, and for a pool that the
    /// spec does not have.
    public func hosts(of pool: String) -> [HostSpec]? {
        let listed = pool == MachineRole.controlPlanePool ? controlPlane.hosts : pools.first { $0.name == pool }?.hosts
        return listed?.map(withWholeLogin)
    }

    /// All of them by address.
    public var listedHosts: [IPv4Address: HostSpec] {
        Dictionary(poolNames.flatMap { hosts(of: $0) ?? [] }.map { ($0.address, $0) }, uniquingKeysWith: { first, _ in first })
    }

    public func withWholeLogin(_ host: HostSpec) -> HostSpec {
        var host = host
        host.login = host.login.filled(from: cloud.hosts?.login ?? HostLogin())
        return host
    }
}
