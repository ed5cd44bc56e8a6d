import ClusterModel

/// The fields of `spec.cloud.hosts`.
extension HostsCloudSpec {
    static let fields: [SpecField<HostsCloudSpec>] = [
        SpecField("login", \.login, HostLogin.fields, example: "{user: ops}"),
        SpecField(
            "network", \.network, .range, "Hosts reach each other at their addresses in this range. Absent: at their listed addresses."),
        SpecField(
            "apiAddress", \.apiAddress, .text,
            "A DNS name or an address of your own that points to the control plane hosts. Absent: the first of them."),
        SpecField("tunnel", \.tunnel, TunnelSpec.fields, example: "{port: 8472, mtu: 1450}"),
    ]
}

extension TunnelSpec {
    fileprivate static let fields: [SpecField<TunnelSpec>] = [
        SpecField("port", \.port, .integer(from: 1), "The UDP port of the tunnel between the hosts. Default: \(TunnelSpec().port)."),
        SpecField("mtu", \.mtu, .integer(from: 1200), "The MTU of pods, in bytes. Default: \(TunnelSpec().mtu)."),
    ]
}

extension HostLogin {
    fileprivate static let fields: [SpecField<HostLogin>] = [
        SpecField("user", \.user, .text, "The SSH user; any user but root needs sudo. Default: \(HostLogin.defaultUser)."),
        SpecField("port", \.port, .integer(from: 1), "The SSH port. Default: \(HostLogin.defaultPort)."),
        SpecField("identity", \.identity, .text, "The path of a private key. Absent: the agent's keys, and OpenSSH's usual files."),
        SpecField<HostLogin>.jumpHosts(\.via),
    ]
}

extension HostSpec {
    static let fields: [SpecField<HostSpec>] = [
        SpecField("address", \.address, .address, required: "address: 10.0.0.11", "The IPv4 address at which Slipway logs in."),
        SpecField("user", \.login.user, .text, "The SSH user. Absent: as in cloud.hosts.login."),
        SpecField("port", \.login.port, .integer(from: 1), "The SSH port. Absent: as in cloud.hosts.login."),
        SpecField("identity", \.login.identity, .text, "The path of a private key. Absent: as in cloud.hosts.login."),
        SpecField<HostSpec>.jumpHosts(\.login.via),
        SpecField("hostKey", \.hostKey, .fingerprint, "SHA256:... of its host key. Absent: as in known_hosts."),
        SpecField("zone", \.zone, .name, "The failure domain, for example a rack. Default: \(HostSpec.defaultZone)."),
        SpecField(
            "clusterAddress", \.clusterAddress, .address,
            "Where the other hosts reach it. Absent: its address in cloud.hosts.network, or else its address."),
    ]
}

extension JumpHostSpec {
    fileprivate static let fields: [SpecField<JumpHostSpec>] = [
        SpecField("address", \.address, .text, required: "address: jump.example.com", "An IPv4 address or a DNS name."),
        SpecField("user", \.user, .text, "The SSH user. Absent: as for the host behind it."),
        SpecField("port", \.port, .integer(from: 1), "The SSH port. Default: \(HostLogin.defaultPort)."),
        SpecField("identity", \.identity, .text, "The path of a private key. Absent: as for the host behind it."),
        SpecField("hostKey", \.hostKey, .fingerprint, "SHA256:... of its host key. Absent: as in known_hosts."),
    ]

    /// A summary that includes every field, so that any change shows up in a diff.
    fileprivate var summary: String {
        let who = user.map { "\($0)@" } ?? ""
        let place = port.map { "\(address):\($0)" } ?? address
        let parts: [String?] = [who + place, identity, hostKey]
        return parts.compactMap { $0 }.joined(separator: " ")
    }
}

extension SpecField {
    /// Creates the `hosts` field of the control plane or a pool.
    static func hosts(_ path: any WritableKeyPath<Root, [HostSpec]?> & Sendable) -> SpecField<Root> {
        addresses("hosts", path, blank: HostSpec(address: IPv4Address(rawValue: 0)), HostSpec.fields, example: "10.0.0.11") { hosts in
            SpecValue.hosts(
                hosts.map { host in (address: "\(host.address)", fields: HostSpec.fields.compactMap { $0.write(host, .hosts) }) })
        }
    }

    fileprivate static func jumpHosts(_ path: any WritableKeyPath<Root, [JumpHostSpec]?> & Sendable) -> SpecField<Root> {
        addresses("via", path, blank: JumpHostSpec(address: ""), JumpHostSpec.fields, example: "jump.example.com") { jumps in
            SpecValue.route(
                jumps.map { jump in (summary: jump.summary, fields: JumpHostSpec.fields.compactMap { $0.write(jump, .hosts) }) })
        }
    }
}

extension SpecValueFormat where Value == IPv4Address {
    fileprivate static let address = value(like: SchemaBuilder.addressPattern, parse: { IPv4Address($0) }, explain: SpecTextProblem.address)
}

extension SpecValueFormat where Value == String {
    fileprivate static let fingerprint = SpecValueFormat<String>.text(like: "^SHA256:[A-Za-z0-9+/]{43}$")
}
