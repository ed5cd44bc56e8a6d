import ClusterModel

extension Converge {
    /// Adds the steps that remove and replace workers, ordered around the steps that create new ones.
    mutating func planPoolChanges() throws {
        var arrived = arrivalsBeforeDownMachines
        for changeSet in poolChanges {
            let staying: [String] = changeSet.budget == nil ? [] : (changeSet.kept + changeSet.added).map(\.name)
            let settled = staying.filter { !isBroken($0) }.compactMap { lastStep(of: $0) }
            for machine in changeSet.lost + changeSet.leaving.filter(isRemovedImmediately) {
                let waits = machine.method == .drain && !arrived.isEmpty
                retire(machine, changeSet: changeSet, after: waits ? arrived : [])
                if waits { arrived = [beginning(of: machine)] }
            }
            planSucceeded(changeSet, after: settled)
            planSwaps(changeSet, after: settled + controlPlaneChanged)
            try planChanges(changeSet, after: settled + controlPlaneChanged)
        }
        planLeaving()
        planReusedPodRanges()
        let takers = Set(builder.steps.flatMap { $0.takes ?? [] })
        for changeSet in poolChanges {
            let surge = changeSet.budget.map { max(0, $0.surge - succeeded(changeSet).count) } ?? 1
            for (token, count) in [
                (Token.surge(pool: changeSet.pool), surge), (.unavailable(pool: changeSet.pool), changeSet.budget?.unavailable ?? 0),
            ] where takers.contains(token) {
                grants.append(TokenGrant(token, count: count))
            }
        }
        planUncordons()
    }

    func lastStep(of machine: String) -> String? {
        let id = Step.id(Address(.node, machine), .admitNode)
        return builder.contains(id) ? id : nil
    }

    private func isBroken(_ machine: String) -> Bool { situations[machine]?.isBroken == true }

    /// Returns whether the machine has yet to enter or return to service. An earlier run may have created it.
    private func isArriving(_ machine: String) -> Bool {
        situations[machine].map { $0.needsCreation || $0.needsStart || $0.node?.isAdmitted != true } ?? false
    }

    // MARK: Without a replacement

    /// Returns whether the machine is removed without waiting for any other removal. During an upgrade, waiting with a down node would
    /// deadlock: new workers wait for the add-ons, and a DaemonSet waits for that node to be removed.
    private func isRemovedImmediately(_ machine: Retirement) -> Bool {
        !machine.isCreated || downMachines.contains(machine) || (machine.condition.isRemovedFirst && !addonsUpgraded.isEmpty)
    }

    /// The steps that a surplus machine without a working kubelet waits for, because its containers may still serve. Replacements are left
    /// out, because they take turns with the drains that wait for this machine.
    private var arrivalsBeforeDownMachines: [String] {
        guard !downMachines.names.isEmpty, addonsUpgraded.isEmpty else { return [] }
        let staying: [String] = poolChanges.flatMap { $0.kept + $0.added }.map(\.name)
        return staying.filter(isArriving).compactMap { lastStep(of: $0) }
    }

    /// Returns the running machines whose replacements an earlier rolling update created. Each counts against the surge from the start.
    private func succeeded(_ changeSet: PoolChanges) -> [Retirement] {
        changeSet.budget == nil
            ? [] : changeSet.leaving.prefix(changeSet.succeeded).filter { $0.method != .unlist && !isRemovedImmediately($0) }
    }

    private mutating func planSucceeded(_ changeSet: PoolChanges, after settled: [String]) {
        for (index, machine) in succeeded(changeSet).enumerated() {
            retire(
                machine, changeSet: changeSet, after: settled,
                gives: index < changeSet.budget?.surge ?? 0 ? [.surge(pool: changeSet.pool)] : [])
        }
    }

    /// Removes the remaining machines last, one per pool at a time, after the new machines of all pools are in service.
    private mutating func planLeaving() {
        guard poolChanges.contains(where: { !$0.leaving.isEmpty }) else { return }
        var arrived = poolChanges.flatMap(\.machines).filter { isArriving($0.name) }.compactMap { lastStep(of: $0.name) }
        // A worker that an upgrade took out of service isn't broken, and must return before another is removed.
        arrived += validationsOfUnfinishedWorkers()
        for changeSet in poolChanges {
            let planned = Set(succeeded(changeSet).map(\.entry.name))
            let leaving = changeSet.leaving.filter { !isRemovedImmediately($0) && !planned.contains($0.entry.name) }
            guard let first = leaving.first else { continue }
            var before = arrived + changeSet.machines.filter { !isBroken($0.name) }.compactMap { lastStep(of: $0.name) }
            // Draining at the same time as a replaced machine could evict an application's last ready pod.
            before += (planned.sorted() + changeSet.swaps.map(\.old.entry.name)).map { Step.id(Address(.machine, $0), .deleteMachine) }
            before += changeSet.changes.map { Step.id(Address(.node, $0.machine.entry.name), .validateNode) }
            // Later removals depend only on the first one. Making each depend on every new machine would bloat the plan.
            let begun = before.isEmpty ? [] : [beginning(of: first)]
            for machine in leaving {
                // Nothing runs on a dead machine, so no step waits for its removal.
                let isDead = machine.method == .unlist
                let token = isDead || changeSet.budget != nil ? [] : [Token.surge(pool: changeSet.pool)]
                let gone = retire(machine, changeSet: changeSet, after: before, takes: token, gives: token)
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

    private mutating func planSwaps(_ changeSet: PoolChanges, after settled: [String]) {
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
                retire(
                    swap.old, changeSet: changeSet, isTainted: true, after: proven, tainted: released,
                    gives: [.surge(pool: changeSet.pool)])
            case .unavailable:
                let gone = retire(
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
        return !input.state.machines.values.contains {
            $0.podCIDR == swap.new.podCIDR && $0.role == .worker && $0.name != swap.old.entry.name
        }
    }

    // MARK: One machine

    /// Removes a worker: stops its kubelet, then deletes its Node, its route and its machine, in that order.
    @discardableResult
    private mutating func retire(
        _ machine: Retirement, changeSet: PoolChanges, isTainted: Bool = false, after: [String] = [],
        tainted: [String] = [], takes: [Token] = [], gives: [Token] = []
    ) -> String {
        let name = machine.entry.name
        let node = Address(.node, name)
        var takes = takes
        // Avoid a cycle: the API step waits for a new control plane node, which waits for this machine's pod range.
        let apiReady = control.added.contains { $0.podCIDR == machine.entry.podCIDR } ? [] : self.apiReady
        // The Node of a down machine doesn't wait for its turn. The machine does, so its disk stays until the replacement works.
        let isNodeFirst = machine.method != .drain && downMachines.contains(machine)
        var before = (isNodeFirst ? [] : after) + apiReady
        func taken() -> [Token] {
            guard !isNodeFirst else { return [] }
            defer { takes = [] }
            return takes
        }
        switch machine.method {
        case .drain:
            if isTainted {
                before.append(builder.add(node, .cluster(.taintNode), after: tainted, reason: machine.reason))
            }
            let pool = spec.pools.first { $0.name == changeSet.pool }
            let cordoned = builder.add(
                node, .cluster(.cordonNode), after: before, takes: taken(),
                guards: pool == nil ? [] : [.poolAvailable(pool: changeSet.pool, least: changeSet.least)], reason: machine.reason)
            let options = input.drainOptions(removing: machine.entry, from: pool)
            let drained = builder.add(node, .cluster(.drainNode(options: options)), after: [cordoned], reason: machine.reason)
            before = [stopKubelet(of: machine, after: [drained])]
        case .stop:
            before = [builder.add(Address(.machine, name), .cloud(.stopMachine), after: before, takes: taken(), reason: machine.reason)]
        case .unlist: break
        }
        let unlisted = builder.add(node, .cluster(.deleteNode), after: before + apiReady, takes: taken(), reason: machine.reason)
        // If the state is an older copy, the range may now belong to another machine.
        let isOwn = input.otherMachine(at: machine.entry.podCIDR, than: name) == nil
        before = [unlisted] + (isNodeFirst ? after : [])
        if isOwn {
            let action = Action.cloud(.deleteRoute(podCIDR: machine.entry.podCIDR))
            before = [builder.add(Address(.route, name), action, after: before, reason: machine.reason)]
        }
        return builder.add(
            Address(.machine, name), .cloud(.deleteMachine), after: before, takes: takes, gives: gives, guards: [.ownership],
            reason: machine.reason)
    }

    /// Stops a drained machine's kubelet before its node is deleted.
    mutating func stopKubelet(of machine: Retirement, after: [String]) -> String {
        let name = machine.entry.name
        guard !machine.condition.stopsThroughCloud else {
            return builder.add(
                Address(.machine, name), .cloud(.stopMachine), after: after,
                reason: Reason(
                    "kubelet", old: machine.isReached ? "not ready" : "nobody can log in to stop it", new: "stopped with its machine")
            )
        }
        return builder.add(
            Address(.service, "\(name)/node"), .machine(.stopServices(services: [.kubelet])), after: after,
            reason: Reason("services", old: "active", new: "its node is removed"))
    }

    /// Returns the services that can be stopped gracefully. Without a login, the only option is to leave the cloud's endpoint.
    func stoppable(_ services: [NodeService], on machine: Retirement) -> [NodeService] {
        // Systemd refuses to stop a unit that doesn't exist. An interrupted run may have partly released a host, and kubelet's unit may
        // have been deleted on any machine.
        if let facts = input.observation.hosts[machine.entry.name]?.facts {
            return services.filter { facts.services[$0] != nil || machine.entry.host == nil && $0 != .kubelet }
        }
        guard !machine.isReached else { return services }
        return input.desired.spec.cloud.provider.traits.sharesAPIAddress ? [] : services.filter { $0 == .apiAddress }
    }

    // MARK: Interrupted runs

    /// Removes the cordons and taints that an interrupted run left on the remaining nodes.
    private mutating func planUncordons() {
        let marked = input.observation.cluster.nodes.filter { $0.isMarkedByRoll || $0.isExcludedFromLoadBalancers }
        guard !marked.isEmpty else { return }
        let leaving = Set(
            poolChanges.flatMap { $0.leaving.map(\.entry.name) + $0.swaps.map(\.old.entry.name) }
                + (control.dead + control.leaving).map(\.entry.name)
                + control.swaps.map(\.old.entry.name)
        ).union(changedInPlace).union(unfinishedUpgrades.map(\.name))
        for node in marked.sorted(byText: \.name) where !leaving.contains(node.name) && input.state.machines[node.name] != nil {
            builder.add(
                Address(.node, node.name), .cluster(.uncordonNode), after: [lastStep(of: node.name)],
                reason: Reason("spec.unschedulable", old: "set by a run that did not reach its end", new: "reverted"))
        }
    }
}

extension NodeObservation {
    /// Whether the node has a taint or cordon from a rolling update.
    var isMarkedByRoll: Bool { annotations[DesiredNode.cordonAnnotation] != nil || taints.contains(DesiredNode.leavingTaint) }
}
