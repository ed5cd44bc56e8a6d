import ClusterModel

/// The control plane machines to keep, create and delete, in order.
struct ControlPlaneChanges {
    /// The existing machines that stay for now, including the old machines of `swaps`, which serve until they are replaced.
    private(set) var kept: [DesiredMachine] = []
    /// The machines to create.
    private(set) var added: [DesiredMachine] = []
    /// Lost machines, and machines to remove whose etcd isn't running. They are removed before any other joins, because etcd accepts no new
    /// member while one is dead.
    private(set) var dead: [Retirement] = []
    /// Surplus machines, which are removed once the others are in service.
    private(set) var leaving: [Retirement] = []
    /// The replacements, which run one at a time in this order.
    private(set) var swaps: [Swap] = []
    /// The machines in `kept` that are changed in place, one at a time.
    private(set) var changes: [InPlaceChange] = []
    /// The machines in `kept` that still need replacing or changing, with the reason.
    private(set) var outdated: [Outdated] = []

    /// Warnings about requested changes that aren't made.
    private(set) var warnings: [Advice] = []

    /// The reason that some work has to wait for the next plan, such as lost machines that must leave etcd first.
    private(set) var deferral: Deferral?

    /// Whether every control plane node has the spec's release once the plan is applied.
    var isUpgraded: Bool {
        let renewed = Set(swaps.map(\.old.entry.name) + changes.map(\.machine.entry.name))
        return kept.allSatisfy { $0.version == nil || renewed.contains($0.name) }
    }

    /// - Throws: `.invalidSpec` if the pod range is exhausted, `.refused` if the only machine needs replacing but the strategy is in place,
    ///   or `.unreachable` if a machine to change in place doesn't respond.
    init(_ input: PlanningInput, scope: ChangeScope, ranges: inout PodRanges) throws {
        let context = Context(input, scope: scope)
        var staying = context.remaining
        guard scope != .start else {
            kept = staying.filter { $0.providerID != nil }.map(\.definition)
            return
        }

        dead = context.lost.map { entry in
            let absence = entry.absence(inCloud: "gone from its cloud")
            return context.retirement(entry, Reason("control plane", old: absence))
        }
        try removeSurplus(from: &staying, context, ranges: &ranges)
        removeUnfinished(from: &staying, context, ranges: &ranges)
        kept = staying.map(\.definition)
        deferSurplusUntilRepaired(in: staying, context)

        var allocator = MachineAllocator(
            MachineRole.controlPlanePool, role: .controlPlane, zones: context.spec.zones, instanceType: context.spec.instanceType,
            input: input, occupied: staying.map(\.zone))
        try addMissing(besides: staying, context, allocator: &allocator, ranges: &ranges)

        outdated = staying.compactMap { entry in
            guard let reason = context.difference(entry) else { return nil }
            return Outdated(name: entry.name, reason: reason)
        }
        let areHostsDeferred = context.hosts != nil && deferral != nil
        if case .roll(let selection) = scope, !areHostsDeferred {
            try roll(staying, selection: selection, context, allocator: &allocator, ranges: &ranges)
        }
    }

    /// Retires the machines above the count, and those whose hosts are no longer listed.
    private mutating func removeSurplus(from staying: inout [MachineEntry], _ context: Context, ranges: inout PodRanges) throws {
        guard context.scope.removes, !context.needsRepair else { return }

        let listed = staying.filter { !context.isUnlisted($0) }
        let unlisted = try unlistedToRemove(from: staying, listedCount: listed.count, context)
        for victim in unlisted + Self.surplus(of: listed, context) where !context.mayBeNeededForQuorum(victim) {
            staying.removeAll { $0.name == victim.name }

            let machine = context.retirement(victim, context.reasonForRemoving(victim))
            if context.isDead(machine) {
                dead.append(machine)
                ranges.release(victim.podCIDR, by: .lost)
            } else {
                leaving.append(machine)
                ranges.release(victim.podCIDR, by: .replaced)
            }
        }
    }

    /// Returns the machines whose hosts are no longer listed and that leave in this plan. A host that changes its zone or address has to
    /// leave and rejoin. Those move one at a time, so that the others keep their quorum.
    private mutating func unlistedToRemove(from machines: [MachineEntry], listedCount: Int, _ context: Context) throws -> [MachineEntry] {
        let unlisted = machines.filter(context.isUnlisted)
        guard let free = context.hosts?.free(besides: context.input.takenHosts) else { return unlisted }

        let needsRejoin = listedCount + free.count < context.spec.count
        guard needsRejoin, context.input.state.etcd.isInitialised else { return unlisted }

        try Self.refuseRejoiningTheOnly(machines, unlisted: unlisted, canJoin: !free.isEmpty)
        deferral = .hostInUse
        let isAlreadyShort = machines.count < context.spec.count
        return isAlreadyShort ? [] : Array(unlisted.prefix(1))
    }

    /// Sets aside the machines that an earlier run began to add or remove, and that must not join etcd now.
    private mutating func removeUnfinished(from staying: inout [MachineEntry], _ context: Context, ranges: inout PodRanges) {
        let input = context.input
        let spec = context.spec
        let superseded = staying.filter { input.isSuperseded($0, by: [spec.instanceType], in: spec.zones) }
        staying.removeAll(where: superseded.contains)

        if context.scope.removes {
            for entry in superseded {
                let reason = context.difference(entry) ?? Reason("instanceType")
                dead.append(context.retirement(entry, reason))
                ranges.release(entry.podCIDR, by: .lost)
            }
        } else {
            // Keep etcd members, whether or not they have a node.
            staying.removeAll { entry in
                let isOutsideEtcd = entry.providerID == nil || context.members?.contains(entry.name) == false
                return input.isAbandoned(entry) && isOutsideEtcd
            }
        }

        if context.scope == .grow, let members = context.members {
            // A surplus machine that has left etcd or never joined must not join now.
            let surplusCount = max(0, staying.count - context.countToKeep)
            let outsideEtcd = staying.filter { !members.contains($0.name) }
            let idle = outsideEtcd.prefix(surplusCount).map(\.name)
            staying.removeAll { idle.contains($0.name) }
        }
    }

    private mutating func deferSurplusUntilRepaired(in staying: [MachineEntry], _ context: Context) {
        guard context.scope.removes, context.needsRepair else { return }
        let hasSurplus = staying.count > context.countToKeep || staying.contains(where: context.isUnlisted)
        guard hasSurplus else { return }

        deferral = .controlPlaneRepair
        warnings.append("surplus control plane machines are removed once the lost ones have left etcd")
    }

    private mutating func addMissing(
        besides staying: [MachineEntry], _ context: Context, allocator: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        let state = context.input.state
        let scope = context.scope
        let missing = max(0, context.spec.count - staying.count)
        if scope.removes, missing > allocator.room {
            deferral = .hostInUse
        }

        let wanted = scope == .repair ? min(context.lost.count, missing) : missing
        for _ in 0..<min(allocator.room, wanted) {
            var definition = try allocator.next(ranges: &ranges)
            // Only a rolling update starts an upgrade. Once it has started, an older etcd may no longer be able to join.
            if !scope.isRoll, state.etcd.isInitialised {
                definition.version = state.releaseBeforeUpgrade
            }
            added.append(definition)
        }
    }

    /// Replaces the selected machines, or changes them in place.
    private mutating func roll(
        _ staying: [MachineEntry], selection: RollSelection, _ context: Context, allocator: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        guard !context.needsRepair else {
            let isAnySelected = staying.contains { selection.reason($0, differs: context.difference($0)) != nil }
            if isAnySelected {
                deferral = .controlPlaneRepair
                warnings.append("machines are rolled once the lost control plane nodes have been replaced")
            }
            return
        }

        let cluster = context.input.desired.spec
        let isInPlace = context.spec.strategy == .inPlace
        for entry in staying {
            let differs = context.difference(entry)
            guard let reason = selection.reason(entry, differs: differs) else { continue }

            let old = context.retirement(entry, reason)
            let isOnlyMachine = staying.count == 1 && added.isEmpty
            // A new release uses a new machine, which is in service before the old one is deleted.
            let needsUpgrade = entry.version != nil
            if isInPlace, Outdated.canChangeInPlace(entry, context.spec, cluster) {
                try changeInPlace(old, context)
            } else if isInPlace, isOnlyMachine, !needsUpgrade {
                let obstacle = Outdated.differenceBesidesType(entry, context.spec, cluster)
                try refuseReplacingTheOnly(entry, selection, differs: obstacle ?? differs)
            } else {
                try replace(old, context, allocator: &allocator, ranges: &ranges)
            }
        }

        let retired = swaps.map(\.old) + dead + changes.map(\.machine)
        let rolled = Set(retired.map(\.entry.name))
        outdated.removeAll { rolled.contains($0.name) }
    }

    private mutating func replace(
        _ old: Retirement, _ context: Context, allocator: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        let entry = old.entry
        let isDead = context.isDead(old)
        if isDead {
            ranges.release(entry.podCIDR, by: .lost)
        }

        let zone = allocator.zone(replacing: entry, input: context.input)
        var definition = try allocator.next(zone: zone, after: isDead ? .lost : .replaced, ranges: &ranges)
        definition.replaces = entry.name

        if isDead {
            kept.removeAll { $0.name == entry.name }
            dead.append(old)
            added.append(definition)
            return
        }

        swaps.append(Swap(old: old, new: definition, style: .surge))
        ranges.release(entry.podCIDR, by: .replaced)
        // Its repair may never succeed, so its replacement must not wait for that.
        let isDegraded = old.condition.isBroken || (old.condition.runsPods && old.condition.awaitsRepair)
        if !old.isReached || isDegraded {
            kept.removeAll { $0.name == entry.name }
        }
    }

    private static func refuseRejoiningTheOnly(_ machines: [MachineEntry], unlisted: [MachineEntry], canJoin: Bool) throws {
        guard machines.count == 1, let only = unlisted.first, !canJoin, let host = only.host else { return }
        throw SlipwayError(
            .refused, at: Address(.machine, only.name), doing: "planning",
            cause: "this is the only control plane node, and no host is free to take its place",
            hint: "a node can't change its zone or its address in the cluster, so restore its entry in the spec to "
                + "{address: \(host.address), clusterAddress: \(only.address ?? host.address), zone: \(host.zoneName)}; "
                + "or move the control plane to a free host first")
    }

    private mutating func changeInPlace(_ machine: Retirement, _ context: Context) throws {
        let entry = machine.entry
        // A pending create request must be repeated unchanged.
        guard entry.providerID != nil else {
            // The machine is created with its old release, and upgraded before any worker.
            if entry.version != nil {
                deferral = .machineNotRunning
            }
            return
        }

        let change = InPlaceChange(machine, instanceType: context.spec.instanceType, input: context.input)
        guard machine.method != .stop, change.turn != .never else {
            throw Self.unreachableError(entry, context.input)
        }
        guard change.turn == .afterStart else {
            changes.append(change)
            return
        }

        kept = kept.map { $0.name == entry.name ? change.started : $0 }
        outdated.removeAll { $0.name == entry.name }
        if change.started != change.definition {
            deferral = .machineNotRunning
        }
    }

    private static func unreachableError(_ entry: MachineEntry, _ input: PlanningInput) -> SlipwayError {
        let hint: Advice =
            if let advice = input.adviceIfSilent(entry) {
                "bring it back first; \(advice)"
            } else {
                "bring it back first: update starts what is stopped, and validate lists its problems"
            }
        return SlipwayError(
            .unreachable, at: Address(.machine, entry.name), doing: "planning to change it in place", cause: "the machine does not answer",
            hint: hint)
    }

    private mutating func refuseReplacingTheOnly(_ entry: MachineEntry, _ selection: RollSelection, differs: Reason?) throws {
        let hint: Advice = "spec.controlPlane.update.strategy: replace creates a temporary second one beside it; three are better"
        guard selection == .machine(entry.name) || differs != nil else {
            warnings.append("\(entry.name) is the only control plane node, and is left as it is: \(hint)")
            return
        }

        let obstacle =
            if let differs {
                "\(differs) cannot be changed in place"
            } else {
                "a new machine for it was asked for"
            }
        throw SlipwayError(
            .refused, at: Address(.machine, entry.name), doing: "planning the rolling update",
            cause: "this is the only control plane node, and " + obstacle, hint: hint)
    }

    /// Compared field by field. The machine with the lowest rank is removed first.
    private typealias Rank = (alive: Int, protected: Int, surplusRank: Int, inSpecZone: Int, fullestZoneFirst: Int, ordinal: Int)

    /// Chooses the surplus machines. Dead members go first, because any removal needs a quorum. Next are outdated or selected machines and
    /// those never created, ordered by `Outdated.surplusRank`. Remaining ties go to the fullest zone, then the oldest machine.
    private static func surplus(of machines: [MachineEntry], _ context: Context) -> [MachineEntry] {
        let input = context.input
        let scope = context.scope
        let deadMembers = machines.filter { context.isDead(context.retirement($0, Reason("control plane"))) }
        let deadNames = Set(deadMembers.map(\.name))

        func rank(_ entry: MachineEntry, zoneSizes: [String: Int]) -> Rank {
            let isCreated = entry.providerID != nil || input.seen.machines[entry.name] != nil
            let differs = scope.reason(entry, differs: context.difference(entry)) != nil
            return (
                alive: deadNames.contains(entry.name) ? 0 : 1,
                protected: input.protected.contains(entry.name) ? 1 : 0,
                surplusRank: Outdated.surplusRank(isCreated: isCreated, differs: differs, scope: scope),
                inSpecZone: context.spec.zones.contains(entry.zone) ? 1 : 0,
                fullestZoneFirst: -zoneSizes[entry.zone, default: 0],
                ordinal: entry.ordinal
            )
        }

        var staying = machines
        var victims: [MachineEntry] = []
        while staying.count > context.countToKeep {
            let zoneSizes = Dictionary(grouping: staying, by: \.zone).mapValues(\.count)
            let lowest = staying.min { rank($0, zoneSizes: zoneSizes) < rank($1, zoneSizes: zoneSizes) }
            guard let victim = lowest else { break }
            victims.append(victim)
            staying.removeAll { $0.name == victim.name }
        }
        return victims
    }
}

/// The facts that all stages of `ControlPlaneChanges` share.
private struct Context {
    let input: PlanningInput
    let scope: ChangeScope
    /// The machines that the cloud no longer has, oldest first.
    let lost: [MachineEntry]
    /// All other machines, oldest first.
    let remaining: [MachineEntry]
    /// The names of etcd's members, or nil if it can't be queried.
    let members: Set<String>?
    let hosts: PoolHosts?

    init(_ input: PlanningInput, scope: ChangeScope) {
        self.input = input
        self.scope = scope
        let entries = input.state.machines.controlPlane
            .filter { !input.discarded.contains($0.name) }
            .sorted { $0.ordinal < $1.ordinal }
        lost = entries.filter { ControlPlaneRules.isLost($0, input) }
        remaining = entries.filter { !ControlPlaneRules.isLost($0, input) }
        members = ControlPlaneRules.memberNames(input)
        hosts = PoolHosts(MachineRole.controlPlanePool, of: input.desired.spec)
    }

    var spec: ControlPlaneSpec { input.desired.spec.controlPlane }

    /// The number of machines above which the others are surplus. The last machine never is.
    var countToKeep: Int { max(1, spec.count) }

    /// Whether a lost machine may still be a member. Repair comes first and is never combined with another membership change. A lost
    /// machine that is no longer a member only needs its interrupted removal finished.
    var needsRepair: Bool { lost.contains { members?.contains($0.name) != false } }

    /// Returns whether the machine is a member whose etcd isn't running.
    func isDead(_ machine: Retirement) -> Bool {
        machine.condition.isDeadMember && members?.contains(machine.entry.name) == true
    }

    /// Returns whether the machine has to be started before it is removed. No member can leave without a quorum, and a stopped one may be
    /// needed for it.
    func mayBeNeededForQuorum(_ entry: MachineEntry) -> Bool {
        let isStopped = input.seen.machines[entry.name]?.status == .stopped
        return isStopped && members == nil && ControlPlaneRules.mark(input).isInitialised
    }

    func isUnlisted(_ entry: MachineEntry) -> Bool { hosts?.lists(entry.definition) == false }

    /// Returns the field in which the machine differs from the spec.
    func difference(_ entry: MachineEntry) -> Reason? { Outdated.reason(entry, spec, input.desired.spec) }

    func reasonForRemoving(_ entry: MachineEntry) -> Reason {
        if isUnlisted(entry) {
            return .unlisted(entry)
        }
        return scope.reason(entry, differs: difference(entry)) ?? Reason("control plane", old: "above the count")
    }

    func retirement(_ entry: MachineEntry, _ reason: Reason) -> Retirement {
        Retirement(MachineSituation(entry.definition, input: input), entry, reason: reason)
    }
}
