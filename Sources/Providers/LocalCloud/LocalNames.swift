import ClusterModel

/// Names of a cluster's namespaces, links and cgroups. They are global on the host, so all are derived from the cluster's uid.
struct LocalNames: Sendable, Equatable {
    /// The prefix of every name.
    static let prefix = "slw"

    let uid: String

    /// Throws `.refused` if the uid can't be part of a link name, which is limited to 15 characters.
    init(uid: String) throws {
        guard (1...12).contains(uid.utf8.count), uid.utf8.allSatisfy(Self.isLowerAlphanumeric) else {
            throw SlipwayError(
                .refused, doing: "naming the cluster's resources on this host",
                cause: "the uid '\(uid)' is not 1 to 12 lower-case letters and digits")
        }
        self.uid = uid
    }

    /// The network namespace that holds the cluster's bridge and router.
    var namespace: String { "\(Self.prefix)-\(uid)" }
    /// The cluster's only link on the host.
    var hostLink: String { "\(Self.prefix)\(uid)" }
    /// Returns true if a link on the host belongs to any cluster.
    static func isHostLink(_ name: String) -> Bool { name.hasPrefix(prefix) }
    /// The bridge, inside the namespace.
    var bridge: String { "br0" }
    /// The bridge's port to the host, inside the namespace.
    var uplink: String { "up0" }
    /// The cgroup of the program that provides the cluster's egress.
    var uplinkCgroup: String { "\(Self.prefix)-\(uid).uplink" }
    /// A machine's link, inside the machine's namespace.
    static let machineLink = "host0"

    /// Returns the name of a machine's network namespace and of its cgroup in every hierarchy.
    func machine(_ name: String) -> String { "\(machinePrefix)\(name)" }
    var machinePrefix: String { "\(Self.prefix)-\(uid)-" }

    /// Returns the name of the bridge port for the machine with this address, inside the cluster's namespace.
    func port(of address: IPv4Address, in cidr: IPv4CIDR) -> String { "m\(address.rawValue - cidr.base.rawValue)" }

    /// Derives a locally administered MAC address from an IP address, so that neighbor tables stay valid when another machine reuses it.
    static func hardwareAddress(_ address: IPv4Address) -> String {
        let octets = [0x02, 0x53] + stride(from: 24, through: 0, by: -8).map { address.rawValue >> UInt32($0) & 255 }
        return octets.map { octet in
            let text = String(octet, radix: 16)
            return text.count == 1 ? "0\(text)" : text
        }.joined(separator: ":")
    }

    /// Throws `.refused` for a name that is not a DNS label.
    static func check(machine name: String) throws {
        let edges = [name.utf8.first, name.utf8.last].compactMap { $0 }
        guard (1...63).contains(name.utf8.count), name.utf8.allSatisfy({ isLowerAlphanumeric($0) || $0 == UInt8(ascii: "-") }),
            edges.allSatisfy(isLowerAlphanumeric)
        else {
            throw SlipwayError(
                .refused, at: Address(.machine, name), doing: "naming a machine", cause: "'\(name)' is not a lower-case DNS label")
        }
    }

    private static func isLowerAlphanumeric(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
    }
}
