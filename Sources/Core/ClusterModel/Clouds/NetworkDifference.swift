/// What differs between the parts that a network should have and those that it has.
public enum NetworkDifference {
    /// By name.
    public static func reasons(on cloud: CloudProvider, desired: [String: String], observed: [String: String]) -> [Reason] {
        Set(desired.keys).union(observed.keys).sorted().compactMap { name in
            guard desired[name] != observed[name], cloud.traits.changesNetworkPart(name, desired[name], observed[name]) else { return nil }
            return Reason(name, old: observed[name] ?? "missing", new: desired[name] ?? "removed")
        }
    }

    /// All of them in one, for a step.
    public static func summary(_ reasons: [Reason]) -> Reason? {
        guard let first = reasons.first else { return nil }
        guard reasons.count > 1 else { return first }
        let names = reasons.prefix(3).map(\.field) + (reasons.count > 3 ? ["\(reasons.count - 3) more"] : [])
        return Reason("network", old: "differs: \(names.joined(separator: ", "))", new: "as the spec says")
    }
}
