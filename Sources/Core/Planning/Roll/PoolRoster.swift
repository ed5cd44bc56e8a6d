import ClusterModel

/// Which machines a worker pool keeps, gets and loses, and in which order.
struct PoolRoster: Equatable {
    let pool: String
    /// Whether the spec has the pool. Machines of one that it no longer has are at most started: nothing says what should be on them.
    let isInSpec: Bool
    /// How many machines the pool should have.
    let count: Int
    /// Machines that are there and stay for now.
    private(set) var kept: [MachineDesign] = []
    /// Machines that the pool lacks.
    private(set) var added: [MachineDesign] = []
    /// Machines that their cloud no longer has.
    private(set) var lost: [Retirement] = []
    /// Machines that are there and go without a replacement that is still to come: too many, or of a pool that is no more.
    private(set) var leaving: [Retirement] = []
    /// How many of `leaving`, the first ones, have successors that an earlier roll has made.
    private(set) var succeeded = 0
    /// Machines that are too many and stay until the pool is rolled.
    private(set) var waiting: [String] = []
    /// In the order in which they are rolled.
    private(set) var swaps: [Swap] = []
    /// The old machines of `swaps`.
    private(set) var replaced: Set<String> = []
    /// Machines of `kept` that are changed in place, in this order.
    private(set) var changes: [InPlaceChange] = []
    /// Machines of `changes` that are out of service already and may never recover. Empty if the only serving machine has to wait for them.
    private(set) var broken: Set<String> = []
    /// Why some of the work has to wait for the next plan.
    private(set) var deferral: Deferral?
    /// Machines that were to be changed in place and are started instead. Stopped ones are another size by then.
    private var started: [MachineDesign] = []
    /// Machines of `kept` that would have to be replaced or changed, and why.
    private(set) var outdated: [Outdated] = []
    private(set) var budget: RollBudget?
    /// The first swap goes alone until the cluster validates.
    private(set) var needsCanary = false
    /// How many other machines must be ready in the moment before one is cordoned.
    private(set) var least = 0

    /// Everything that is to be there in the end, and old machines that stay for now.
    var machines: [MachineDesign] { kept + added + swaps.map(\.new) }

    static func == (left: Self, right: Self) -> Bool {
        left.machines == right.machines && left.lost == right.lost && left.leaving == right.leaving && left.swaps == right.swaps
            && left.changes == right.changes
    }

    /// - Parameter spec: nil for a pool that is no longer in the spec: all its machines leave.
    /// - Throws: `.unreachable` for machines in an unknown state that would have to go, `.refused` for a budget that allows no
    ///   progress, `.invalidSpec` when the pod range is used up.
    init(_ pool: String, spec: PoolSpec?, input: PlanningInput, scope: RosterScope, ranges: inout PodRanges) throws {
        self.pool = pool
        isInSpec = spec != nil
        count = spec?.count ?? 0
        let entries = input.state.machines.values.filter { $0.pool == pool }.sorted { $0.ordinal < $1.ordinal }
        var members = entries.map { Member($0, spec: spec, input: input) }

        try members.compactMap(\.situation.record).refuseUnknown()

        let lost = members.filter(\.situation.isLost)
        members.removeAll(where: \.situation.isLost)
        guard scope != .start else {
            kept = members.filter { $0.entry.providerID != nil }.map(\.situation.design)
            return
        }
        self.lost = lost.map { $0.retirement(Reason("machine", old: "lost: its cloud no longer has it"), input) }

        for member in members where input.unneeded.contains(member.entry.name) {
            leaving.append(member.retirement(Reason("cluster-autoscaler", old: "no longer needs it"), input))
        }
        members.removeAll { input.unneeded.contains($0.entry.name) }
        if !scope.removes { members.removeAll { input.isAbandoned($0.entry) } }
        let moving = scope.removes ? removeUnlisted(from: &members, input: input, ranges: &ranges) : []
        if scope.removes {
            let names = Set(members.map(\.entry.name))
            let replaced: [String] = members.compactMap(\.entry.replaces).filter { names.contains($0) }
            // Where only a roll has made them too many, a silent host that has no successor stays: it cannot be given back.
            let isOfRoll = members.count - count <= replaced.count
            let candidates = members.filter { !isOfRoll || !$0.situation.isSilentHost || replaced.contains($0.entry.name) }
            var victims: [Member] = spec?.scales == true ? Self.oneOfEachPair(in: members, scope: scope) : []
            let paired = Set(victims.map(\.entry.name))
            let unpaired = candidates.filter { !paired.contains($0.entry.name) }
            victims += Self.surplus(of: unpaired, count: max(0, count - (members.count - candidates.count)), scope: scope)
            succeeded = min(victims.count, replaced.count)
            if let spec {
                func isOfAnotherSize(_ member: Member) -> Bool { !spec.instanceTypes.contains(member.entry.instanceType) }
                let going = Set(victims.map(\.entry.name))
                // Fewer machines of another size are to do their work. Those come first, and only a roll of this pool brings them.
                if members.contains(where: {
                    !going.contains($0.entry.name) && isOfAnotherSize($0) && !scope.rolls($0.entry, differs: $0.outdated)
                }) {
                    waiting = victims.dropFirst(succeeded).filter { $0.serves && isOfAnotherSize($0) }.map(\.entry.name)
                    let stays = Set(waiting)
                    victims.removeAll { stays.contains($0.entry.name) }
                }
            }
            let going = Set(victims.map(\.entry.name))
            members.removeAll { going.contains($0.entry.name) }
            for victim in victims {
                let reason =
                    spec == nil
                    ? Reason("spec.pools", old: "the pool is no longer in it")
                    : Reason("spec.pools[\(pool)].count", old: "\(entries.count)", new: "\(count)")
                leaving.append(victim.retirement(scope.reason(victim.entry, differs: victim.outdated) ?? reason, input))
                if !victim.isCreated { ranges.handOn(victim.entry.podCIDR, by: .lost) }
            }
        }
        members += moving
        for member in members where input.isSuperseded(member.entry, by: spec?.instanceTypes) && scope.removes {
            leaving.append(member.retirement(member.outdated ?? Reason("instanceType"), input))
            ranges.handOn(member.entry.podCIDR, by: .lost)
        }
        members.removeAll { input.isSuperseded($0.entry, by: spec?.instanceTypes) }
        least = max(0, count - members.count { !$0.isHealthy })
        guard let spec else {
            kept = members.map(\.situation.design)
            return
        }

        var names = NameSource(
            pool, role: .worker, zones: spec.zones, instanceType: spec.instanceType, market: spec.market, input: input,
            occupied: members.map(\.entry.zone))
        let lacking = max(0, count - members.count)
        // A pool that scales counts a new machine as one more unless that names a lost one, of whichever zone, that no other names.
        let followed: Set<String> = spec.scales ? Set(entries.compactMap { $0.design.replaces }) : []
        let vacant: [Member] = lost.reversed().filter { (member: Member) -> Bool in
            !followed.contains(member.entry.design.name) && !input.unreplaced.contains(member.entry.design.name)
        }
        var replaceable: [String: [Member]] = Dictionary(grouping: vacant) { spec.scales ? "" : $0.entry.design.zone }
        if scope.removes, lacking > names.room {
            deferral = .hostInUse
            // Nothing can come before a host has left: its place is empty in between.
            least = max(0, least - (lacking - names.room))
        }
        // Or a host whose line is gone: each new try of its drain would claim one more spare.
        let listed = PoolHosts(pool, of: input.desired.spec)
        let going: [MachineDesign] = spec.scales ? leaving.map(\.entry.design) : []
        var unlisted: [String] = going.filter { listed?.lists($0) == false && !followed.contains($0.name) }.map(\.name)
        for index in 0..<min(names.room, scope == .repair ? min(lost.count, lacking) : lacking) {
            var design = try names.next(ranges: &ranges)
            design.replaces = replaceable[spec.scales ? "" : design.zone]?.popLast()?.entry.name
            // The first ones fill places that are empty already.
            if design.replaces == nil, lacking - index <= unlisted.count { design.replaces = unlisted.popLast() }
            design.version = input.state.heldVersion
            added.append(design)
        }
        outdated = members.compactMap { member in member.outdated.map { Outdated(name: member.entry.name, reason: $0) } }
        guard case .roll(let selection) = scope, deferral == nil else {
            kept = members.map(\.situation.design)
            return
        }
        try roll(&members, selection: selection, spec: spec, input: input, names: &names, ranges: &ranges)
        kept = members.map(\.situation.design) + changes.map(\.design) + started
        let done = Set(swaps.map(\.old.entry.name) + changes.map(\.machine.entry.name) + started.map(\.name))
        outdated.removeAll { done.contains($0.name) }
    }

    /// Takes out of `members` the machines whose hosts the pool does not list as they are.
    /// - Returns: those of them that stay for now. Hosts that are to join again, here or in another pool, leave one in each plan.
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
            leaving.append(member.retirement(.unlisted(member.entry), input))
            if !member.isCreated { ranges.handOn(member.entry.podCIDR, by: .lost) }
        }
        members.removeAll { hosts?.lists($0.entry.design) != true }
        if !moving.isEmpty { deferral = .hostInUse }
        return moving
    }

    /// Takes out of `members` what is replaced.
    private mutating func roll(
        _ members: inout [Member], selection: RollSelection, spec: PoolSpec, input: PlanningInput, names: inout NameSource,
        ranges: inout PodRanges
    ) throws {
        let chosen = members.compactMap { member in selection.reason(member.entry, differs: member.outdated).map { (member, $0) } }
        for machine in leaving.prefix(succeeded) where machine.condition != .dead { ranges.handOn(machine.entry.podCIDR, by: .replaced) }
        guard !chosen.isEmpty else {
            // What an earlier roll has replaced goes as it would have gone there.
            if succeeded > 0 { budget = try RollBudget(spec.update, count: count, unhealthy: 0, pool: pool, cluster: input.state.name) }
            return
        }
        let rolled = Set(chosen.map(\.0.entry.name))
        members.removeAll { rolled.contains($0.entry.name) }
        // Those that are only stopped are started before any other goes.
        let unhealthy = members.count { !$0.isHealthy && $0.situation.record?.status != .stopped }
        let budget = try RollBudget(spec.update, count: count, unhealthy: unhealthy, pool: pool, cluster: input.state.name)
        self.budget = budget
        least = max(0, count - max(budget.allowed, unhealthy))
        // A silent host is not waited for, as long as another one serves.
        let silent = (members + chosen.map(\.0)).count { $0.situation.isSilentHost && !$0.isHealthy }
        if spec.update.strategy == .inPlace, (members + chosen.map(\.0)).count(where: \.serves) > 1 {
            // A machine that an interrupted roll has taken down isn't broken: it still has its turn.
            broken = Set(chosen.map(\.0).filter { $0.isFailing && !$0.situation.isReady && !$0.situation.isMarkedByRoll }.map(\.entry.name))
        }
        least = max(min(1, least), least - silent - broken.count)
        // Those that do not serve cost nothing, and go first; of these first those that are down, which hold up DaemonSets.
        let idle = Dictionary(grouping: chosen.filter { !$0.0.serves }) { $0.0.retirement($0.1, input).isDown }
        var ordered = idle[true, default: []] + idle[false, default: []]
        ordered += Self.zoneByZone(chosen.filter { $0.0.serves })
        for (index, (member, reason)) in ordered.enumerated() {
            // One that was only intended may be on its way in the size that it was asked for.
            if spec.update.strategy == .inPlace, member.entry.providerID != nil,
                Outdated.canChangeInPlace(member.entry, spec, input.desired.spec)
            {
                let change = InPlaceChange(member.retirement(reason, input), instanceType: spec.instanceType, input: input)
                switch change.turn {
                case .now: changes.append(change)
                case .afterStart:
                    started.append(change.started)
                    if change.started != change.design { deferral = .machineNotRunning }
                case .never: members.append(member)
                }
                continue
            }
            // The host that one swap frees is the spare of the next plan. A silent host cannot be given back.
            let isSilent = member.situation.isSilentHost
            guard names.room > 0, !isSilent else {
                members.append(member)
                if !isSilent { deferral = .hostInUse }
                continue
            }
            let zone = names.zone(replacing: member.entry, input: input)
            let style = budget.style(index)
            if style == .unavailable { ranges.handOnNext(member.entry.podCIDR) }
            var design = try names.next(zone: zone, after: .replaced, ranges: &ranges)
            if style == .surge { ranges.handOn(member.entry.podCIDR, by: .replaced) }
            design.replaces = member.entry.name
            replaced.insert(member.entry.name)
            swaps.append(Swap(old: member.retirement(reason, input), new: design, style: style))
        }
        // One that waits for a spare proves nothing of new machines.
        needsCanary = !members.contains { $0.isHealthy && $0.outdated == nil && !rolled.contains($0.entry.name) }
    }

    /// Turn by turn from each zone, so that no zone loses all its old machines at once.
    private static func zoneByZone(_ chosen: [(Member, Reason)]) -> [(Member, Reason)] {
        var zones: [String: [(Member, Reason)]] = [:]
        for item in chosen { zones[item.0.entry.zone, default: []].append(item) }
        let order = zones.keys.sorted()
        let longest = zones.values.map(\.count).max() ?? 0
        return (0..<longest).flatMap { turn in
            order.compactMap { zone in
                zones[zone].flatMap { $0.indices.contains(turn) ? $0[turn] : nil }
            }
        }
    }

    /// A machine and its successor count as one in a pool that scales. If a third one went for them, the pool would be smaller for good.
    private static func oneOfEachPair(in members: [Member], scope: RosterScope) -> [Member] {
        var left: [String: Member] = Dictionary(members.map { ($0.entry.design.name, $0) }, uniquingKeysWith: { first, _ in first })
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

    /// Which machines are too many: those that were never made and those that would have to be replaced anyway, or that a roll was
    /// asked for (`Outdated.surplusRank`): their replacements may be what is too many. Then those that do not serve, and then, in the
    /// fullest zone, the one with the fewest pods; the youngest among equals, but the oldest when all are rolled. One with a volume on its
    /// disk comes last, or in a roll, which replaces it anyway, last of its kind.
    private static func surplus(of members: [Member], count: Int, scope: RosterScope) -> [Member] {
        let isOfAll = if case .roll(.upTo) = scope { true } else { false }
        let isRoll = if case .roll = scope { true } else { false }
        func rank(_ member: Member, inZoneOf size: Int) -> (Int, Int, Int, Int, Int, Int) {
            let order = Outdated.surplusRank(
                isCreated: member.isCreated, differs: scope.reason(member.entry, differs: member.outdated) != nil, scope: scope)
            let volume = member.hasVolume ? 1 : 0
            return (
                isRoll ? order : volume, isRoll ? volume : order, member.serves && !member.isFailing ? 1 : 0,
                -size, member.pods, isOfAll ? member.entry.ordinal : -member.entry.ordinal
            )
        }
        // Within a zone the order never changes: only the zones' next ones have to be compared, however many machines there are.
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

/// One machine of a pool with what decides about its future.
private struct Member {
    var entry: MachineEntry
    var situation: MachineSituation
    /// The field in which it differs from its pool and that cannot be changed in place.
    var outdated: Reason?
    /// False while there is only the intent to make it.
    var isCreated: Bool { entry.providerID != nil || situation.record != nil }
    /// New pods come to it. One that does not serve costs nothing when it goes.
    var serves: Bool
    /// It serves when it stays.
    var isHealthy: Bool
    /// It is broken although its node may still take pods. A silent host doesn't count, because it can't be given back.
    var isFailing: Bool { situation.isBroken && !situation.isSilentHost }
    /// Pods that a drain would move.
    var pods: Int
    /// A persistent volume is on its disk.
    var hasVolume: Bool

    init(_ entry: MachineEntry, spec: PoolSpec?, input: PlanningInput) {
        self.entry = entry
        situation = MachineSituation(entry.design, input: input)
        serves = situation.takesPods
        isHealthy = situation.willTakePods
        pods = input.seen.pods[entry.name]?.count { DrainVerdict($0, options: DrainOptions()) != .leave } ?? 0
        hasVolume = input.seen.volumeMachines.contains(entry.name)
        outdated = spec.flatMap { Outdated.reason(entry, $0, input.desired.spec) }
    }

    func retirement(_ reason: Reason, _ input: PlanningInput) -> Retirement {
        Retirement(situation, entry, reason: reason, input: input)
    }
}
