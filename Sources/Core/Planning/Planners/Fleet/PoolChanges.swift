import ClusterModel

/// The machines of a worker pool to keep, create and delete, in order.
///
/// This type decides which machines are rolled and in which order, `RollBudget` how many at a time, and `WorkerRollStage` which steps wait
/// for which. The comment on `WorkerRollStage` has a worked example.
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
    private(set) var minAvailable = 0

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

        let all = PoolMember.all(in: pool, spec: spec, input: input)
        try all.compactMap(\.situation.record).refuseUnknown()

        // Each step below takes the machines that it deals with out of `members`. The rest stay as they are.
        var members = all.filter { !$0.situation.isLost }
        guard scope != .start else {
            kept = members.filter { $0.entry.providerID != nil }.map(\.situation.definition)
            return
        }

        retireLost(among: all)
        removeUnneeded(from: &members, input: input)
        if scope.removes {
            let movingLater = removeUnlisted(from: &members, input: input, ranges: &ranges)
            removeSurplus(from: &members, formerCount: all.count, spec: spec, scope: scope, ranges: &ranges)
            members += movingLater
        } else {
            members.removeAll { input.isAbandoned($0.entry) }
        }
        removeSuperseded(from: &members, spec: spec, input: input, scope: scope, ranges: &ranges)

        let unhealthy = members.count { !$0.isHealthy }
        minAvailable = max(0, count - unhealthy)

        if let spec {
            var allocator = MachineAllocator(for: pool, spec: spec, staying: members, input: input)
            try addMissing(besides: members, among: all, spec: spec, input: input, scope: scope, allocator: &allocator, ranges: &ranges)
            for index in added.indices {
                added[index].version = heldVersion
            }

            outdated = Self.outdatedMachines(in: members, spec: spec, input: input)
            if case .roll(let selection) = scope, deferral == nil {
                try roll(&members, selection: selection, spec: spec, input: input, allocator: &allocator, ranges: &ranges)
            }
        }
        kept = members.map(\.situation.definition) + changes.map(\.definition) + started
    }

    // MARK: Removing machines

    private mutating func retireLost(among all: [PoolMember]) {
        for member in all where member.situation.isLost {
            let absence = member.entry.absence(inCloud: "its cloud no longer has it")
            lost.append(member.retirement(Reason("machine", old: "lost: " + absence)))
        }
    }

    /// Retires the machines that cluster-autoscaler has chosen.
    private mutating func removeUnneeded(from members: inout [PoolMember], input: PlanningInput) {
        for member in members where input.unneeded.contains(member.entry.name) {
            leaving.append(member.retirement(Reason("cluster-autoscaler", old: "no longer needs it")))
        }
        members.removeAll { input.unneeded.contains($0.entry.name) }
    }

    /// Removes from `members` the machines whose hosts are no longer listed, or are listed differently.
    /// - Returns: Those that stay for now. Hosts that rejoin this or another pool leave one per plan.
    private mutating func removeUnlisted(from members: inout [PoolMember], input: PlanningInput, ranges: inout PodRanges) -> [PoolMember] {
        guard members.contains(where: { $0.entry.host != nil }) else { return [] }

        let poolHosts = PoolHosts(pool, of: input.desired.spec)
        let clusterHosts = input.desired.spec.listedHosts
        func isUnlisted(_ member: PoolMember) -> Bool {
            poolHosts?.lists(member.entry.definition) != true
        }
        func rejoins(_ member: PoolMember) -> Bool {
            guard member.isCreated, let host = member.entry.host else { return false }
            return clusterHosts[host.address] != nil
        }

        var movingLater: [PoolMember] = []
        var isOneMoving = false
        for member in members where isUnlisted(member) {
            if rejoins(member) {
                guard !isOneMoving else {
                    movingLater.append(member)
                    continue
                }
                isOneMoving = true
            }
            retire(member, reason: .unlisted(member.entry), ranges: &ranges)
        }
        members.removeAll(where: isUnlisted)

        if !movingLater.isEmpty {
            deferral = .hostInUse
        }
        return movingLater
    }

    /// Retires the machines above the pool's count.
    private mutating func removeSurplus(
        from members: inout [PoolMember], formerCount: Int, spec: PoolSpec?, scope: ChangeScope, ranges: inout PodRanges
    ) {
        let isAutoscaled = spec?.scales == true
        guard members.count > count || isAutoscaled else { return }

        let names = Set(members.map(\.entry.name))
        let replaced: [String] = members.compactMap(\.entry.replaces).filter { names.contains($0) }
        var victims = PoolSurplus(scope: scope).choose(from: members, keeping: count, replaced: replaced, isAutoscaled: isAutoscaled)
        succeeded = min(victims.count, replaced.count)
        if let spec {
            keepUntilRolled(&victims, of: members, spec: spec, scope: scope)
        }

        let victimNames = Set(victims.map(\.entry.name))
        members.removeAll { victimNames.contains($0.entry.name) }

        let specChange =
            if spec == nil {
                Reason("spec.pools", old: pool, new: "removed")
            } else {
                Reason("spec.pools[\(pool)].count", old: "\(formerCount)", new: "\(count)")
            }
        for victim in victims {
            let reason = scope.reason(victim.entry, differs: victim.outdated) ?? specChange
            retire(victim, reason: reason, ranges: &ranges)
        }
    }

    /// Moves victims to `waiting` when the pool shrinks and changes instance type. The new type has to be in service first, which takes a
    /// rolling update.
    private mutating func keepUntilRolled(_ victims: inout [PoolMember], of members: [PoolMember], spec: PoolSpec, scope: ChangeScope) {
        func hasOldType(_ member: PoolMember) -> Bool {
            !spec.instanceTypes.contains(member.entry.instanceType)
        }

        let victimNames = Set(victims.map(\.entry.name))
        let staying = members.filter { !victimNames.contains($0.entry.name) }
        let oldTypeRemains = staying.contains { hasOldType($0) && !scope.rolls($0.entry, differs: $0.outdated) }
        guard oldTypeRemains else { return }

        let unreplaced = victims.dropFirst(succeeded)
        waiting = unreplaced.filter { $0.serves && hasOldType($0) }.map(\.entry.name)
        let waitingNames = Set(waiting)
        victims.removeAll { waitingNames.contains($0.entry.name) }
    }

    /// Sets aside the machines that were requested with a former instance type or zone, and never created.
    private mutating func removeSuperseded(
        from members: inout [PoolMember], spec: PoolSpec?, input: PlanningInput, scope: ChangeScope, ranges: inout PodRanges
    ) {
        guard let spec else { return }
        func isSuperseded(_ member: PoolMember) -> Bool {
            input.isSuperseded(member.entry, by: spec.instanceTypes, in: spec.zones)
        }

        for member in members where isSuperseded(member) && scope.removes {
            leaving.append(member.retirement(member.outdated ?? Reason("instanceType")))
            ranges.release(member.entry.podCIDR, by: .lost)
        }
        members.removeAll(where: isSuperseded)
    }

    /// Adds the machine to `leaving`. If it was never created, any new machine may take its pod range.
    private mutating func retire(_ member: PoolMember, reason: Reason, ranges: inout PodRanges) {
        leaving.append(member.retirement(reason))
        if !member.isCreated {
            ranges.release(member.entry.podCIDR, by: .lost)
        }
    }

    // MARK: Adding machines

    /// - Parameter all: All of the pool's machines, including those that are lost or leaving.
    private mutating func addMissing(
        besides members: [PoolMember], among all: [PoolMember], spec: PoolSpec, input: PlanningInput, scope: ChangeScope,
        allocator: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        let missing = max(0, count - members.count)
        if scope.removes, missing > allocator.room {
            deferral = .hostInUse
            // A host has to leave before its replacement can join, so the pool is short in between.
            let shortfall = missing - allocator.room
            minAvailable = max(0, minAvailable - shortfall)
        }

        // In an autoscaled pool, a new machine increases the size unless it replaces a lost one, from any zone, that has no replacement
        // yet.
        func group(of definition: DesiredMachine) -> String {
            spec.scales ? "" : definition.zone
        }
        let alreadyReplaced: Set<String> = spec.scales ? Set(all.compactMap(\.entry.definition.replaces)) : []
        let lostToReplace: [DesiredMachine] = lost.reversed().map(\.entry.definition).filter { definition in
            !alreadyReplaced.contains(definition.name) && !input.unreplaced.contains(definition.name)
        }
        var lostByGroup = Dictionary(grouping: lostToReplace, by: group(of:))

        // A new machine can also replace an unlisted host. Otherwise each retry of that host's drain would claim another spare.
        var unlistedToReplace: [String] = []
        if spec.scales {
            unlistedToReplace = leavingUnlistedHosts(input: input).filter { !alreadyReplaced.contains($0) }
        }

        let wanted = scope == .repair ? min(lost.count, missing) : missing
        for index in 0..<min(allocator.room, wanted) {
            var definition = try allocator.next(ranges: &ranges)
            definition.replaces = lostByGroup[group(of: definition)]?.popLast()?.name

            // The first new machines fill the existing vacancies.
            let stillMissing = missing - index
            if definition.replaces == nil, stillMissing <= unlistedToReplace.count {
                definition.replaces = unlistedToReplace.popLast()
            }
            added.append(definition)
        }
    }

    /// Returns the names of the machines in `leaving` whose hosts the pool no longer lists.
    private func leavingUnlistedHosts(input: PlanningInput) -> [String] {
        guard let hosts = PoolHosts(pool, of: input.desired.spec) else { return [] }
        return leaving.map(\.entry.definition).filter { !hosts.lists($0) }.map(\.name)
    }

    // MARK: Rolling machines

    private static func outdatedMachines(in members: [PoolMember], spec: PoolSpec, input: PlanningInput) -> [Outdated] {
        members.compactMap { member in
            guard let reason = member.outdated else { return nil }
            let isFallback = Outdated.reason(member.entry, spec, input.desired.spec, acceptingFallback: true) == nil
            return Outdated(name: member.entry.name, reason: reason, isFallback: isFallback)
        }
    }

    /// Plans the rolling update, and removes the selected machines from `members`, apart from those that can't be rolled now.
    private mutating func roll(
        _ members: inout [PoolMember], selection: RollSelection, spec: PoolSpec, input: PlanningInput, allocator: inout MachineAllocator,
        ranges: inout PodRanges
    ) throws {
        for machine in leaving.prefix(succeeded) where machine.method != .unlist {
            ranges.release(machine.entry.podCIDR, by: .replaced)
        }

        let selected = members.compactMap { SelectedMember($0, by: selection) }
        guard !selected.isEmpty else {
            // Machines that an earlier rolling update replaced are removed under the same budget.
            if succeeded > 0 {
                budget = try RollBudget(spec.update, count: count, unhealthy: 0, pool: pool, cluster: input.state.name)
            }
            return
        }
        let selectedNames = Set(selected.map(\.member.entry.name))
        members.removeAll { selectedNames.contains($0.entry.name) }
        let budget = try setLimits(rolling: selected.map(\.member), besides: members, spec: spec, input: input)

        for (position, machine) in Self.inRollOrder(selected).enumerated() {
            let member = machine.member
            if member.canChangeInPlace(to: spec, input: input) {
                changeInPlace(machine, spec: spec, input: input, staying: &members)
            } else if member.situation.isSilentWorker {
                // An unreachable host can't be released.
                members.append(member)
            } else if allocator.room == 0 {
                // The host that one swap frees is the next plan's spare.
                members.append(member)
                deferral = .hostInUse
            } else {
                try replace(machine, style: budget.style(position), input: input, allocator: &allocator, ranges: &ranges)
            }
        }

        // A selected machine that is waiting for a spare doesn't prove that new machines work.
        let isSpecProven = members.contains { $0.isHealthy && $0.outdated == nil && !selectedNames.contains($0.entry.name) }
        needsCanary = !isSpecProven

        let rolled = Set(swaps.map(\.old.entry.name) + changes.map(\.machine.entry.name) + started.map(\.name))
        outdated.removeAll { rolled.contains($0.name) }
    }

    /// Sets `budget`, `broken` and `minAvailable` for a rolling update, and returns the budget.
    private mutating func setLimits(
        rolling selected: [PoolMember], besides others: [PoolMember], spec: PoolSpec, input: PlanningInput
    ) throws -> RollBudget {
        // Stopped machines don't count, because they are started before any other is removed.
        let unhealthy = others.count { !$0.isHealthy && $0.situation.condition.power != .stopped }
        let budget = try RollBudget(spec.update, count: count, unhealthy: unhealthy, pool: pool, cluster: input.state.name)
        self.budget = budget

        let all = others + selected
        if spec.update.strategy == .inPlace, all.count(where: \.serves) > 1 {
            broken = Set(selected.filter(\.isDownWithFault).map(\.entry.name))
        }

        let mayBeMissing = max(budget.allowed, unhealthy)
        let required = max(0, count - mayBeMissing)
        // Don't wait for an unreachable host or a broken machine as long as another one is in service.
        let silent = all.count { $0.situation.isSilentWorker && !$0.isHealthy }
        let attainable = required - silent - broken.count
        minAvailable = required == 0 ? 0 : max(1, attainable)
        return budget
    }

    /// Machines that are out of service cost no capacity, so they go first, starting with down nodes, which block DaemonSets. Those in
    /// service follow, alternating between zones. Ties go to the oldest machine, because `selected` is in that order.
    private static func inRollOrder(_ selected: [SelectedMember]) -> [SelectedMember] {
        let outOfService = selected.filter { !$0.member.serves }
        let down = outOfService.filter { $0.member.situation.condition.isRemovedFirst }
        let idle = outOfService.filter { !$0.member.situation.condition.isRemovedFirst }
        let inService = selected.filter(\.member.serves)
        return down + idle + alternatingZones(inService)
    }

    /// Takes one machine from each zone in turn, in alphabetical order, so that no zone loses all its old machines at once.
    private static func alternatingZones(_ machines: [SelectedMember]) -> [SelectedMember] {
        let byZone = Dictionary(grouping: machines, by: \.member.entry.zone)
        let queues = byZone.sorted { $0.key < $1.key }.map(\.value)
        let rounds = queues.map(\.count).max() ?? 0

        var ordered: [SelectedMember] = []
        for round in 0..<rounds {
            for queue in queues where round < queue.count {
                ordered.append(queue[round])
            }
        }
        return ordered
    }

    /// - Parameter staying: Gets the machine back if it can't be changed.
    private mutating func changeInPlace(_ machine: SelectedMember, spec: PoolSpec, input: PlanningInput, staying: inout [PoolMember]) {
        let change = InPlaceChange(machine.retirement, instanceType: spec.instanceType, input: input)
        switch change.turn {
        case .now:
            changes.append(change)
        case .afterStart:
            started.append(change.started)
            if change.started != change.definition {
                deferral = .machineNotRunning
            }
        case .never:
            staying.append(machine.member)
        }
    }

    private mutating func replace(
        _ machine: SelectedMember, style: Swap.Style, input: PlanningInput, allocator: inout MachineAllocator, ranges: inout PodRanges
    ) throws {
        let old = machine.member.entry
        let zone = allocator.zone(replacing: old, input: input)

        // The replacement can only reuse the old machine's pod range if that machine is deleted first.
        var new: DesiredMachine
        switch style {
        case .unavailable:
            ranges.releaseToNext(old.podCIDR)
            new = try allocator.next(zone: zone, after: .replaced, ranges: &ranges)
        case .surge:
            new = try allocator.next(zone: zone, after: .replaced, ranges: &ranges)
            ranges.release(old.podCIDR, by: .replaced)
        }
        new.replaces = old.name
        swaps.append(Swap(old: machine.retirement, new: new, style: style))

        if input.reusesReleasedHosts, let host = old.host {
            allocator.release(host)
        }
    }
}

/// A machine that a rolling update applies to, and why.
private struct SelectedMember {
    let member: PoolMember
    let reason: Reason

    /// Returns nil if the machine isn't rolled.
    init?(_ member: PoolMember, by selection: RollSelection) {
        guard let reason = selection.reason(member.entry, differs: member.outdated) else { return nil }
        self.member = member
        self.reason = reason
    }

    var retirement: Retirement { member.retirement(reason) }
}

extension MachineAllocator {
    fileprivate init(for pool: String, spec: PoolSpec, staying: [PoolMember], input: PlanningInput) {
        let market: MachineMarket? = spec.fallsBack(from: input.fullZones) ? nil : spec.market
        self.init(
            pool, role: .worker, zones: spec.zones, instanceType: spec.instanceType, market: market, input: input,
            occupied: staying.map(\.entry.zone))
    }
}
