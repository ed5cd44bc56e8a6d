import ClusterModel

/// Chooses the machines to remove from a pool that has too many.
struct PoolSurplus {
    /// Compared field by field. The machine with the lowest rank is removed first.
    private typealias Rank = (primary: Int, secondary: Int, inService: Int, fullestZoneFirst: Int, pods: Int, age: Int)

    let scope: ChangeScope

    /// Returns the machines to remove, in order.
    /// - Parameter replaced: The names of the members whose replacements are members too.
    func choose(from members: [PoolMember], keeping count: Int, replaced: [String], isAutoscaled: Bool) -> [PoolMember] {
        // If the surplus only comes from a rolling update, keep unreachable hosts that have no replacement, because they can't be released.
        let isSurplusFromRoll = members.count - count <= replaced.count
        func mustStay(_ member: PoolMember) -> Bool {
            isSurplusFromRoll && member.situation.isSilentWorker && !replaced.contains(member.entry.name)
        }
        let candidates = members.filter { !mustStay($0) }
        let exempt = members.count - candidates.count

        let fromPairs = isAutoscaled ? oneOfEachPair(in: members) : []
        let chosen = Set(fromPairs.map(\.entry.name))
        let remaining = candidates.filter { !chosen.contains($0.entry.name) }
        return fromPairs + lowestRanked(of: remaining, keeping: max(0, count - exempt))
    }

    /// Chooses one machine to remove from each pair of a machine and its replacement. An autoscaled pool counts a pair as one, so removing
    /// a third machine instead would shrink it permanently.
    private func oneOfEachPair(in members: [PoolMember]) -> [PoolMember] {
        var remaining: [String: PoolMember] = members.keyed(by: \.entry.definition.name)
        var victims: [PoolMember] = []
        for successor in members {
            guard let name = successor.entry.definition.replaces, let old = remaining[name] else { continue }
            for victim in lowestRanked(of: [old, successor], keeping: 1) {
                remaining[victim.entry.definition.name] = nil
                victims.append(victim)
            }
        }
        return victims
    }

    private func lowestRanked(of members: [PoolMember], keeping count: Int) -> [PoolMember] {
        guard members.count > count else { return [] }

        // The order within a zone is fixed, so only each zone's next candidate needs comparing. That is the last in its array.
        var byZone = Dictionary(grouping: members, by: \.entry.zone).mapValues { machines in
            machines.sorted { rank($0, zoneSize: 0) > rank($1, zoneSize: 0) }
        }

        var victims: [PoolMember] = []
        while members.count - victims.count > count {
            let candidates = byZone.compactMap { zone, machines -> (zone: String, rank: Rank)? in
                guard let next = machines.last else { return nil }
                return (zone, rank(next, zoneSize: machines.count))
            }
            guard let lowest = candidates.min(by: { $0.rank < $1.rank }), let victim = byZone[lowest.zone]?.popLast() else { break }
            victims.append(victim)
        }
        return victims
    }

    /// First come the machines that were never created and those that are outdated or selected (`Outdated.surplusRank`), since their
    /// replacements may be the surplus. Next are those out of service, then the one with the fewest pods in the fullest zone. Ties go to
    /// the newest, or the oldest in a forced update. A machine with a local volume comes last, or last within its rank in a rolling update,
    /// which replaces it anyway. A protected machine comes after all others.
    private func rank(_ member: PoolMember, zoneSize: Int) -> Rank {
        let differs = scope.reason(member.entry, differs: member.outdated) != nil
        let surplusRank = Outdated.surplusRank(isCreated: member.isCreated, differs: differs, scope: scope)
        let volumeRank = member.hasVolume ? 1 : 0
        let isInService = member.serves && !member.isFailing

        var rank: Rank = (
            primary: volumeRank,
            secondary: surplusRank,
            inService: isInService ? 1 : 0,
            fullestZoneFirst: -zoneSize,
            pods: member.pods,
            age: -member.entry.ordinal
        )
        if scope.isRoll {
            rank.primary = surplusRank
            rank.secondary = volumeRank
        }
        if case .roll(.upTo) = scope {
            rank.age = member.entry.ordinal
        }
        if member.isProtected {
            rank.primary = .max
        }
        return rank
    }
}
