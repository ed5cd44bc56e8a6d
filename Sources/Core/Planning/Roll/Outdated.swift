import ClusterModel

/// A machine that differs from what its pool should be made of.
struct Outdated: Equatable {
    var name: String
    var reason: Reason

    /// - Parameter cluster: says what machines are made from.
    static func reason(_ entry: MachineEntry, _ spec: PoolSpec, _ cluster: ClusterSpec) -> Reason? {
        let type: String = spec.instanceTypes.contains(entry.instanceType) ? entry.instanceType : spec.instanceType
        return reason(entry, zones: spec.zones, instanceType: type, market: spec.market, cluster)
    }

    static func reason(_ entry: MachineEntry, _ spec: ControlPlaneSpec, _ cluster: ClusterSpec) -> Reason? {
        reason(entry, zones: spec.zones, instanceType: spec.instanceType, market: nil, cluster)
    }

    static func reason(_ entry: MachineEntry, bastionType: String, zones: [String], _ cluster: ClusterSpec) -> Reason? {
        reason(entry, zones: zones, instanceType: bastionType, market: nil, cluster)
    }

    private static func reason(
        _ entry: MachineEntry, zones: [String], instanceType: String, market: MachineMarket?, _ cluster: ClusterSpec
    ) -> Reason? {
        if entry.instanceType != instanceType { return Reason("instanceType", old: entry.instanceType, new: instanceType) }
        return lasting(entry, zones: zones, market: market, cluster)
    }

    /// What differs besides its size.
    private static func lasting(_ entry: MachineEntry, zones: [String], market: MachineMarket?, _ cluster: ClusterSpec) -> Reason? {
        if entry.market != market { return Reason("spot", old: String(entry.market == .spot), new: String(market == .spot)) }
        if !zones.contains(entry.zone) { return Reason("zones", old: entry.zone, new: zones.joined(separator: ", ")) }
        if let version = entry.version {
            return Reason("kubernetesVersion", old: "\(version)", new: cluster.kubernetesVersion.map { "\($0)" })
        }
        guard let make = entry.make, let wanted = cluster.cloud.settings.make else { return nil }
        return make.difference(from: wanted)
    }

    static func canChangeInPlace(_ entry: MachineEntry, _ spec: PoolSpec, _ cluster: ClusterSpec) -> Bool {
        canChangeInPlace(entry, zones: spec.zones, instanceType: spec.instanceType, market: spec.market, cluster)
    }

    static func canChangeInPlace(_ entry: MachineEntry, _ spec: ControlPlaneSpec, _ cluster: ClusterSpec) -> Bool {
        canChangeInPlace(entry, zones: spec.zones, instanceType: spec.instanceType, market: nil, cluster)
    }

    /// A machine can be given another size where it is, but no other zone or price, and nothing else that it is made from. Another release,
    /// or a fresh start, comes with a new machine wherever one can be had: that serves before the old one goes.
    private static func canChangeInPlace(
        _ entry: MachineEntry, zones: [String], instanceType: String, market: MachineMarket?, _ cluster: ClusterSpec
    ) -> Bool {
        var entry = entry
        if cluster.cloud.provider.traits.makesMachines {
            guard entry.instanceType != instanceType else { return false }
        } else {
            entry.version = nil
        }
        return lasting(entry, zones: zones, market: market, cluster) == nil
    }

    /// Those with the lowest go first when machines are too many. A roll continues with what it meant to make; anything else
    /// rather leaves running machines alone.
    static func surplusRank(isCreated: Bool, differs: Bool, scope: RosterScope) -> Int {
        if case .roll = scope { return differs ? (isCreated ? 1 : 0) : 2 }
        return isCreated ? (differs ? 1 : 2) : 0
    }
}

extension PlanningInput {
    /// Whether the machine was only requested, in a size that the spec no longer has. The cloud may have refused that size, so it isn't
    /// requested again.
    func isSuperseded(_ entry: MachineEntry, by instanceTypes: [String]?) -> Bool {
        entry.providerID == nil && seen.machines[entry.name] == nil && instanceTypes?.contains(entry.instanceType) == false
    }
}

extension RosterScope {
    func rolls(_ entry: MachineEntry, differs: Reason?) -> Bool {
        if case .roll(let selection) = self { selection.reason(entry, differs: differs) != nil } else { false }
    }

    /// Why a machine would be rolled, whatever else is done; nil when it would not.
    func reason(_ entry: MachineEntry, differs: Reason?) -> Reason? {
        if case .roll(let selection) = self, let chosen = selection.reason(entry, differs: differs) { return chosen }
        return differs
    }
}

extension RollSelection {
    /// Why a machine is rolled; nil when it is not.
    /// - Parameter differs: in what it differs from the spec.
    func reason(_ entry: MachineEntry, differs: Reason?) -> Reason? {
        switch self {
        case .differing: differs
        case .pool(let chosen): chosen == entry.pool ? differs : nil
        case .machine(let name): name == entry.name ? differs ?? Reason("asked for", new: "a new machine") : nil
        case .all: differs ?? Reason("asked for", new: "a new machine")
        case .upTo(let ordinals) where entry.ordinal > ordinals[entry.pool] ?? 0: differs
        case .upTo: differs ?? Reason("asked for", new: "a new machine")
        }
    }
}
