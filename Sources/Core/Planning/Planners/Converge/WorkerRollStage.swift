import ClusterModel

/// Removes, replaces and changes workers, in order around the steps that create new ones.
///
/// A pool's swaps aren't chained to each other. Each takes one of the pool's tokens when it starts and gives it back when it ends, so the
/// number of tokens, which comes from `RollBudget`, limits how many run at once. The engine gives a free token to the first step in the
/// plan that is waiting for it.
///
/// For example, take five healthy, outdated cloud machines with `maxSurge: 2`, `maxUnavailable: 0` and pod ranges to spare. Machines 1
/// and 2 are in zone a, 3 and 4 in zone b, and 5 in zone c.
///
/// 1. `PoolChanges` alternates between the zones, which gives the order 1, 3, 5, 2, 4.
/// 2. No machine may be missing, so every swap is a surge: it creates the replacement before it drains the old machine. There are two
///    surge tokens.
/// 3. No machine shows yet that the new spec works, so the replacement of 1 is a canary. It takes a token, and the other swaps wait until
///    it is validated.
/// 4. Machine 1 is then drained and deleted, while the replacement of 3 is created with the second token.
/// 5. Each deletion of an old machine frees a token, which starts the next replacement: that of 5, then 2, then 4. The pool never has more
///    than seven machines.
struct WorkerRollStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let nodes: NodeSteps
    let inPlace: InPlaceSteps
    let controlPlane: ControlPlaneRollSteps
    let addonsUpgraded: [String]

    private var removal: WorkerRemoval { WorkerRemoval(fleet: fleet, builder: builder, apiReady: nodes.apiReady) }

    func plan() throws {
        var arrivals = arrivalsBeforeDownMachines
        for changeSet in fleet.poolChanges {
            delayNewWorkersDuringUpgrade(changeSet)
            let settled = admissionsBeforeRoll(changeSet)
            planImmediateRemovals(changeSet, drainsAfter: &arrivals)
            planAlreadyReplaced(changeSet, after: settled)
            planSwaps(changeSet, after: settled + controlPlane.changed)
            try planChanges(changeSet, after: settled + controlPlane.changed)
        }
        planLeaving()
        planReusedPodRanges()
        grantTokens()
        planUncordons()
    }

    /// A worker must never be newer than an API server.
    private func delayNewWorkersDuringUpgrade(_ changeSet: PoolChanges) {
        guard fleet.finishesUpgrade else { return }
        for machine in changeSet.added {
            builder.amend(creation(of: machine.name)) { $0.after += controlPlane.settled }
        }
    }

    /// Returns the steps that bring the pool's other machines into service, which its roll waits for. Empty if the pool isn't rolled.
    private func admissionsBeforeRoll(_ changeSet: PoolChanges) -> [String] {
        guard changeSet.budget != nil else { return [] }
        let staying = changeSet.kept + changeSet.added
        return admissions(of: staying) { !isBroken($0) }
    }

    /// Grants each pool the tokens that its steps take.
    private func grantTokens() {
        let needed = Set(builder.steps.flatMap { $0.takes ?? [] })
        func grant(_ token: Token, count: Int) {
            guard needed.contains(token) else { return }
            builder.grants.append(TokenGrant(token, count: count))
        }

        for changeSet in fleet.poolChanges {
            if let budget = changeSet.budget {
                let unusedSurge = max(0, budget.surge - alreadyReplaced(changeSet).count)
                grant(.surge(pool: changeSet.pool), count: unusedSurge)
                grant(.unavailable(pool: changeSet.pool), count: budget.unavailable)
            } else {
                // Without a roll, surplus machines take turns with a single token.
                grant(.surge(pool: changeSet.pool), count: 1)
                grant(.unavailable(pool: changeSet.pool), count: 0)
            }
        }
    }

    // MARK: Machines and their steps

    private func isBroken(_ machine: String) -> Bool {
        fleet.situations[machine]?.isBroken == true
    }

    /// Returns whether the machine has yet to enter or return to service. An earlier run may have created it.
    private func isArriving(_ machine: String) -> Bool {
        guard let situation = fleet.situations[machine] else { return false }
        return situation.needsCreation || situation.needsStart || situation.node?.isAdmitted != true
    }

    /// Returns the steps planned so far that admit the machines whose names pass the test.
    private func admissions(of machines: [DesiredMachine], where isIncluded: (String) -> Bool) -> [String] {
        machines.map(\.name).filter(isIncluded).compactMap { builder.admission(of: $0) }
    }

    private func creation(of machine: String) -> String {
        Step.id(Address(.machine, machine), .createMachine)
    }

    private func deletion(of machine: String) -> String {
        Step.id(Address(.machine, machine), .deleteMachine)
    }

    /// Returns the first step of the machine's removal.
    private func beginning(of machine: Retirement) -> String {
        switch machine.method {
        case .drain: Step.id(Address(.node, machine.entry.name), .cordonNode)
        case .stop: Step.id(Address(.machine, machine.entry.name), .stopMachine)
        case .unlist: Step.id(Address(.node, machine.entry.name), .deleteNode)
        }
    }

    // MARK: Without a replacement

    /// Returns whether the machine is removed without waiting for any other removal. During an upgrade, waiting with a down node would
    /// deadlock: new workers wait for the add-ons, and a DaemonSet waits for that node to be removed.
    private func isRemovedImmediately(_ machine: Retirement) -> Bool {
        let blocksAddons = machine.condition.isRemovedFirst && !addonsUpgraded.isEmpty
        return !machine.isCreated || fleet.downMachines.contains(machine) || blocksAddons
    }

    /// The steps that a surplus machine without a working kubelet waits for, because its containers may still serve. Replacements are left
    /// out, because they take turns with the drains that wait for this machine.
    private var arrivalsBeforeDownMachines: [String] {
        guard !fleet.downMachines.names.isEmpty, addonsUpgraded.isEmpty else { return [] }
        let staying = fleet.poolChanges.flatMap { $0.kept + $0.added }
        return admissions(of: staying, where: isArriving)
    }

    /// - Parameter arrivals: The steps that drains wait for. Once a drain does, its first step stands in for them.
    private func planImmediateRemovals(_ changeSet: PoolChanges, drainsAfter arrivals: inout [String]) {
        for machine in changeSet.lost + changeSet.leaving.filter(isRemovedImmediately) {
            if machine.method == .drain, !arrivals.isEmpty {
                removal.retire(machine, changeSet: changeSet, after: arrivals)
                arrivals = [beginning(of: machine)]
            } else {
                removal.retire(machine, changeSet: changeSet)
            }
        }
    }

    /// Returns the running machines whose replacements an earlier rolling update created. Each counts against the surge from the start.
    private func alreadyReplaced(_ changeSet: PoolChanges) -> [Retirement] {
        guard changeSet.budget != nil else { return [] }
        return changeSet.leaving.prefix(changeSet.succeeded).filter { $0.method != .unlist && !isRemovedImmediately($0) }
    }

    private func planAlreadyReplaced(_ changeSet: PoolChanges, after settled: [String]) {
        guard let budget = changeSet.budget else { return }
        for (index, machine) in alreadyReplaced(changeSet).enumerated() {
            let holdsToken = index < budget.surge
            removal.retire(machine, changeSet: changeSet, after: settled, gives: holdsToken ? [.surge(pool: changeSet.pool)] : [])
        }
    }

    /// Removes the remaining machines last, one per pool at a time, after the new and changed machines of all pools are in service.
    private func planLeaving() {
        guard fleet.poolChanges.contains(where: { !$0.leaving.isEmpty }) else { return }

        var arrivals = admissions(of: fleet.poolChanges.flatMap(\.machines), where: isArriving)
        // A worker that an upgrade took out of service isn't broken, and must return before another is removed.
        arrivals += fleet.validationsOfUnfinishedWorkers()
        // The pods of a worker that is changed in place may have no other node than a leaving one.
        arrivals += fleet.poolChanges.flatMap(validationsOfWorkingMachines)

        for changeSet in fleet.poolChanges {
            let replaced = Set(alreadyReplaced(changeSet).map(\.entry.name))
            let leaving = changeSet.leaving.filter { !isRemovedImmediately($0) && !replaced.contains($0.entry.name) }
            guard let first = leaving.first else { continue }

            var before = arrivals
            before += admissions(of: changeSet.machines) { !isBroken($0) }
            // Draining at the same time as a replaced machine could evict an application's last ready pod.
            before += replaced.sorted().map { deletion(of: $0) }
            before += changeSet.swaps.map { deletion(of: $0.old.entry.name) }
            before += changeSet.changes.map { Step.id(Address(.node, $0.machine.entry.name), .validateNode) }

            // Later removals depend only on the first one. Making each depend on every new machine would bloat the plan.
            let begun = before.isEmpty ? [] : [beginning(of: first)]
            removeInTurn(leaving, changeSet: changeSet, firstAfter: before, othersAfter: begun)
            if !arrivals.isEmpty {
                arrivals = begun
            }
        }
    }

    /// Returns the last steps of the pool's changes in place, without those of broken machines.
    private func validationsOfWorkingMachines(in changeSet: PoolChanges) -> [String] {
        let working = changeSet.changes.map(\.machine.entry.name).filter { !changeSet.broken.contains($0) }
        return working.map { Step.id(Address(.node, $0), .validateNode) }
    }

    private func removeInTurn(_ machines: [Retirement], changeSet: PoolChanges, firstAfter: [String], othersAfter: [String]) {
        var before = firstAfter
        for machine in machines {
            if machine.method == .unlist {
                // Nothing runs on a dead machine, so no step waits for its removal.
                removal.retire(machine, changeSet: changeSet, after: before)
                before = othersAfter
            } else if changeSet.budget == nil {
                let token = Token.surge(pool: changeSet.pool)
                removal.retire(machine, changeSet: changeSet, after: before, takes: [token], gives: [token])
                before = othersAfter
            } else {
                // The pool's tokens belong to its roll, so the next removal waits for this one instead.
                let deleted = removal.retire(machine, changeSet: changeSet, after: before)
                before = [deleted]
            }
        }
    }

    // MARK: Replacements

    private func planSwaps(_ changeSet: PoolChanges, after settled: [String]) {
        guard let budget = changeSet.budget else { return }

        // Machines that already have a replacement use up the surge. If no surge is allowed, they are deleted first.
        var before = settled
        if budget.surge == 0 {
            before += alreadyReplaced(changeSet).map { deletion(of: $0.entry.name) }
        }

        let countBeforeAddons = changeSet.swaps.prefix(while: precedesAddons).count
        for (index, swap) in changeSet.swaps.enumerated() {
            let isBeforeAddons = index < countBeforeAddons
            let prerequisites = isBeforeAddons ? before : before + addonsUpgraded

            let admitted = Step.id(Address(.node, swap.new.name), .admitNode)
            var inService = admitted
            let isCanary = index == 0 && changeSet.needsCanary
            if isCanary {
                inService = builder.add(
                    Address(.node, swap.new.name), .cluster(.validateNode), after: [admitted],
                    reason: Reason("first of pool \(changeSet.pool)", new: "healthy before the others follow"))
                // All later swaps wait for the canary.
                before.append(inService)
            }

            switch swap.style {
            case .surge: planCreatingFirst(swap, changeSet: changeSet, after: prerequisites, inService: inService)
            case .unavailable: planRemovingFirst(swap, changeSet: changeSet, after: prerequisites, inService: inService)
            }

            if isBeforeAddons {
                delayAddons(until: [admitted, deletion(of: swap.old.entry.name)])
            }
        }
    }

    /// Holds a surge token from the creation of the new machine until the deletion of the old one.
    /// - Parameter inService: The step after which the new machine counts as working.
    private func planCreatingFirst(_ swap: Swap, changeSet: PoolChanges, after prerequisites: [String], inService: String) {
        let token = Token.surge(pool: changeSet.pool)
        builder.amend(creation(of: swap.new.name)) { step in
            step.after += prerequisites
            step.takes = [token]
        }
        removal.retire(swap.old, changeSet: changeSet, after: [inService], taintedAfter: prerequisites, gives: [token])
    }

    /// Holds an unavailable token from the removal of the old machine until the new one works.
    /// - Parameter inService: The step after which the new machine counts as working.
    private func planRemovingFirst(_ swap: Swap, changeSet: PoolChanges, after prerequisites: [String], inService: String) {
        let token = Token.unavailable(pool: changeSet.pool)
        let deleted = removal.retire(swap.old, changeSet: changeSet, after: prerequisites, taintedAfter: prerequisites, takes: [token])
        builder.amend(creation(of: swap.new.name)) { $0.after.append(deleted) }
        builder.amend(inService) { $0.gives = [token] }
    }

    /// Returns whether the swap runs before the add-ons, because a DaemonSet can't roll out while a dead node is listed. It can't if the
    /// replacement needs the pod range of another worker, which is only removed after the add-ons.
    private func precedesAddons(_ swap: Swap) -> Bool {
        guard !addonsUpgraded.isEmpty, swap.old.condition.isRemovedFirst else { return false }
        let needsAnotherWorkersRange = fleet.input.state.machines.values.contains { other in
            other.podCIDR == swap.new.podCIDR && other.role == .worker && other.name != swap.old.entry.name
        }
        return !needsAnotherWorkersRange
    }

    private func delayAddons(until steps: [String]) {
        for addon in addonsUpgraded {
            builder.amend(addon) { $0.after += steps }
        }
    }

    // MARK: Changes in place

    private func planChanges(_ changeSet: PoolChanges, after settled: [String]) throws {
        let pool = fleet.spec.pools.first { $0.name == changeSet.pool }

        // A broken machine doesn't use the budget, and no step waits for it.
        for change in changeSet.changes where changeSet.broken.contains(change.machine.entry.name) {
            _ = try inPlace.plan(change, pool: pool, stopping: [.kubelet], after: settled)
        }

        let changes = changeSet.changes.filter { !changeSet.broken.contains($0.machine.entry.name) }
        let token = Token.unavailable(pool: changeSet.pool)
        // A DaemonSet can't roll out while a node is down, so those nodes come before the add-ons.
        let countBeforeAddons = changes.prefix(while: \.machine.condition.isRemovedFirst).count
        // Finish an earlier run's changes first.
        var validations = fleet.validationsOfUnfinishedWorkers(in: changeSet.pool)

        for (index, change) in changes.enumerated() {
            let isBeforeAddons = index < countBeforeAddons
            var prerequisites = settled + validations
            if !isBeforeAddons {
                prerequisites += addonsUpgraded
            }

            let validated = try inPlace.plan(
                change, pool: pool, stopping: [.kubelet], after: prerequisites, takes: [token],
                guards: [.poolAvailable(pool: changeSet.pool, least: changeSet.minAvailable)])
            builder.amend(validated) { $0.gives = [token] }

            let isCanary = index == 0 && changeSet.needsCanary
            if isCanary {
                validations = [validated]
            }
            if isBeforeAddons {
                delayAddons(until: [validated])
            }
        }
    }

    // MARK: Pod ranges and interrupted runs

    /// Makes each new machine that reuses a pod range wait until the previous owner, with its node and route, is deleted.
    private func planReusedPodRanges() {
        let created: [DesiredMachine] = builder.steps.compactMap { step in
            guard case .cloud(.createMachine(let definition)) = step.action else { return nil }
            return definition
        }
        guard !created.isEmpty else { return }

        var owners: [IPv4CIDR: [String]] = [:]
        for (name, entry) in fleet.input.state.machines {
            owners[entry.podCIDR, default: []].append(name)
        }

        for definition in created where fleet.input.state.machines[definition.name] == nil {
            let previousOwners = owners[definition.podCIDR] ?? []
            let deletions = previousOwners.map { deletion(of: $0) }.filter(builder.contains)
            guard !deletions.isEmpty else { continue }
            builder.amend(creation(of: definition.name)) { $0.after += deletions.sorted() }
        }
    }

    /// Removes the cordons and taints that an interrupted run left on the remaining nodes.
    private func planUncordons() {
        let marked = fleet.input.observation.cluster.nodes.filter { $0.isMarkedByRoll || $0.isExcludedFromLoadBalancers }
        guard !marked.isEmpty else { return }

        let skipped = machinesRemovedOrChanged()
        for node in marked.sorted(byText: \.name) {
            guard !skipped.contains(node.name), fleet.input.state.machines[node.name] != nil else { continue }
            builder.add(
                Address(.node, node.name), .cluster(.uncordonNode), after: [builder.admission(of: node.name)],
                reason: Reason("spec.unschedulable", old: "set by a run that did not reach its end", new: "reverted"))
        }
    }

    private func machinesRemovedOrChanged() -> Set<String> {
        var names = fleet.changedInPlace
        names.formUnion(fleet.unfinishedUpgrades.map(\.name))
        names.formUnion(fleet.control.dead.map(\.entry.name))
        names.formUnion(fleet.control.leaving.map(\.entry.name))
        names.formUnion(fleet.control.swaps.map(\.old.entry.name))
        for changeSet in fleet.poolChanges {
            names.formUnion(changeSet.leaving.map(\.entry.name))
            names.formUnion(changeSet.swaps.map(\.old.entry.name))
        }
        return names
    }
}
