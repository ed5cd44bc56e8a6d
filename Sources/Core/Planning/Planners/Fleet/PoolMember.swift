import ClusterModel

/// A machine of a pool, with the facts that decide what happens to it.
final class PoolMember {
    let entry: MachineEntry
    let situation: MachineSituation
    /// The field in which the machine differs from its pool's spec.
    let outdated: Reason?
    /// Whether the node accepts new pods. Removing one that doesn't costs no capacity.
    let serves: Bool
    /// Whether the node will accept pods if it is kept.
    let isHealthy: Bool
    /// The number of pods that a drain would move.
    let pods: Int
    /// Whether a persistent volume is on the machine's disk.
    let hasVolume: Bool
    let isProtected: Bool

    /// Returns the pool's machines, oldest first.
    static func all(in pool: String, spec: PoolSpec?, input: PlanningInput) -> [PoolMember] {
        var members: [PoolMember] = []
        for (name, entry) in input.state.machines where entry.pool == pool && !input.discarded.contains(name) {
            members.append(PoolMember(entry, spec: spec, input: input))
        }
        members.sort { $0.entry.definition.ordinal < $1.entry.definition.ordinal }
        return members
    }

    private init(_ entry: MachineEntry, spec: PoolSpec?, input: PlanningInput) {
        let situation = MachineSituation(entry.definition, input: input)
        self.entry = entry
        self.situation = situation

        let isSchedulable = situation.node?.unschedulable == false
        serves = situation.condition.runsPods && isSchedulable && !situation.condition.lacksKubelet
        isHealthy = situation.willTakePods
        pods = input.seen.pods[entry.name]?.count { DrainVerdict($0, options: DrainOptions()) != .leave } ?? 0
        hasVolume = input.seen.volumeMachines.contains(entry.name)
        isProtected = input.protected.contains(entry.name)

        if let spec {
            outdated = Outdated.reason(entry, spec, input.desired.spec, acceptingFallback: spec.fallsBack(from: input.fullZones))
        } else {
            outdated = nil
        }
    }

    /// Whether the machine exists, as opposed to only its intent.
    var isCreated: Bool { entry.providerID != nil || situation.record != nil }

    /// Whether the machine is broken, even if its node still accepts pods. An unreachable host doesn't count, because it can't be released.
    var isFailing: Bool { situation.isBroken && !situation.isSilentWorker }

    /// Whether the machine is failing and its node isn't ready. One that an interrupted rolling update took down isn't broken, and still
    /// waits for its turn.
    var isDownWithFault: Bool { isFailing && !situation.isReady && !situation.isMarkedByRoll }

    func canChangeInPlace(to spec: PoolSpec, input: PlanningInput) -> Bool {
        // A machine that is only intended may already be launching with its original instance type.
        guard spec.update.strategy == .inPlace, entry.providerID != nil else { return false }
        return Outdated.canChangeInPlace(entry, spec, input.desired.spec)
    }

    func retirement(_ reason: Reason) -> Retirement {
        Retirement(situation, entry, reason: reason)
    }
}
