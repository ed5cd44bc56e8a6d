public import ClusterModel

/// Plans for the commands that name one machine, one pool or one setting.
extension Planner {
    /// Plans replacing one machine.
    /// - Parameter pool: The pool that the machine was in when the command began, or nil if there was no such machine.
    /// - Throws: `.refused` if the machine can only be updated in place or another one has to go first, or any error from `roll`.
    public static func replace(_ facts: PlanningInput, machine name: String, of pool: String?) throws -> Plan {
        var input = facts
        input.onlyPools = pool.map { [$0] }
        let entry = input.state.machines[name]
        if let entry {
            try refuseInPlace(entry, input)
        }

        let isAlreadyDeleted = entry == nil && pool != nil
        let plan =
            if isAlreadyDeleted {
                try converge(input, intent: .roll)
            } else {
                try roll(input, .machine(name))
            }
        let own = Set([name] + successors(of: name, in: pool, plan, input))
        return try limit(plan, to: own, andActions: [.ensureNetwork], input)
    }

    /// Returns the machines that take this one's place, whether the plan creates them or an earlier run began to.
    private static func successors(of name: String, in pool: String?, _ plan: Plan, _ input: PlanningInput) -> [String] {
        let begun = input.state.machines.values.filter { $0.isNew == true || $0.replaces == name }
        let candidates = (plan.newMachines + begun.map(\.definition)).filter { $0.pool == pool }
        let named = candidates.filter { $0.replaces == name }
        guard named.isEmpty else { return named.map(\.name) }

        // The successor of a lost control plane machine doesn't name it.
        let unnamed = candidates.filter { $0.replaces == nil }
        guard let first = unnamed.min(by: { $0.ordinal < $1.ordinal }) else { return [] }
        return [first.name]
    }

    /// Plans deleting the machines of a pool that `facts.desired` no longer has.
    /// - Throws: `.refused` if another machine has to go first, or any error from `converge`.
    public static func remove(_ facts: PlanningInput, pool: String) throws -> Plan {
        var input = facts
        input.onlyPools = [pool]
        let own = Set(input.state.machines.values.filter { $0.pool == pool }.map(\.name))
        // The network, the recovery bundles and the autoscaler's add-on are derived from the list of pools.
        let derived: Set<Action.Name> = [.ensureNetwork, .storeRecoveryBundle, .applyAddon]
        let update = try converge(input, intent: .update)
        var plan = try limit(update, to: own, andActions: derived, input)

        // If a drain is blocked the pool stays in the spec, so it has to stay in the bundles too. No step waits for a bundle.
        let deletions = plan.steps.filter { $0.action.name == .deleteMachine }.map(\.id)
        var bundles = plan.steps.filter { $0.action.name == .storeRecoveryBundle }
        for index in bundles.indices {
            bundles[index].after += deletions
        }
        plan.steps = plan.steps.filter { $0.action.name != .storeRecoveryBundle } + bundles
        return plan
    }

    /// Plans an update that creates and deletes machines only in these pools, even if an earlier command left others unfinished.
    /// A cluster without etcd is built in full, because etcd would form permanently from the machines that happen to exist.
    /// - Throws: `.refused` if the members of etcd would change, or any error from `converge`.
    public static func amend(_ facts: PlanningInput, pools: Set<String>) throws -> Plan {
        var input = facts
        if input.state.etcd.isInitialised {
            input.onlyPools = pools
        }
        let plan = try converge(input, intent: .update)
        guard let step = plan.steps.first(where: { [.joinEtcd, .leaveEtcd].contains($0.action.name) }) else { return plan }
        throw SlipwayError(
            .refused, at: Address(.machine, step.machineName), doing: "planning the change",
            cause: "an unfinished change of the control plane has to come first",
            hint: "review and finish that change: \(slipway: "reconcile cluster \(input.state.name)")")
    }

    /// Keeps the steps of these machines and actions, and the steps that they wait for.
    private static func limit(_ whole: Plan, to own: Set<String>, andActions actions: Set<Action.Name>, _ input: PlanningInput) throws
        -> Plan
    {
        var plan = whole
        // The next plan depends on all steps of a deferred one.
        if !plan.isDeferred {
            var needed: Set<String> = []
            for step in plan.steps.reversed() {
                let isRequested = own.contains(step.machineName) || actions.contains(step.action.name)
                guard isRequested || needed.contains(step.id) else { continue }
                needed.formUnion(step.after + [step.id])
            }
            plan.steps.removeAll { !needed.contains($0.id) }
        }

        let disruptive: Set<Action.Name> = [.cordonNode, .drainNode, .stopMachine, .resizeMachine, .deleteMachine]
        for step in plan.steps where disruptive.contains(step.action.name) && !own.contains(step.machineName) {
            guard let status = input.seen.machines[step.machineName]?.status, status != .terminated else { continue }
            throw SlipwayError(
                .refused, at: Address(.machine, step.machineName), doing: "planning the deletion",
                cause: "an unfinished change has to remove this machine first (\(step.reason))",
                hint: "review and finish that change: \(slipway: "update cluster \(input.state.name)")")
        }
        return plan
    }

    /// A rolling update would keep a machine that is updated in place, which must not be reported as a deletion.
    private static func refuseInPlace(_ entry: MachineEntry, _ input: PlanningInput) throws {
        let spec = input.desired.spec
        let name = input.state.name
        let isControlPlane = entry.role == .controlPlane
        let strategy = isControlPlane ? spec.controlPlane.strategy : spec.pools.first { $0.name == entry.pool }?.update.strategy
        guard strategy == .inPlace else { return }

        let cause: String
        let hint: Advice
        if let host = entry.host {
            let removal = spec.removalAdvice(forHostOf: entry.definition)
            cause = "its host is updated in place, and no spare host replaces it"
            hint = "to release \(host.address), \(removal), then update: \(slipway: "edit cluster \(name)")"
        } else {
            let field = isControlPlane ? "controlPlane" : "pools.\(entry.pool)"
            cause = "its update.strategy is inPlace"
            hint = "allow its replacement first: \(slipway: "set cluster \(name) \(field).update.strategy=replace")"
        }
        throw SlipwayError(.refused, at: Address(.machine, entry.name), doing: "replacing it", cause: cause, hint: hint)
    }
}
