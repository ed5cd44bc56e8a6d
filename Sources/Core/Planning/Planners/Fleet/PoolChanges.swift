import ClusterModel

/// The machines of a worker pool to keep, create and delete, in order.
struct PoolChanges {
    let pool: String
    /// Whether the pool is in the spec. If not, its machines can only be started, because their desired content is unknown.
    let isInSpec: Bool
    /// The pool's desired size.
    let count: Int
    /// The existing machines that stay for now.
    private(set) var kept: [DesiredMachine] = []
    /// The machines to create.
    private(set) var added: [DesiredMachine] = []
    /// The machines that the cloud no longer has.
    private(set) var lost: [Retirement] = []
    /// The existing machines to delete with no replacement pending, because they are surplus or their pool was removed.
    private(set) var leaving: [Retirement] = []
    /// The number of machines at the start of `leaving` whose replacements an earlier rolling update created.
    private(set) var succeeded = 0
    /// Surplus machines that stay until the pool is rolled.
    private(set) var waiting: [String] = []
    /// The replacements, in order.
    private(set) var swaps: [Swap] = []
    /// The machines in `kept` that are changed in place, in order.
    private(set) var changes: [InPlaceChange] = []
    /// The machines in `changes` that are already out of service and may never recover. Empty if the only serving machine has to wait for
    /// them.
    private(set) var broken: Set<String> = []
    /// The reason that some work has to wait for the next plan.
    private(set) var deferral: Deferral?
    /// The machines that are started instead of being changed in place. Stopped ones are resized first.
    private var started: [DesiredMachine] = []
    /// The machines in `kept` that still need replacing or changing, with the reason.
    private(set) var outdated: [Outdated] = []
    private(set) var budget: RollBudget?
    /// Whether the first replacement runs alone until the cluster validates.
    private(set) var needsCanary = false
    /// The number of other machines that must be ready before one is cordoned.
    private(set) var least = 0

    /// All machines that exist once the plan is applied, including old ones that stay for now.
    var machines: [DesiredMachine] { kept + added + swaps.map(\.new) }

    /// - Parameters:
    ///   - spec: The pool's spec, or nil if the pool was removed, in which case all its machines are deleted.
    ///   - heldVersion: The release of the machines in `added`, if they can't have the spec's yet.
    /// - Throws: `.unreachable` if a machine's status is unknown, `.refused` if the budget allows no progress, or `.invalidSpec` if the pod
    ///   range is exhausted.
    init(
        _ pool: String, spec: PoolSpec?, input: PlanningInput, scope: ChangeScope, heldVersion: KubernetesVersion?,
        ranges: inout PodRanges
    ) throws {
        self.pool = pool
        isInSpec = spec != nil
        count = spec?.count ?? 0
        var members: [Member] = []
        for (name, entry) in input.state.machines where entry.pool == pool && !input.discarded.contains(name) {
            members.append(Member(entry, spec: spec, input: input))
        }
        members.sort { $0.entry.design.ordinal < $1.entry.design.ordinal }
        let all = members

        try members.compactMap(\.situation.record).refuseUnknown()

        let lost = members.filter(\.situation.isLost)
        members.removeAll(where: \.situation.isLost)
        guard scope != .start else {
            kept = members.filter { $0.entry.providerID != nil }.map(\.situation.design)
            return
        }
        self.lost = lost.map {
            $0.retirement(Reason("machine", old: "lost: " + $0.entry.absence(inCloud: "its cloud no longer has it")))
        }

        removeUnneeded(from: &members, input: input)
        if scope.removes {
            let moving = removeUnlisted(from: &members, input: input, ranges: &ranges)
            removeSurplus(from: &members, formerCount: all.count, spec: spec, scope: scope, ranges: &ranges)
            members += moving
        } else {
            members.removeAll { input.isAbandoned($0.entry) }
        }
        removeSuperseded(from: &members, spec: spec, input: input, scope: scope, ranges: &ranges)
        least = max(0, count - members.count { !$0.isHealthy })
        if let spec {
            var names = MachineAllocator(
                pool, role: .worker, zones: spec.zones, instanceType: spec.instanceType,
                market: spec.fallsBack(from: input.fullZones) ? nil : spec.market, input: input, occupied: members.map(\.entry.zone))
            try addMissing(besides: members, among: all, spec: spec, input: input, scope: scope, names: &names, ranges: &ranges)
            for index in added.indices { added[index].version = heldVersion }
            outdated = Self.outdatedMachines(in: members, spec: spec, input: input)
            if case .roll(let selection) = scope, deferral == nil {
                try roll(&members, selection: selection, spec: spec, input: input, names: &names, ranges: &ranges)
            }
        }
        kept = members.map(\.situation.design) + changes.map(\.design) + started
    }

    /// Retires the machines that cluster-autoscaler has chosen.
    private mutating func removeUnneeded(from members: inout [Member], input: PlanningInput) {
        for member in members where input.unneeded.contains(member.entry.name) {
            leaving.append(member.retirement(Reason("cluster-autoscaler", old: "no longer needs it")))
        }
        members.removeAll { input.unneeded.contains($0.entry.name) }
    }

    /// Retires the machines above the pool's count.
    private mutating func removeSurplus(
        from members: inout [Member], formerCount: Int, spec: PoolSpec?, scope: ChangeScope, ranges: inout PodRanges
    ) {
        guard members.count > count || spec?.scales == true else { return }
        let names = Set(members.map(\.entry.name))
        let replaced: [String] = members.compactMap(\.entry.replaces).filter { names.contains($0) }
        // If the surplus only comes from a rolling update, keep unreachable hosts that have no replacement, because they can't be released.
        let isOfRoll = members.count - count <= replaced.count
        let candidates = members.filter { !isOfRoll || !$0.situation.isSilentWorker || replaced.contains($0.entry.name) }
        var victims: [Member] = spec?.scales == true ? Self.oneOfEachPair(in: members, scope: scope) : []
        let paired = Set(victims.map(\.entry.name))
        let unpaired = candidates.filter { !paired.contains($0.entry.name) }
        victims += Self.surplus(of: unpaired, count: max(0, count - (members.count - candidates.count)), scope: scope)
        succeeded = min(victims.count, replaced.count)
        if let spec { keepUntilRolled(&victims, of: members, spec: spec, scope: scope) }
        let going = Set(victims.map(\.entry.name))
        members.removeAll { going.contains($0.entry.name) }
        let reason =
            spec == nil
            ? Reason("spec.pools", old: pool, new: "removed")
            : Reason("spec.pools[\(pool)].count", old: "\(formerCount)", new: "\(count)")
        for victim in victims {
            leaving.append(victim.retirement(scope.reason(victim.entry, differs: victim.outdated) ?? reason))
            if !victim.isCreated { ranges.release(victim.entry.podCIDR, by: .lost) }
        }
    }

    /// Moves victims to `waiting` when the pool shrinks and changes instance type. The new type has to be in service first, which takes a
    /// rolling update.
    private mutating func keepUntilRolled(_ victims: inout [Member], of members: [Member], spec: PoolSpec, scope: ChangeScope) {
        func isOfAnotherSize(_ member: Member) -> Bool { !spec.instanceTypes.contains(member.entry.instanceType) }
        let going = Set(victims.map(\.entry.name))
        let staying = members.filter { !going.contains($0.entry.name) }
        guard staying.contains(where: { isOfAnotherSize($0) && !scope.rolls($0.entry, differs: $0.outdated) }) else { return }
        waiting = victims.dropFirst(succeeded).filter { $0.serves && isOfAnotherSize($0) }.map(\.entry.name)
        let stays = Set(waiting)
        victims.removeAll { stays.contains($0.entry.name) }
    }

    /// Sets aside the machines that were requested with a former instance type or zone, and never created.
    private mutating func removeSuperseded(
        from members: inout [Member], spec: PoolSpec?, input: PlanningInput, scope: ChangeScope, ranges: inout PodRanges
    ) {
        guard let spec else { return }
        func isSuperseded(_ member: Member) -> Bool { input.isSuperseded(member.entry, by: spec.instanceTypes, in: spec.zones) }
        for member in members where isSuperseded(member) && scope.removes {
            leaving.append(member.retirement(member.outdated ?? Reason("instanceType")))
            ranges.release(member.entry.podCIDR, by: .lost)
        }
        members.removeAll(where: isSuperseded)
    }

    /// - Parameter all: All of the pool's machines, including those that are lost or leaving.
    private mutating func addMissing(
        besides members: [Member], among all: [Member], spec: PoolSpec, input: PlanningInput, scope: ChangeScope,
        names: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        let lacking = max(0, count - members.count)
        // In an autoscaled pool, a new machine increases the size unless it replaces a lost one, from any zone, that has no replacement
        // yet.
        let followed: Set<String> = spec.scales ? Set(all.compactMap { $0.entry.design.replaces }) : []
        let vacant: [DesiredMachine] = lost.reversed().map(\.entry.design).filter { (design: DesiredMachine) -> Bool in
            !followed.contains(design.name) && !input.unreplaced.contains(design.name)
        }
        var replaceable: [String: [DesiredMachine]] = Dictionary(grouping: vacant) { spec.scales ? "" : $0.zone }
        if scope.removes, lacking > names.room {
            deferral = .hostInUse
            // A host has to leave before its replacement can join, so the pool is short in between.
            least = max(0, least - (lacking - names.room))
        }
        // A new machine can also replace an unlisted host. Otherwise each retry of that host's drain would claim another spare.
        let listed = PoolHosts(pool, of: input.desired.spec)
        let going: [DesiredMachine] = spec.scales ? leaving.map(\.entry.design) : []
        var unlisted: [String] = going.filter { listed?.lists($0) == false && !followed.contains($0.name) }.map(\.name)
        for index in 0..<min(names.room, scope == .repair ? min(lost.count, lacking) : lacking) {
            var design = try names.next(ranges: &ranges)
            design.replaces = replaceable[spec.scales ? "" : design.zone]?.popLast()?.name
            // The first new machines fill the existing vacancies.
            if design.replaces == nil, lacking - index <= unlisted.count { design.replaces = unlisted.popLast() }
            added.append(design)
        }
    }

    private static func outdatedMachines(in members: [Member], spec: PoolSpec, input: PlanningInput) -> [Outdated] {
        members.compactMap { member in
            guard let reason = member.outdated else { return nil }
            let isFallback = Outdated.reason(member.entry, spec, input.desired.spec, acceptingFallback: true) == nil
            return Outdated(name: member.entry.name, reason: reason, isFallback: isFallback)
        }
    }

    /// Removes from `members` the machines whose hosts are no longer listed, or are listed differently.
    /// - Returns: Those that stay for now. Hosts that rejoin this or another pool leave one per plan.
    private mutating func removeUnlisted(from members: inout [Member], input: PlanningInput, ranges: inout PodRanges) -> [Member] {
        guard members.contains(where: { $0.entry.host != nil }) else { return [] }
        let hosts = PoolHosts(pool, of: input.desired.spec)
        let listed = input.desired.spec.listedHosts
        var moving: [Member] = []
        var hasMover = false
        for member in members where hosts?.lists(member.entry.design) != true {
            let moves = member.isCreated && member.entry.host.map { listed[$0.address] != nil } == true
            if moves, hasMover {
                moving.append(member)
                continue
            }
            hasMover = hasMover || moves
            leaving.append(member.retirement(.unlisted(member.entry)))
            if !member.isCreated { ranges.release(member.entry.podCIDR, by: .lost) }
        }
        members.removeAll { hosts?.lists($0.entry.design) != true }
        if !moving.isEmpty { deferral = .hostInUse }
        return moving
    }

    /// Plans the rolling update, and removes the selected machines from `members`.
    private mutating func roll(
        _ members: inout [Member], selection: RollSelection, spec: PoolSpec, input: PlanningInput, names: inout MachineAllocator,
        ranges: inout PodRanges
    ) throws {
        let chosen = members.compactMap { member in selection.reason(member.entry, differs: member.outdated).map { (member, $0) } }
        for machine in leaving.prefix(succeeded) where machine.method != .unlist { ranges.release(machine.entry.podCIDR, by: .replaced) }
        guard !chosen.isEmpty else {
            // Machines that an earlier rolling update replaced are removed under the same budget.
            if succeeded > 0 { budget = try RollBudget(spec.update, count: count, unhealthy: 0, pool: pool, cluster: input.state.name) }
            return
        }
        let rolled = Set(chosen.map(\.0.entry.name))
        members.removeAll { rolled.contains($0.entry.name) }
        // Stopped machines don't count, because they are started before any other is removed.
        let unhealthy = members.count { !$0.isHealthy && $0.situation.condition.power != .stopped }
        let budget = try RollBudget(spec.update, count: count, unhealthy: unhealthy, pool: pool, cluster: input.state.name)
        self.budget = budget
        least = max(0, count - max(budget.allowed, unhealthy))
        // Don't wait for an unreachable host as long as another one is in service.
        let silent = (members + chosen.map(\.0)).count { $0.situation.isSilentWorker && !$0.isHealthy }
        if spec.update.strategy == .inPlace, (members + chosen.map(\.0)).count(where: \.serves) > 1 {
            // A machine that an interrupted rolling update took down isn't broken, and still waits for its turn.
            broken = Set(chosen.map(\.0).filter { $0.isFailing && !$0.situation.isReady && !$0.situation.isMarkedByRoll }.map(\.entry.name))
        }
        least = max(min(1, least), least - silent - broken.count)
        // Machines that are out of service cost no capacity, so they go first, starting with down nodes, which block DaemonSets.
        let idle = Dictionary(grouping: chosen.filter { !$0.0.serves }) { $0.0.situation.condition.isRemovedFirst }
        var ordered = idle[true, default: []] + idle[false, default: []]
        ordered += Self.zoneByZone(chosen.filter { $0.0.serves })
        for (index, (member, reason)) in ordered.enumerated() {
            // A machine that is only intended may already be launching with its original instance type.
            if spec.update.strategy == .inPlace, member.entry.providerID != nil,
                Outdated.canChangeInPlace(member.entry, spec, input.desired.spec)
            {
                let change = InPlaceChange(member.retirement(reason), instanceType: spec.instanceType, input: input)
                switch change.turn {
                case .now: changes.append(change)
                case .afterStart:
                    started.append(change.started)
                    if change.started != change.design { deferral = .machineNotRunning }
                case .never: members.append(member)
                }
                continue
            }
            // The host that one swap frees is the next plan's spare. An unreachable host can't be released.
            let isSilent = member.situation.isSilentWorker
            guard names.room > 0, !isSilent else {
                members.append(member)
                if !isSilent { deferral = .hostInUse }
                continue
            }
            let zone = names.zone(replacing: member.entry, input: input)
            let style = budget.style(index)
            if style == .unavailable { ranges.releaseToNext(member.entry.podCIDR) }
            var design = try names.next(zone: zone, after: .replaced, ranges: &ranges)
            if style == .surge { ranges.release(member.entry.podCIDR, by: .replaced) }
            design.replaces = member.entry.name
            swaps.append(Swap(old: member.retirement(reason), new: design, style: style))
            if input.reusesReleasedHosts, let host = member.entry.host { names.release(host) }
        }
        // A selected machine that is waiting for a spare doesn't prove that new machines work.
        needsCanary = !members.contains { $0.isHealthy && $0.outdated == nil && !rolled.contains($0.entry.name) }
        let done = Set(swaps.map(\.old.entry.name) + changes.map(\.machine.entry.name) + started.map(\.name))
        outdated.removeAll { done.contains($0.name) }
    }

    /// Interleaves the machines by zone, so that no zone loses all its old machines at once.
    private static func zoneByZone(_ chosen: [(Member, Reason)]) -> [(Member, Reason)] {
        let zones = Dictionary(grouping: chosen, by: \.0.entry.zone)
        let order = zones.keys.sorted()
        let longest = zones.values.map(\.count).max() ?? 0
        return (0..<longest).flatMap { turn in
            order.compactMap { zone in
                zones[zone].flatMap { $0.indices.contains(turn) ? $0[turn] : nil }
            }
        }
    }

    /// Chooses one machine to remove from each pair of a machine and its replacement. An autoscaled pool counts a pair as one, so removing
    /// a third machine instead would shrink it permanently.
    private static func oneOfEachPair(in members: [Member], scope: ChangeScope) -> [Member] {
        var left: [String: Member] = members.keyed(by: \.entry.design.name)
        var victims: [Member] = []
        for successor in members {
            guard let name = successor.entry.design.replaces, let old = left[name] else { continue }
            for victim in surplus(of: [old, successor], count: 1, scope: scope) {
                left[victim.entry.design.name] = nil
                victims.append(victim)
            }
        }
        return victims
    }

    /// Chooses the surplus machines. First come those never created and those that are outdated or selected (`Outdated.surplusRank`), since
    /// their replacements may be the surplus. Next are those out of service, then the one with the fewest pods in the fullest zone. Ties go
    /// to the newest, or the oldest when all are rolled. A machine with a local volume comes last, or last within its rank in a rolling
    /// update, which replaces it anyway. A protected machine comes after all others.
    private static func surplus(of members: [Member], count: Int, scope: ChangeScope) -> [Member] {
        guard members.count > count else { return [] }
        let isOfAll = if case .roll(.upTo) = scope { true } else { false }
        let isRoll = if case .roll = scope { true } else { false }
        func rank(_ member: Member, inZoneOf size: Int) -> (Int, Int, Int, Int, Int, Int) {
            let order = Outdated.surplusRank(
                isCreated: member.isCreated, differs: scope.reason(member.entry, differs: member.outdated) != nil, scope: scope)
            let volume = member.hasVolume ? 1 : 0
            let first = member.isProtected ? Int.max : isRoll ? order : volume
            return (
                first, isRoll ? volume : order, member.serves && !member.isFailing ? 1 : 0,
                -size, member.pods, isOfAll ? member.entry.ordinal : -member.entry.ordinal
            )
        }
        // The order within a zone is fixed, so only each zone's next candidate needs comparing.
        var zones = Dictionary(grouping: members, by: \.entry.zone).mapValues { zone in
            zone.sorted { rank($0, inZoneOf: 0) > rank($1, inZoneOf: 0) }
        }
        var victims: [Member] = []
        while members.count - victims.count > count {
            let next = zones.compactMap { zone, left in left.last.map { (zone: zone, rank: rank($0, inZoneOf: left.count)) } }
            guard let zone = next.min(by: { $0.rank < $1.rank })?.zone, let victim = zones[zone]?.popLast() else { break }
            victims.append(victim)
        }
        return victims
    }
}

/// A machine of a pool, with the facts that decide what happens to it.
private final class Member {
    let entry: MachineEntry
    let situation: MachineSituation
    /// The field in which the machine differs from its pool's spec.
    let outdated: Reason?
    /// Whether the machine exists, as opposed to only its intent.
    var isCreated: Bool { entry.providerID != nil || situation.record != nil }
    /// Whether the node accepts new pods. Removing one that doesn't costs no capacity.
    let serves: Bool
    /// Whether the node will accept pods if it is kept.
    let isHealthy: Bool
    /// Whether the machine is broken, even if its node still accepts pods. An unreachable host doesn't count, because it can't be released.
    var isFailing: Bool { situation.isBroken && !situation.isSilentWorker }
    /// The number of pods that a drain would move.
    let pods: Int
    /// Whether a persistent volume is on the machine's disk.
    let hasVolume: Bool
    let isProtected: Bool

    init(_ entry: MachineEntry, spec: PoolSpec?, input: PlanningInput) {
        self.entry = entry
        let situation = MachineSituation(entry.design, input: input)
        self.situation = situation
        serves = situation.condition.runsPods && situation.node?.unschedulable == false && !situation.condition.lacksKubelet
        isHealthy = situation.willTakePods
        pods = input.seen.pods[entry.name]?.count { DrainVerdict($0, options: DrainOptions()) != .leave } ?? 0
        hasVolume = input.seen.volumeMachines.contains(entry.name)
        isProtected = input.protected.contains(entry.name)
        outdated = spec.flatMap { Outdated.reason(entry, $0, input.desired.spec, acceptingFallback: $0.fallsBack(from: input.fullZones)) }
    }

    func retirement(_ reason: Reason) -> Retirement { Retirement(situation, entry, reason: reason) }
}
