/// Compares the desired and the observed parts of a network.
public enum NetworkDifference {
    /// Returns the differences that need a change, sorted by part name.
    public static func reasons(on cloud: CloudProvider, desired: [String: String], observed: [String: String]) -> [Reason] {
        Set(desired.keys).union(observed.keys).sorted().compactMap { name in
            guard desired[name] != observed[name], cloud.traits.changesNetworkPart(name, desired[name], observed[name]) else { return nil }
            return Reason(name, old: observed[name] ?? "missing", new: desired[name] ?? "removed")
        }
    }

    /// Returns the differences that only an update removes. Unlike those of `reasons`, they don't fail validation or block repairs.
    public static func outdated(on cloud: CloudProvider, observed: [String: String]) -> [Reason] {
        cloud.traits.outdatedNetworkParts.filter { observed[$0.key] != nil }.values.sorted { $0.field < $1.field }
    }

    /// Combines the reasons into a single one for a step.
    public static func summary(_ reasons: [Reason]) -> Reason? {
        guard let first = reasons.first else { return nil }
        guard reasons.count > 1 else { return first }
        let names = reasons.prefix(3).map(\.field) + (reasons.count > 3 ? ["\(reasons.count - 3) more"] : [])
        return Reason("network", old: "differs: \(names.joined(separator: ", "))", new: "as the spec says")
    }
}
