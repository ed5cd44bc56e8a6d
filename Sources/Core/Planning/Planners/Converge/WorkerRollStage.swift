import ClusterModel

/// Removes, replaces and changes workers, in order around the steps that create new ones.
struct WorkerRollStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let nodes: NodeSteps
    let inPlace: InPlaceSteps
    let controlPlane: ControlPlaneRollSteps
    let addonsUpgraded: [String]

    private var removal: WorkerRemoval { WorkerRemoval(fleet: fleet, builder: builder, apiReady: nodes.apiReady) }

    func plan() throws {
        var arrived = arrivalsBeforeDownMachines
        for changeSet in fleet.poolChanges {
            // A worker must never be newer than an API server.
            for machine in changeSet.added where fleet.finishesUpgrade {
                builder.amend(Step.id(Address(.machine, machine.name), .createMachine)) { $0.after += controlPlane.settled }
            }
            let staying: [String] = changeSet.budget == nil ? [] : (changeSet.kept + changeSet.added).map(\.name)
            let settled = staying.filter { !isBroken($0) }.compactMap { builder.admission(of: $0) }
            for machine in changeSet.lost + changeSet.leaving.filter(isRemovedImmediately) {
                let waits = machine.method == .drain && !arrived.isEmpty
                removal.retire(machine, changeSet: changeSet, after: waits ? arrived : [])
                if waits { arrived = [beginning(of: machine)] }
            }
            planSucceeded(changeSet, after: settled)
            planSwaps(changeSet, after: settled + controlPlane.changed)
            try planChanges(changeSet, after: settled + controlPlane.changed)
        }
        planLeaving()
        planReusedPodRanges()
        let takers = Set(builder.steps.flatMap { $0.takes ?? [] })
        for changeSet in fleet.poolChanges {
            let surge = changeSet.budget.map { max(0, $0.surge - succeeded(changeSet).count) } ?? 1
            for (token, count) in [
                (Token.surge(pool: changeSet.pool), surge), (.unavailable(pool: changeSet.pool), changeSet.budget?.unavailable ?? 0),
            ] where takers.contains(token) {
                builder.grants.append(TokenGrant(token, count: count))
            }
        }
        planUncordons()
    }

    private func isBroken(_ machine: String) -> Bool { fleet.situations[machine]?.isBroken == true }

    /// Returns whether the machine has yet to enter or return to service. An earlier run may have created it.
    private func isArriving(_ machine: String) -> Bool {
        fleet.situations[machine].map { $0.needsCreation || $0.needsStart || $0.node?.isAdmitted != true } ?? false
    }

    // MARK: Without a replacement

    /// Returns whether the machine is removed without waiting for any other removal. During an upgrade, waiting with a down node would
    /// deadlock: new workers wait for the add-ons, and a DaemonSet waits for that node to be removed.
    private func isRemovedImmediately(_ machine: Retirement) -> Bool {
        !machine.isCreated || fleet.downMachines.contains(machine) || (machine.condition.isRemovedFirst && !addonsUpgraded.isEmpty)
    }

    /// The steps that a surplus machine without a working kubelet waits for, because its containers may still serve. Replacements are left
    /// out, because they take turns with the drains that wait for this machine.
    private var arrivalsBeforeDownMachines: [String] {
        guard !fleet.downMachines.names.isEmpty, addonsUpgraded.isEmpty else { return [] }
        let staying: [String] = fleet.poolChanges.flatMap { $0.kept + $0.added }.map(\.name)
        return staying.filter(isArriving).compactMap { builder.admission(of: $0) }
    }

    /// Returns the running machines whose replacements an earlier rolling update created. Each counts against the surge from the start.
    private func succeeded(_ changeSet: PoolChanges) -> [Retirement] {
        changeSet.budget == nil
            ? [] : changeSet.leaving.prefix(changeSet.succeeded).filter { $0.method != .unlist && !isRemovedImmediately($0) }
    }

    private func planSucceeded(_ changeSet: PoolChanges, after settled: [String]) {
        for (index, machine) in succeeded(changeSet).enumerated() {
            removal.retire(
                machine, changeSet: changeSet, after: settled,
                gives: index < changeSet.budget?.surge ?? 0 ? [.surge(pool: changeSet.pool)] : [])
        }
    }

    /// Removes the remaining machines last, one per pool at a time, after the new machines of all pools are in service.
    private func planLeaving() {
        guard fleet.poolChanges.contains(where: { !$0.leaving.isEmpty }) else { return }
        var arrived = fleet.poolChanges.flatMap(\.machines).filter { isArriving($0.name) }.compactMap { builder.admission(of: $0.name) }
        // A worker that an upgrade took out of service isn't broken, and must return before another is removed.
        arrived += fleet.validationsOfUnfinishedWorkers()
        for changeSet in fleet.poolChanges {
            let planned = Set(succeeded(changeSet).map(\.entry.name))
            let leaving = changeSet.leaving.filter { !isRemovedImmediately($0) && !planned.contains($0.entry.name) }
            guard let first = leaving.first else { continue }
            var before = arrived + changeSet.machines.filter { !isBroken($0.name) }.compactMap { builder.admission(of: $0.name) }
            // Draining at the same time as a replaced machine could evict an application's last ready pod.
            before += (planned.sorted() + changeSet.swaps.map(\.old.entry.name)).map { Step.id(Address(.machine, $0), .deleteMachine) }
            before += changeSet.changes.map { Step.id(Address(.node, $0.machine.entry.name), .validateNode) }
            // Later removals depend only on the first one. Making each depend on every new machine would bloat the plan.
            let begun = before.isEmpty ? [] : [beginning(of: first)]
            for machine in leaving {
                // Nothing runs on a dead machine, so no step waits for its removal.
                let isDead = machine.method == .unlist
                let token = isDead || changeSet.budget != nil ? [] : [Token.surge(pool: changeSet.pool)]
                let gone = removal.retire(machine, changeSet: changeSet, after: before, takes: token, gives: token)
                before = isDead || changeSet.budget == nil ? begun : [gone]
            }
            if !arrived.isEmpty { arrived = begun }
        }
    }

    /// Returns the first step of the machine's removal.
    private func beginning(of machine: Retirement) -> String {
        switch machine.method {
        case .drain: Step.id(Address(.node, machine.entry.name), .cordonNode)
        case .stop: Step.id(Address(.machine, machine.entry.name), .stopMachine)
        case .unlist: Step.id(Address(.node, machine.entry.name), .deleteNode)
        }
    }

    // MARK: Replacements

    private func planSwaps(_ changeSet: PoolChanges, after settled: [String]) {
        guard let budget = changeSet.budget else { return }
        // Machines that already have a replacement use up the surge. If no surge is allowed, they are deleted first.
        let before =
            budget.surge == 0
            ? settled + succeeded(changeSet).map { Step.id(Address(.machine, $0.entry.name), .deleteMachine) }
            : settled
        var canary: [String] = []
        let early = changeSet.swaps.prefix(while: precedesAddons).count
        for (index, swap) in changeSet.swaps.enumerated() {
            let released = before + canary + (index < early ? [] : addonsUpgraded)
            let isCanary = index == 0 && changeSet.needsCanary
            let create = Step.id(Address(.machine, swap.new.name), .createMachine)
            let admit = Step.id(Address(.node, swap.new.name), .admitNode)
            var proven = [admit]
            if isCanary {
                proven = [
                    builder.add(
                        Address(.node, swap.new.name), .cluster(.validateNode), after: [admit],
                        reason: Reason("first of pool \(changeSet.pool)", new: "healthy before the others follow"))
                ]
            }
            switch swap.style {
            case .surge:
                builder.amend(create) { step in
                    step.after += released
                    step.takes = [.surge(pool: changeSet.pool)]
                }
                removal.retire(
                    swap.old, changeSet: changeSet, isTainted: true, after: proven, tainted: released,
                    gives: [.surge(pool: changeSet.pool)])
            case .unavailable:
                let gone = removal.retire(
                    swap.old, changeSet: changeSet, isTainted: true, after: released, tainted: released,
                    takes: [.unavailable(pool: changeSet.pool)])
                builder.amend(create) { $0.after.append(gone) }
                builder.amend(proven[0]) { $0.gives = [.unavailable(pool: changeSet.pool)] }
            }
            if isCanary { canary = proven }
            for addon in addonsUpgraded where index < early {
                builder.amend(addon) { $0.after += [admit, Step.id(Address(.machine, swap.old.entry.name), .deleteMachine)] }
            }
        }
    }

    /// Returns whether the swap runs before the add-ons, because a DaemonSet can't roll out while a dead node is listed. It can't if the
    /// replacement needs the pod range of another worker, which is only removed after the add-ons.
    private func precedesAddons(_ swap: Swap) -> Bool {
        guard !addonsUpgraded.isEmpty, swap.old.condition.isRemovedFirst else { return false }
        return !fleet.input.state.machines.values.contains {
            $0.podCIDR == swap.new.podCIDR && $0.role == .worker && $0.name != swap.old.entry.name
        }
    }

    // MARK: Changes in place

    private func planChanges(_ changeSet: PoolChanges, after settled: [String]) throws {
        let pool = fleet.spec.pools.first { $0.name == changeSet.pool }
        let token = Token.unavailable(pool: changeSet.pool)
        // A broken machine doesn't use the budget, and no step waits for it.
        for change in changeSet.changes where changeSet.broken.contains(change.machine.entry.name) {
            _ = try inPlace.plan(change, pool: pool, stopping: [.kubelet], after: settled)
        }
        let changes = changeSet.changes.filter { !changeSet.broken.contains($0.machine.entry.name) }
        // A DaemonSet can't roll out while a node is down, so those nodes come before the add-ons.
        let early = changes.prefix(while: \.machine.condition.isRemovedFirst).count
        // Finish an earlier run's changes first.
        var canary = fleet.validationsOfUnfinishedWorkers(in: changeSet.pool)
        for (index, change) in changes.enumerated() {
            let validated = try inPlace.plan(
                change, pool: pool, stopping: [.kubelet], after: settled + canary + (index < early ? [] : addonsUpgraded), takes: [token],
                guards: [.poolAvailable(pool: changeSet.pool, least: changeSet.least)])
            builder.amend(validated) { $0.gives = [token] }
            if index == 0, changeSet.needsCanary { canary = [validated] }
            for addon in addonsUpgraded where index < early { builder.amend(addon) { $0.after.append(validated) } }
        }
    }

    // MARK: Pod ranges and interrupted runs

    /// Makes each new machine that reuses a pod range wait until the previous owner, with its node and route, is deleted.
    private func planReusedPodRanges() {
        let created: [DesiredMachine] = builder.steps.compactMap { step in
            if case .cloud(.createMachine(let design)) = step.action { design } else { nil }
        }
        guard !created.isEmpty else { return }
        var owners: [IPv4CIDR: [String]] = [:]
        for (name, entry) in fleet.input.state.machines { owners[entry.podCIDR, default: []].append(name) }
        for design in created where fleet.input.state.machines[design.name] == nil {
            let removals = (owners[design.podCIDR] ?? []).map { Step.id(Address(.machine, $0), .deleteMachine) }
                .filter(builder.contains).sorted()
            guard !removals.isEmpty else { continue }
            builder.amend(Step.id(Address(.machine, design.name), .createMachine)) { $0.after += removals }
        }
    }

    /// Removes the cordons and taints that an interrupted run left on the remaining nodes.
    private func planUncordons() {
        let marked = fleet.input.observation.cluster.nodes.filter { $0.isMarkedByRoll || $0.isExcludedFromLoadBalancers }
        guard !marked.isEmpty else { return }
        let leaving = Set(
            fleet.poolChanges.flatMap { $0.leaving.map(\.entry.name) + $0.swaps.map(\.old.entry.name) }
                + (fleet.control.dead + fleet.control.leaving).map(\.entry.name)
                + fleet.control.swaps.map(\.old.entry.name)
        ).union(fleet.changedInPlace).union(fleet.unfinishedUpgrades.map(\.name))
        for node in marked.sorted(byText: \.name) where !leaving.contains(node.name) && fleet.input.state.machines[node.name] != nil {
            builder.add(
                Address(.node, node.name), .cluster(.uncordonNode), after: [builder.admission(of: node.name)],
                reason: Reason("spec.unschedulable", old: "set by a run that did not reach its end", new: "reverted"))
        }
    }
}
