import ClusterModel

/// An address range in use, with a description of what uses it.
struct UsedRange: Sendable, Equatable {
    var cidr: IPv4CIDR
    var by: String
    /// The host's link that has the range.
    var link: String?
}

/// Chooses the address range for a cluster's machines, or validates a given one.
enum RangeChoice {
    /// The pools that /24 ranges are chosen from, starting at the ninth. Shared address space (RFC 6598) comes first, because few hosts use
    /// it. A private range follows, for hosts whose VPN claims all of the shared space.
    static let pools: [UInt32] = [100 << 24 | 96 << 16, 10 << 24 | 213 << 16]
    static let indices = 8..<256

    static var candidates: [IPv4CIDR] {
        pools.flatMap { pool in indices.compactMap { IPv4CIDR(base: IPv4Address(rawValue: pool | UInt32($0) << 8), prefix: 24) } }
    }

    /// Returns the first candidate that overlaps nothing. Throws `.refused` if there is none.
    static func choose(used: [UsedRange]) throws -> IPv4CIDR {
        if let free = candidates.first(where: { candidate in !used.contains { $0.cidr.overlaps(candidate) } }) { return free }
        let blockers = Set(used.filter { range in candidates.contains { $0.overlaps(range.cidr) } }.map { "\($0.cidr) (\($0.by))" })
        throw SlipwayError(
            .refused, doing: "choosing a free range for the machines",
            cause:
                "100.96.8.0 to 100.96.255.255 and 10.213.8.0 to 10.213.255.255 are in use by \(blockers.sorted().prefix(5).joined(separator: ", "))",
            hint: "set spec.cloud.local.cidr to a range that is free on this host")
    }

    /// Throws `.refused`, listing the conflicts, if any part of the range is in use. `isAssigned` means that the cluster already has the range
    /// and can't change it.
    static func check(_ cidr: IPv4CIDR, used: [UsedRange], isAssigned: Bool = false) throws {
        let conflicts = used.filter { $0.cidr.overlaps(cidr) }
        guard !conflicts.isEmpty else { return }
        throw SlipwayError(
            .refused, doing: "taking the range \(cidr) for the machines",
            cause: "the range is in use: " + conflicts.map { "\($0.cidr) by \($0.by)" }.joined(separator: ", "),
            hint: isAssigned ? "\(remedy(conflicts))" : "choose another cidr, or none: then a free one is chosen")
    }

    private static func remedy(_ conflicts: [UsedRange]) -> String {
        let links = Set(conflicts.compactMap(\.link)).sorted()
        let others = links.filter { !LocalNames.isHostLink($0) }
        var steps = links.filter(LocalNames.isHostLink).map {
            "either this cluster or the one whose link is \($0) has to be re-created with another range"
        }
        if !others.isEmpty || links.isEmpty {
            steps.append("stop whatever uses \(others.isEmpty ? "it" : others.joined(separator: ", ")) (a VPN, a network of containers)")
        }
        return "a cluster's range cannot be changed: \(steps.joined(separator: ", and ")), then run the same command again"
    }
}
