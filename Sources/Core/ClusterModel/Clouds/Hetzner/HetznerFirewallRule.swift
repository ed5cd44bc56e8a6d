/// One of Slipway's rules in a cluster's firewall on Hetzner Cloud. The firewall filters only the servers' public interfaces.
public struct HetznerFirewallRule: Sendable, Equatable {
    /// The start of the description of Slipway's rules. Rules with other descriptions are the user's, and are kept.
    private static let mark = "slipway: "

    /// The rule's name as a part of the network.
    public var name: String
    var transport: String
    var port: String
    var sources: [String]

    /// Returns the rules that admit the ranges in `access`.
    public static func all(for access: AccessSpec) -> [HetznerFirewallRule] {
        let services: [(name: String, port: Int, ranges: [IPv4CIDR])] = [
            ("access to SSH", 22, access.ssh), ("access to the API", NodePorts.api, access.api),
        ]
        return services.filter { !$0.ranges.isEmpty }.map { service in
            HetznerFirewallRule(
                name: service.name, transport: "tcp", port: "\(service.port)", sources: Set(service.ranges.map(\.description)).sorted())
        }
    }

    public var summary: String { "\(transport) \(port) from \(sources.joined(separator: ", "))" }

    /// The rule in the format of Hetzner's API.
    public var json: JSONValue {
        [
            "description": .string(Self.mark + name), "direction": "in", "protocol": .string(transport), "port": .string(port),
            "source_ips": .array(sources.map(JSONValue.string)),
        ]
    }
}

extension HetznerFirewallRule {
    /// Reads a rule in the format of Hetzner's API. Returns nil if it isn't one of Slipway's.
    public init?(json: JSONValue) {
        guard let description = json["description"]?.text, description.hasPrefix(Self.mark) else { return nil }
        self.init(
            name: String(description.dropFirst(Self.mark.count)), transport: json["protocol"]?.text ?? "", port: json["port"]?.text ?? "",
            sources: (json["source_ips"]?.elements ?? []).compactMap(\.text).sorted())
    }
}
