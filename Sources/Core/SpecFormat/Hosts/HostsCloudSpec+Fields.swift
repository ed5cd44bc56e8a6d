import ClusterModel
import Yams

/// The fields of `spec.cloud.hosts`.
extension HostsCloudSpec {
    static let fields: [SpecField<HostsCloudSpec>] = [
        SpecField("login", \.login, HostLogin.fields, example: "{user: ops}"),
        SpecField(
            "network", \.network, .range, "Hosts reach each other at their addresses in this range. Absent: at their listed addresses."),
        SpecField(
            "apiAddress", \.apiAddress, .text,
            "A DNS name or an address of your own that points to the control plane hosts. Absent: the first of them."),
        SpecField(
            "floatingAddress", \.floatingAddress, .address,
            "A free address on the control plane's LAN, which moves to a host whose API server is ready."),
        SpecField(
            "vrrpRouterID", \.vrrpRouterID, .integer(from: 1),
            "The VRRP router ID of floatingAddress, 1 to 255 and unique on the LAN. Absent: derived from the cluster's uid."),
        SpecField(
            "loadBalancerAddresses", \.loadBalancerAddresses, .addressRange,
            "Free addresses on the hosts' LAN for the add-on load-balancer, for example 192.168.1.240-192.168.1.250."),
        SpecField("tunnel", \.tunnel, TunnelSpec.fields, example: "{port: 8472, mtu: 1450}"),
        SpecField(
            "firewall", \.firewall, .flag, without: "true for a new cluster", isKept: true,
            "Whether only the cluster reaches etcd, kubelet and the health ports, and access.api limits the API. "
                + "Absent: true for a new cluster, and unchanged for an existing one."),
    ]
}

extension TunnelSpec {
    fileprivate static let fields: [SpecField<TunnelSpec>] = [
        SpecField("port", \.port, .integer(from: 1), "The UDP port of the tunnel between the hosts. Default: \(TunnelSpec().port)."),
        SpecField(
            "mtu", \.mtu, .integer(from: 1200),
            "The MTU of pods, in bytes. Default: \(TunnelSpec().mtu), or \(TunnelSpec.encryptedMTU) with encryption."),
        SpecField("encryption", \.encryption, .choice("encryption"), "How packets between hosts are encrypted. Default: none."),
    ]
}

extension HostLogin {
    fileprivate static let fields: [SpecField<HostLogin>] = [
        SpecField("user", \.user, .text, "The SSH user; any user but root needs sudo. Absent: as in your SSH configuration, or root."),
        SpecField("port", \.port, .integer(from: 1), "The SSH port. Absent: as in your SSH configuration."),
        SpecField("identity", \.identity, .text, "The path of a private key. Absent: the keys that ssh would offer."),
        SpecField<HostLogin>.jumpHosts(\.via),
    ]
}

extension HostSpec {
    static let fields: [SpecField<HostSpec>] = [
        addressField,
        SpecField("name", \.name, .text, "Its name or alias in your SSH configuration. Absent: its address."),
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

    /// A name is resolved when the spec is read, so that the stored spec means the same hosts to every operator.
    private static var addressField: SpecField<HostSpec> {
        let plain = SpecField<HostSpec>("address", \.address, .address, "")
        let schema = SchemaBuilder.scalar("The IPv4 address at which Slipway logs in, or a name that ssh knows.")
        return SpecField(
            outline: FieldOutline(key: plain.key, remedy: "address: 10.0.0.11", schema: schema),
            read: { reader, entry, host in
                guard let name = entry.node.scalar?.string, HostName.isSSHName(name), let resolve = reader.resolveHost else {
                    return plain.read(&reader, entry, &host)
                }
                do {
                    host.address = try resolve(name)
                    host.name = name
                    reader.record(valueAt: entry.path)
                } catch {
                    reader.report(
                        entry.path, (error as? SlipwayError)?.cause ?? "\(error)",
                        suggestion: "correct the name, or give the address too: {address: 10.0.0.11, name: \(name)}")
                }
            }, write: plain.write)
    }
}

extension JumpHostSpec {
    fileprivate static let fields: [SpecField<JumpHostSpec>] = [
        SpecField("address", \.address, .text, required: "address: jump.example.com", "An IPv4 address, or a name that ssh knows."),
        SpecField("user", \.user, .text, "The SSH user. Absent: as for the host behind it."),
        SpecField("port", \.port, .integer(from: 1), "The SSH port. Absent: as in your SSH configuration."),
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

extension SpecValueFormat where Value == IPv4Range {
    fileprivate static let addressRange = value(
        like: "^[0-9.]+[-/][0-9.]+$", parse: { IPv4Range($0) },
        explain: {
            SpecTextProblem(
                "\(TerminalText.quoted($0)) is not a range of IPv4 addresses", "for example 192.168.1.240-192.168.1.250 or 192.168.1.240/28"
            )
        })
}
