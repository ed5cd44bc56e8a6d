public import ClusterModel

/// A machine that differs from its pool's spec.
struct Outdated {
    var name: String
    var reason: Reason
    /// Whether it differs only by being the on-demand fallback of a spot pool. The spec allows that, so nothing waits for its replacement.
    var isFallback = false

    /// - Parameters:
    ///   - cluster: The spec with the cluster-wide machine settings.
    ///   - acceptingFallback: Whether an on-demand machine is up to date in a spot pool that may fall back.
    static func reason(_ entry: MachineEntry, _ spec: PoolSpec, _ cluster: ClusterSpec, acceptingFallback: Bool = false) -> Reason? {
        let acceptsAnyMarket = acceptingFallback && spec.fallsBackToOnDemand
        let market: MachineMarket? = acceptsAnyMarket ? entry.market : spec.market
        let type: String = spec.instanceTypes.contains(entry.instanceType) ? entry.instanceType : spec.instanceType
        return reason(entry, zones: spec.zones, instanceType: type, market: market, cluster)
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
        if entry.instanceType != instanceType {
            return Reason("instanceType", old: entry.instanceType, new: instanceType)
        }
        return differenceBesidesType(entry, zones: zones, market: market, cluster)
    }

    /// Returns the difference that no resize can remove, if there is one.
    static func differenceBesidesType(_ entry: MachineEntry, _ spec: ControlPlaneSpec, _ cluster: ClusterSpec) -> Reason? {
        differenceBesidesType(entry, zones: spec.zones, market: nil, cluster)
    }

    /// Returns the first difference other than the instance type.
    private static func differenceBesidesType(_ entry: MachineEntry, zones: [String], market: MachineMarket?, _ cluster: ClusterSpec)
        -> Reason?
    {
        if entry.market != market {
            return Reason("spot", old: String(entry.market == .spot), new: String(market == .spot))
        }
        if !zones.contains(entry.zone) {
            return Reason("zones", old: entry.zone, new: zones.joined(separator: ", "))
        }
        if let version = entry.version {
            return Reason("kubernetesVersion", old: "\(version)", new: cluster.kubernetesVersion.map { "\($0)" })
        }
        guard let make = entry.make, let wanted = cluster.template(of: entry.pool) else { return nil }
        return make.difference(from: wanted)
    }

    static func canChangeInPlace(_ entry: MachineEntry, _ spec: PoolSpec, _ cluster: ClusterSpec) -> Bool {
        canChangeInPlace(entry, zones: spec.zones, instanceType: spec.instanceType, market: spec.market, cluster)
    }

    static func canChangeInPlace(_ entry: MachineEntry, _ spec: ControlPlaneSpec, _ cluster: ClusterSpec) -> Bool {
        canChangeInPlace(entry, zones: spec.zones, instanceType: spec.instanceType, market: nil, cluster)
    }

    /// Returns whether the machine can be updated in place. It can be resized, but can't change its zone, market or other launch settings.
    /// Upgrades and forced rolls use a new machine if the cloud can create one, because that is in service before the old one is deleted.
    private static func canChangeInPlace(
        _ entry: MachineEntry, zones: [String], instanceType: String, market: MachineMarket?, _ cluster: ClusterSpec
    ) -> Bool {
        var entry = entry
        if cluster.cloud.provider.traits.createsMachines {
            guard entry.instanceType != instanceType else { return false }
        } else {
            entry.version = nil
        }
        return differenceBesidesType(entry, zones: zones, market: market, cluster) == nil
    }

    /// Ranks surplus machines, with the lowest removed first. A rolling update keeps the replacements it intended, while other commands
    /// prefer to keep running machines.
    static func surplusRank(isCreated: Bool, differs: Bool, scope: ChangeScope) -> Int {
        if scope.isRoll {
            guard differs else { return 2 }
            return isCreated ? 1 : 0
        }
        guard isCreated else { return 0 }
        return differs ? 1 : 2
    }
}

extension PoolSpec {
    /// Returns whether new machines are on-demand, because this command found no spot capacity in any of the pool's zones.
    public func fallsBack(from fullZones: [String: Set<String>]) -> Bool { fallsBackToOnDemand && isExhausted(by: fullZones) }

    /// Returns whether this command found no capacity in any of the pool's zones.
    public func isExhausted(by fullZones: [String: Set<String>]) -> Bool { fullZones[name]?.isSuperset(of: zones) == true }
}

extension PlanningInput {
    /// Returns whether the machine was requested but never created, with an instance type or a zone that is no longer in the spec. The
    /// cloud may have refused that, so it isn't requested again.
    func isSuperseded(_ entry: MachineEntry, by instanceTypes: [String], in zones: [String]) -> Bool {
        guard entry.providerID == nil, seen.machines[entry.name] == nil else { return false }

        let hasFormerType = !instanceTypes.contains(entry.instanceType)
        // A host's zone comes from its own line, which `isAbandoned` compares.
        let hasFormerZone = entry.host == nil && !zones.contains(entry.zone)
        return hasFormerType || hasFormerZone
    }
}

extension ChangeScope {
    func rolls(_ entry: MachineEntry, differs: Reason?) -> Bool {
        guard case .roll(let selection) = self else { return false }
        return selection.reason(entry, differs: differs) != nil
    }

    /// Returns why a machine is selected for rolling or differs from the spec, or nil if neither applies.
    func reason(_ entry: MachineEntry, differs: Reason?) -> Reason? {
        guard case .roll(let selection) = self else { return differs }
        return selection.reason(entry, differs: differs) ?? differs
    }
}

extension RollSelection {
    /// Returns why a machine is rolled, or nil if it isn't.
    /// - Parameter differs: The machine's difference from the spec, if any.
    func reason(_ entry: MachineEntry, differs: Reason?) -> Reason? {
        guard includes(entry) else { return nil }
        return switch self {
        case .differing, .pool, .role: differs
        // The forced update doesn't apply to machines that were created after it started.
        case .upTo(let lastOrdinals, _) where entry.ordinal > lastOrdinals[entry.pool, default: 0]: differs
        case .machine, .all, .every, .upTo: differs ?? Reason("asked for", new: "a new machine")
        }
    }
}
