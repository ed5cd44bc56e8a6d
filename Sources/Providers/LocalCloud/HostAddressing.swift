import ClusterModel
import Foundation

/// The fields that Slipway needs from the JSON output of `ip` for links, addresses and routes.
enum IPReport {
    struct Link: Decodable {
        struct Inet: Decodable {
            var local: String?
            var prefixlen: Int?
        }

        var ifname: String?
        var operstate: String?
        var flags: [String]?
        var master: String?
        var addr_info: [Inet]?

        var isUp: Bool { flags?.contains("UP") ?? false }
        func has(_ address: IPv4Address, prefix: Int) -> Bool {
            addr_info?.contains { $0.local == address.description && $0.prefixlen == prefix } ?? false
        }
    }

    struct Route: Decodable {
        var dst: String?
        var dev: String?
        var gateway: String?
        var table: String?
    }

    /// Decodes a list. `ip` prints nothing at all for an empty one.
    static func decode<Element: Decodable>(_ type: Element.Type, from text: String) throws -> [Element] {
        if text.allSatisfy(\.isWhitespace) { return [] }
        return try JSONDecoder().decode([Element].self, from: Data(text.utf8))
    }
}

/// Finds the ranges in which this host has routes or addresses.
enum HostAddressing {
    /// The shared address space of RFC 6598.
    private static let sharedSpace = IPv4CIDR("100.64.0.0/10")
    /// The shortest prefix that counts as a network. Wider routes are parts of a default route, like a VPN's 0.0.0.0/1 and 128.0.0.0/1.
    private static let widestNetwork = 8

    /// Parses the output of `ip -j -4 addr` and `ip -j -4 route show table all`. Default routes, including split ones, and multicast don't
    /// count as used. `ignoring` names the link that holds the cluster's own ranges.
    static func usedRanges(links: String, routes: String, ignoring: String?) throws -> [UsedRange] {
        var used: [UsedRange] = []
        for link in try IPReport.decode(IPReport.Link.self, from: links) where link.ifname != nil && link.ifname != ignoring {
            for inet in link.addr_info ?? [] {
                guard let local = inet.local.flatMap({ IPv4Address($0) }), let prefix = inet.prefixlen,
                    let cidr = IPv4CIDR(containing: local, prefix: prefix)
                else { continue }
                used.append(UsedRange(cidr: cidr, by: "an address of \(link.ifname ?? "a link")", link: link.ifname))
                // Tailscale and similar VPNs claim the whole space and drop its traffic from other links, although no route shows that.
                if let name = link.ifname, !LocalNames.isHostLink(name), let shared = sharedSpace, shared.contains(local) {
                    used.append(UsedRange(cidr: shared, by: "the network of \(name)", link: name))
                }
            }
        }
        for route in try IPReport.decode(IPReport.Route.self, from: routes) where ignoring == nil || route.dev != ignoring {
            guard let dst = route.dst, dst != "default",
                let cidr = IPv4CIDR(dst) ?? IPv4Address(dst).flatMap({ IPv4CIDR(base: $0, prefix: 32) }),
                cidr.prefix >= widestNetwork, !used.contains(where: { $0.cidr.contains(cidr) })
            else { continue }
            used.append(UsedRange(cidr: cidr, by: "a route over \(route.dev ?? "no link")", link: route.dev))
        }
        return used
    }
}

extension IPv4CIDR {
    /// Creates the range with this prefix that contains the address. Returns nil if `prefix` is outside 0...32.
    init?(containing address: IPv4Address, prefix: Int) {
        guard (0...32).contains(prefix) else { return nil }
        let mask = prefix == 0 ? 0 : ~UInt32(0) << UInt32(32 - prefix)
        self.init(base: IPv4Address(rawValue: address.rawValue & mask), prefix: prefix)
    }
}
