/// Works out the edits that take hosts out of a spec and leave it valid.
public struct HostRemoval: Sendable, Hashable {
    /// The control plane or a pool.
    private struct Group: Sendable, Hashable {
        var path: String
        var hosts: Set<IPv4Address>
        /// The fields that may not exceed the number of hosts, in the order of the spec.
        var sizes: [Size]
        var mayBeEmpty: Bool
        /// The pool's count, if its update strategy needs more hosts than that.
        var needsSpareAbove: Int?
    }

    private struct Size: Sendable, Hashable {
        var field: String
        var value: Int
    }

    private var groups: [Group] = []

    init() {}

    public init(_ spec: ClusterSpec) {
        let controlPlane = Group(
            path: "controlPlane", hosts: Set((spec.controlPlane.hosts ?? []).map(\.address)),
            sizes: [Size(field: "count", value: spec.controlPlane.count)], mayBeEmpty: false)
        groups = [controlPlane]
        for pool in spec.pools {
            let range = pool.maximum.map { [Size(field: "min", value: pool.minimum ?? 0), Size(field: "max", value: $0)] }
            groups.append(
                Group(
                    path: "pools.\(pool.name)", hosts: Set((pool.hosts ?? []).map(\.address)),
                    sizes: range ?? [Size(field: "count", value: pool.count)], mayBeEmpty: !pool.scales,
                    needsSpareAbove: pool.update.strategy == .replace ? pool.count : nil))
        }
    }

    /// Returns the edits that take all of these hosts out at once.
    public func advice(for hosts: [IPv4Address]) -> String {
        var edits = [hosts.count > 1 ? "remove their lines from the spec" : "remove its line from the spec"]
        for group in groups where hosts.contains(where: group.hosts.contains) {
            let left = group.hosts.count - hosts.count(where: group.hosts.contains)
            if left == 0, !group.mayBeEmpty {
                return hosts.count > 1 ? "list other hosts in their place" : "list another host in its place"
            }
            let fields = group.sizes.filter { $0.value > left }.map { "\(group.path).\($0.field)" }
            if !fields.isEmpty { edits.append("set \(fields.joined(separator: " and ")) to \(left)") }
            if let count = group.needsSpareAbove, left <= count { edits.append("set \(group.path).update.strategy to inPlace") }
        }
        return edits.joined(separator: " and ")
    }

    /// Returns the same edits, with the condition under which to make them.
    public func adviceIfGone(_ hosts: [IPv4Address]) -> String {
        let names = hosts.sorted().map(\.description).joined(separator: " and ")
        return "if \(names) \(hosts.count > 1 ? "are" : "is") gone for good, \(advice(for: hosts))"
    }
}
