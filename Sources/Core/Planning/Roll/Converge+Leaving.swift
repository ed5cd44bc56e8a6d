import ClusterModel

extension Converge {
    /// Adds what removes machines, and what replaces them, around the steps that bring the new ones.
    mutating func planRosters() throws {
        for roster in rosters {
            let settled = (roster.kept + roster.added).filter { !isBroken($0.name) }.compactMap { lastStep(of: $0.name) }
            for machine in roster.lost + roster.leaving.filter(goesAtOnce) { retire(machine, roster: roster) }
            planSucceeded(roster, after: settled)
            planSwaps(roster, after: settled + controlPlaneChanged)
            try planChanges(roster, after: settled + controlPlaneChanged)
        }
        planLeaving()
        planHandedOnRanges()
        let takers = Set(builder.steps.flatMap { $0.takes ?? [] })
        for roster in rosters {
            let surge = roster.budget.map { max(0, $0.surge - succeeded(roster).count) } ?? 1
            for (token, count) in [
                (Token.surge(pool: roster.pool), surge), (.unavailable(pool: roster.pool), roster.budget?.unavailable ?? 0),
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

    /// It is still to serve for the first time, or again: an earlier run may have made it.
    private func isArriving(_ machine: String) -> Bool {
        situations[machine].map { $0.needsCreation || $0.needsStart || $0.node?.isAdmitted != true } ?? false
    }

    // MARK: Without a replacement

    /// During an upgrade one that is down cannot wait for new workers: those wait for the add-ons, and a DaemonSet for its node to go.
    private func goesAtOnce(_ machine: Retirement) -> Bool { !machine.isCreated || (machine.isDown && !addonsUpgraded.isEmpty) }

    /// Machines whose successors an earlier roll has made, and that serve. This one counts each as one of its surge from the start.
    private func succeeded(_ roster: PoolRoster) -> [Retirement] {
        roster.budget == nil ? [] : roster.leaving.prefix(roster.succeeded).filter { $0.condition != .dead && !goesAtOnce($0) }
    }

    private mutating func planSucceeded(_ roster: PoolRoster, after settled: [String]) {
        for (index, machine) in succeeded(roster).enumerated() {
            retire(machine, roster: roster, after: settled, gives: index < roster.budget?.surge ?? 0 ? [.surge(pool: roster.pool)] : [])
        }
    }

    /// The others go last, one of each pool at a time: whatever serves in their place, in whichever pool, does so by then.
    private mutating func planLeaving() {
        var arrived = rosters.flatMap(\.machines).filter { isArriving($0.name) }.compactMap { lastStep(of: $0.name) }
        // One that an upgrade has taken out of service is not broken: it comes back before another one goes.
        arrived += validationsOfUnfinishedWorkers()
        for roster in rosters {
            let planned = Set(succeeded(roster).map(\.entry.name))
            let leaving = roster.leaving.filter { !goesAtOnce($0) && !planned.contains($0.entry.name) }
            guard let first = leaving.first else { continue }
            var before = arrived + roster.machines.filter { !isBroken($0.name) }.compactMap { lastStep(of: $0.name) }
            // A drain beside that of a replaced machine could evict the last ready pod of an application.
            before += (planned.sorted() + roster.swaps.map(\.old.entry.name)).map { Step.id(Address(.machine, $0), .deleteMachine) }
            before += roster.changes.map { Step.id(Address(.node, $0.machine.entry.name), .validateNode) }
            // All come after the first one: each after each new machine would be too much of a plan.
            let begun = before.isEmpty ? [] : [beginning(of: first)]
            for machine in leaving {
                // Nothing runs on one that is dead: nobody waits for its end.
                let isDead = machine.condition == .dead
                let token = isDead || roster.budget != nil ? [] : [Token.surge(pool: roster.pool)]
                let gone = retire(machine, roster: roster, after: before, takes: token, gives: token)
                before = isDead || roster.budget == nil ? begun : [gone]
            }
            if !arrived.isEmpty { arrived = begun }
        }
    }

    /// The first step of its removal.
    private func beginning(of machine: Retirement) -> String {
        switch machine.condition {
        case .alive: Step.id(Address(.node, machine.entry.name), .cordonNode)
        case .hung: Step.id(Address(.machine, machine.entry.name), .stopMachine)
        case .dead: Step.id(Address(.node, machine.entry.name), .deleteNode)
        }
    }

    // MARK: Replacements

    private mutating func planSwaps(_ roster: PoolRoster, after settled: [String]) {
        guard let budget = roster.budget else { return }
        // Machines that have successors use the surge up; where there is none, they go before.
        let before =
            budget.surge == 0
            ? settled + succeeded(roster).map { Step.id(Address(.machine, $0.entry.name), .deleteMachine) }
            : settled
        var canary: [String] = []
        let early = roster.swaps.prefix(while: precedesAddons).count
        for (index, swap) in roster.swaps.enumerated() {
            let released = before + canary + (index < early ? [] : addonsUpgraded)
            let isCanary = index == 0 && roster.needsCanary
            let create = Step.id(Address(.machine, swap.new.name), .createMachine)
            let admit = Step.id(Address(.node, swap.new.name), .admitNode)
            var proven = [admit]
            if isCanary {
                proven = [
                    builder.add(
                        Address(.node, swap.new.name), .cluster(.validateNode), after: [admit],
                        reason: Reason("first of pool \(roster.pool)", new: "healthy before the others follow"))
                ]
            }
            switch swap.style {
            case .surge:
                builder.amend(create) { step in
                    step.after += released
                    step.takes = [.surge(pool: roster.pool)]
                }
                retire(
                    swap.old, roster: roster, isTainted: true, after: proven, tainted: released,
                    gives: [.surge(pool: roster.pool)])
            case .unavailable:
                let gone = retire(
                    swap.old, roster: roster, isTainted: true, after: released, tainted: released,
                    takes: [.unavailable(pool: roster.pool)])
                builder.amend(create) { $0.after.append(gone) }
                builder.amend(proven[0]) { $0.gives = [.unavailable(pool: roster.pool)] }
            }
            if isCanary { canary = proven }
            for addon in addonsUpgraded where index < early {
                builder.amend(addon) { $0.after += [admit, Step.id(Address(.machine, swap.old.entry.name), .deleteMachine)] }
            }
        }
    }

    /// A DaemonSet never rolls out while a dead node is listed, so that node is replaced first. Not where its successor needs the pod range
    /// of another worker, which goes only after the add-ons.
    private func precedesAddons(_ swap: Swap) -> Bool {
        guard !addonsUpgraded.isEmpty, swap.old.isDown else { return false }
        return !input.state.machines.values.contains {
            $0.podCIDR == swap.new.podCIDR && $0.role == .worker && $0.name != swap.old.entry.name
        }
    }

    // MARK: One machine

    /// A route goes only after its Node is gone, a Node only after its kubelet is stopped.

    @discardableResult
    private mutating func retire(
        _ machine: Retirement, roster: PoolRoster, isTainted: Bool = false, after: [String] = [],
        tainted: [String] = [], takes: [Token] = [], gives: [Token] = []
    ) -> String {
        let name = machine.entry.name
        let node = Address(.node, name)
        var takes = takes
        // The API's step waits for a new control plane node, and that one for the machine whose pod range it gets.
        let apiReady = control.added.contains { $0.podCIDR == machine.entry.podCIDR } ? [] : self.apiReady
        var before = after + apiReady
        func taken() -> [Token] {
            defer { takes = [] }
            return takes
        }
        switch machine.condition {
        case .alive:
            if isTainted {
                before.append(builder.add(node, .cluster(.taintNode), after: tainted, reason: machine.reason))
            }
            let pool = input.desired.spec.pools.first { $0.name == roster.pool }
            let cordoned = builder.add(
                node, .cluster(.cordonNode), after: before, takes: taken(),
                guards: pool == nil ? [] : [.poolAvailable(pool: roster.pool, least: roster.least)], reason: machine.reason)
            var options = input.drain.options(pool)
            if awaitsPods(of: name, in: roster) { options.awaitsPods = true }
            let drained = builder.add(node, .cluster(.drainNode(options: options)), after: [cordoned], reason: machine.reason)
            before = [stopKubelet(of: machine, after: [drained])]
        case .hung:
            before = [builder.add(Address(.machine, name), .cloud(.stopMachine), after: before, takes: taken(), reason: machine.reason)]
        case .dead: break
        }
        let unlisted = builder.add(node, .cluster(.deleteNode), after: before + apiReady, takes: taken(), reason: machine.reason)
        // The range may be another machine's by now, where the state is an older copy.
        let isOwn = input.otherMachine(at: machine.entry.podCIDR, than: name) == nil
        let routeless =
            isOwn
            ? builder.add(
                Address(.route, name), .cloud(.deleteRoute(podCIDR: machine.entry.podCIDR)), after: [unlisted], reason: machine.reason)
            : unlisted
        return builder.add(
            Address(.machine, name), .cloud(.deleteMachine), after: [routeless], gives: gives, guards: [.ownership], reason: machine.reason)
    }

    /// Every drain waits until the evicted pods run again, except where they have nowhere to go: no worker remains, or the pool allows
    /// no surge, so that the successor comes only after this machine is gone.
    private func awaitsPods(of machine: String, in roster: PoolRoster) -> Bool {
        guard input.drain.skipsPodWait != true, rosters.contains(where: { !$0.kept.isEmpty || !$0.added.isEmpty || !$0.swaps.isEmpty })
        else { return false }
        return roster.budget?.surge != 0 || !roster.replaced.contains(machine)
    }

    /// Of a drained machine, before its node goes.
    mutating func stopKubelet(of machine: Retirement, after: [String]) -> String {
        let name = machine.entry.name
        guard !machine.stopsFromOutside else {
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

    /// Those of a machine's services that can be stopped in order. Where nobody can log in, only a cloud's endpoint can be left.
    func stoppable(_ services: [NodeService], on machine: Retirement) -> [NodeService] {
        // A run that was killed may have half given its host back, and systemd refuses to stop a unit that is gone.
        if machine.entry.host != nil, let facts = input.observation.hosts[machine.entry.name]?.facts {
            return services.filter { facts.services[$0] != nil }
        }
        guard !machine.isReached else { return services }
        return input.desired.spec.cloud.provider.traits.sharesAPIAddress ? [] : services.filter { $0 == .apiAddress }
    }

    // MARK: What an earlier run left

    /// Nodes that stay and still carry what a run put there that did not reach its end.
    private mutating func planUncordons() {
        let leaving = Set(
            rosters.flatMap { $0.leaving.map(\.entry.name) + $0.swaps.map(\.old.entry.name) }
                + (control.dead + control.leaving).map(\.entry.name)
                + control.swaps.map(\.old.entry.name)
        ).union(changedInPlace).union(unfinishedUpgrades.map(\.name))
        for node in input.observation.cluster.nodes.sorted(by: { $0.name < $1.name })
        where (node.isMarkedByRoll || node.isUnbalanced) && !leaving.contains(node.name) && input.state.machines[node.name] != nil {
            builder.add(
                Address(.node, node.name), .cluster(.uncordonNode), after: [lastStep(of: node.name)],
                reason: Reason("spec.unschedulable", old: "set by a run that did not reach its end", new: "reverted"))
        }
    }
}

extension NodeObservation {
    /// It carries a taint or a cordon that a roll put there.
    var isMarkedByRoll: Bool { annotations[NodeDesign.cordonAnnotation] != nil || taints.contains(NodeDesign.leavingTaint) }
}
