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
        let renewed = Set((swaps.map(\.old) + changes.map(\.machine)).map(\.entry.name))
        return kept.allSatisfy { $0.version == nil || renewed.contains($0.name) }
    }

    /// - Throws: `.invalidSpec` if the pod range is exhausted, `.refused` if the only machine needs replacing but the strategy is in place,
    ///   or `.unreachable` if a machine to change in place doesn't respond.
    init(_ input: PlanningInput, scope: ChangeScope, ranges: inout PodRanges) throws {
        let context = Context(input, scope: scope)
        var left = context.remaining
        guard scope != .start else {
            kept = left.filter { $0.providerID != nil }.map(\.design)
            return
        }
        dead = context.lost.map { context.retirement($0, Reason("control plane", old: $0.absence(inCloud: "gone from its cloud"))) }
        try removeSurplus(from: &left, context, ranges: &ranges)
        removeUnfinished(from: &left, context, ranges: &ranges)
        kept = left.map(\.design)
        deferSurplusUntilRepaired(in: left, context)

        var names = MachineAllocator(
            MachineRole.controlPlanePool, role: .controlPlane, zones: context.spec.zones, instanceType: context.spec.instanceType,
            input: input, occupied: left.map(\.zone))
        try addMissing(besides: left, context, names: &names, ranges: &ranges)
        outdated = left.compactMap { entry in context.difference(entry).map { Outdated(name: entry.name, reason: $0) } }
        guard case .roll(let selection) = scope, context.hosts == nil || deferral == nil else { return }
        try roll(left, selection: selection, context, names: &names, ranges: &ranges)
    }

    /// Retires the machines above the count, and those whose hosts are no longer listed.
    private mutating func removeSurplus(from left: inout [MachineEntry], _ context: Context, ranges: inout PodRanges) throws {
        guard context.scope.removes, !context.needsRepair else { return }
        let input = context.input
        let listed = left.filter { !context.isUnlisted($0) }
        var unlisted = left.filter(context.isUnlisted)
        // A host that changes its zone or address has to leave and rejoin. Move one at a time, so that the others keep their quorum.
        if let free = context.hosts?.free(besides: input.takenHosts), listed.count + free.count < context.spec.count,
            input.state.etcd.isInitialised
        {
            try Self.refuseRejoiningTheOnly(left, unlisted: unlisted, canJoin: !free.isEmpty)
            unlisted = Array(unlisted.prefix(left.count < context.spec.count ? 0 : 1))
            deferral = .hostInUse
        }
        for victim in unlisted + Self.surplus(of: listed, context) {
            // No member can leave without a quorum. A stopped one may be needed for it, so start it first.
            let isStopped = input.seen.machines[victim.name]?.status == .stopped
            guard !isStopped || context.members != nil || !ControlPlaneRules.mark(input).isInitialised else { continue }
            left.removeAll { $0.name == victim.name }
            let reason: Reason =
                context.isUnlisted(victim)
                ? .unlisted(victim)
                : context.scope.reason(victim, differs: context.difference(victim)) ?? Reason("control plane", old: "above the count")
            let machine = context.retirement(victim, reason)
            let isDead = context.isDead(machine)
            if isDead { dead.append(machine) } else { leaving.append(machine) }
            ranges.release(victim.podCIDR, by: isDead ? .lost : .replaced)
        }
    }

    /// Sets aside the machines that an earlier run began to add or remove, and that must not join etcd now.
    private mutating func removeUnfinished(from left: inout [MachineEntry], _ context: Context, ranges: inout PodRanges) {
        let input = context.input
        let spec = context.spec
        let superseded = left.filter { input.isSuperseded($0, by: [spec.instanceType], in: spec.zones) }
        left.removeAll(where: superseded.contains)
        for entry in superseded where context.scope.removes {
            dead.append(context.retirement(entry, context.difference(entry) ?? Reason("instanceType")))
            ranges.release(entry.podCIDR, by: .lost)
        }
        if !context.scope.removes {
            // Keep etcd members, whether or not they have a node.
            left.removeAll { entry in
                input.isAbandoned(entry) && (entry.providerID == nil || context.members?.contains(entry.name) == false)
            }
        }
        if context.scope == .grow, let members = context.members {
            // A surplus machine that has left etcd or never joined must not join now.
            let idle = left.filter { !members.contains($0.name) }.prefix(max(0, left.count - max(1, spec.count))).map(\.name)
            left.removeAll { idle.contains($0.name) }
        }
    }

    private mutating func deferSurplusUntilRepaired(in left: [MachineEntry], _ context: Context) {
        guard context.scope.removes, context.needsRepair else { return }
        guard left.count > max(1, context.spec.count) || left.contains(where: context.isUnlisted) else { return }
        deferral = .controlPlaneRepair
        warnings.append("surplus control plane machines are removed once the lost ones have left etcd")
    }

    private mutating func addMissing(
        besides left: [MachineEntry], _ context: Context, names: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        let state = context.input.state
        let scope = context.scope
        let lacking = max(0, context.spec.count - left.count)
        if scope.removes, lacking > names.room { deferral = .hostInUse }
        for _ in 0..<min(names.room, scope == .repair ? min(context.lost.count, lacking) : lacking) {
            var design = try names.next(ranges: &ranges)
            // Only a rolling update starts an upgrade. Once it has started, an older etcd may no longer be able to join.
            if case .roll = scope {} else if state.etcd.isInitialised { design.version = state.releaseBeforeUpgrade }
            added.append(design)
        }
    }

    /// Replaces the selected machines, or changes them in place.
    private mutating func roll(
        _ left: [MachineEntry], selection: RollSelection, _ context: Context, names: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        let input = context.input
        let spec = context.spec
        guard !context.needsRepair else {
            if left.contains(where: { selection.reason($0, differs: context.difference($0)) != nil }) {
                deferral = .controlPlaneRepair
                warnings.append("machines are rolled once the lost control plane nodes have been replaced")
            }
            return
        }
        for entry in left {
            let differs = context.difference(entry)
            guard let reason = selection.reason(entry, differs: differs) else { continue }
            let old = context.retirement(entry, reason)
            if spec.strategy == .inPlace {
                if Outdated.canChangeInPlace(entry, spec, input.desired.spec) {
                    // A pending create request must be repeated unchanged.
                    guard entry.providerID != nil else {
                        // The machine is created with its old release, and upgraded before any worker.
                        if entry.version != nil { deferral = .machineNotRunning }
                        continue
                    }
                    try changeInPlace(InPlaceChange(old, instanceType: spec.instanceType, input: input), input)
                    continue
                }
                // A new release uses a new machine, which is in service before the old one is deleted.
                if left.count == 1, added.isEmpty, entry.version == nil {
                    let obstacle = Outdated.differenceBesidesType(entry, context.spec, context.input.desired.spec)
                    try refuseReplacingTheOnly(entry, selection, differs: obstacle ?? differs)
                    continue
                }
            }
            try replace(old, context, names: &names, ranges: &ranges)
        }
        let changed = Set((swaps.map(\.old) + dead).map(\.entry.name) + changes.map(\.machine.entry.name))
        outdated.removeAll { changed.contains($0.name) }
    }

    private mutating func replace(_ old: Retirement, _ context: Context, names: inout MachineAllocator, ranges: inout PodRanges) throws {
        let entry = old.entry
        let input = context.input
        let isDead = context.isDead(old)
        if isDead { ranges.release(entry.podCIDR, by: .lost) }
        let zone = names.zone(replacing: entry, input: input)
        var design = try names.next(zone: zone, after: isDead ? .lost : .replaced, ranges: &ranges)
        design.replaces = entry.name
        if isDead {
            kept.removeAll { $0.name == entry.name }
            dead.append(old)
            added.append(design)
        } else {
            swaps.append(Swap(old: old, new: design, style: .surge))
            ranges.release(entry.podCIDR, by: .replaced)
            // Its repair may never succeed, so its replacement must not wait for that.
            let isDegraded = old.condition.isBroken || old.condition.runsPods && old.condition.awaitsRepair
            if !old.isReached || isDegraded { kept.removeAll { $0.name == entry.name } }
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

    private mutating func changeInPlace(_ change: InPlaceChange, _ input: PlanningInput) throws {
        let name = change.machine.entry.name
        guard change.machine.method != .stop, change.turn != .never else {
            let advice = input.adviceIfSilent(change.machine.entry)
            throw SlipwayError(
                .unreachable, at: Address(.machine, name), doing: "planning to change it in place", cause: "the machine does not answer",
                hint: advice.map { "bring it back first; \($0)" }
                    ?? "bring it back first: update starts what is stopped, and validate lists its problems")
        }
        guard change.turn == .afterStart else { return changes.append(change) }
        kept = kept.map { $0.name == name ? change.started : $0 }
        outdated.removeAll { $0.name == name }
        if change.started != change.design { deferral = .machineNotRunning }
    }

    private mutating func refuseReplacingTheOnly(_ entry: MachineEntry, _ selection: RollSelection, differs: Reason?) throws {
        let hint: Advice = "spec.controlPlane.update.strategy: replace creates a temporary second one beside it; three are better"
        guard selection == .machine(entry.name) || differs != nil else {
            warnings.append("\(entry.name) is the only control plane node, and is left as it is: \(hint)")
            return
        }
        throw SlipwayError(
            .refused, at: Address(.machine, entry.name), doing: "planning the rolling update",
            cause: "this is the only control plane node, and "
                + (differs.map { "\($0) cannot be changed in place" } ?? "a new machine for it was asked for"), hint: hint)
    }

    /// Chooses the surplus machines. Dead members go first, because any removal needs a quorum. Next are outdated or selected machines and
    /// those never created, ordered by `Outdated.surplusRank`. Remaining ties go to the fullest zone, then the oldest machine.
    private static func surplus(of machines: [MachineEntry], _ context: Context) -> [MachineEntry] {
        let input = context.input
        let spec = context.spec
        let scope = context.scope
        let dead = Set(machines.filter { context.isDead(context.retirement($0, Reason("control plane"))) }.map(\.name))
        var left = machines
        var victims: [MachineEntry] = []
        while left.count > max(1, spec.count) {
            let perZone = Dictionary(grouping: left, by: \.zone).mapValues(\.count)
            func rank(_ entry: MachineEntry) -> (Int, Int, Int, Int, Int, Int) {
                let isCreated = entry.providerID != nil || input.seen.machines[entry.name] != nil
                let differs = scope.reason(entry, differs: context.difference(entry)) != nil
                return (
                    dead.contains(entry.name) ? 0 : 1, input.protected.contains(entry.name) ? 1 : 0,
                    Outdated.surplusRank(isCreated: isCreated, differs: differs, scope: scope), spec.zones.contains(entry.zone) ? 1 : 0,
                    -(perZone[entry.zone] ?? 0), entry.ordinal
                )
            }
            guard let victim = left.min(by: { rank($0) < rank($1) }) else { break }
            victims.append(victim)
            left.removeAll { $0.name == victim.name }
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
        let entries = input.state.machines.controlPlane.filter { !input.discarded.contains($0.name) }.sorted { $0.ordinal < $1.ordinal }
        lost = entries.filter { ControlPlaneRules.isLost($0, input) }
        remaining = entries.filter { !ControlPlaneRules.isLost($0, input) }
        members = ControlPlaneRules.memberNames(input)
        hosts = PoolHosts(MachineRole.controlPlanePool, of: input.desired.spec)
    }

    var spec: ControlPlaneSpec { input.desired.spec.controlPlane }

    /// Whether a lost machine may still be a member. Repair comes first and is never combined with another membership change. A lost
    /// machine that is no longer a member only needs its interrupted removal finished.
    var needsRepair: Bool { lost.contains { members?.contains($0.name) != false } }

    /// Returns whether the machine is a member whose etcd isn't running.
    func isDead(_ machine: Retirement) -> Bool { machine.condition.isDeadMember && members?.contains(machine.entry.name) == true }

    func isUnlisted(_ entry: MachineEntry) -> Bool { hosts?.lists(entry.design) == false }

    /// Returns the field in which the machine differs from the spec.
    func difference(_ entry: MachineEntry) -> Reason? { Outdated.reason(entry, spec, input.desired.spec) }

    func retirement(_ entry: MachineEntry, _ reason: Reason) -> Retirement {
        Retirement(MachineSituation(entry.design, input: input), entry, reason: reason)
    }
}
