public import ClusterModel

extension Planner {
    /// Plans a repair: the steps of an update or rolling update that affect the repair's machines and their replacements.
    /// - Throws: `.refused` if those steps can't run on their own, or any error from `converge` or `roll`.
    public static func keep(_ facts: PlanningInput, repair: KeeperRepair) throws -> Plan {
        let input = facts.focused(on: repair)
        guard repair.kind != .unready else { return restart(repair.machines, input) }
        var plan = try wholePlan(for: repair, input)
        guard plan.needsRoll != true else { throw refusal("machines differ from the spec", input, see: "rolling-update") }
        guard !plan.isDeferred, input.knowsWorkload else { throw refusal("other changes have to be applied first", input) }

        let own = ownMachines(of: repair, in: plan, input)
        // The hosts' peer tables are derived from the state, and are stale after a crash right after a claim.
        let ownsNetwork: Bool = repair.kind == .grow && input.usesExistingHosts
        func isOwn(_ step: Step) -> Bool {
            if ownsNetwork, step.action.name == .ensureNetwork { return true }
            return own.contains(step.machineName)
        }

        let others = plan.steps.filter { !isOwn($0) }.keyed(by: \.id)
        plan.steps.removeAll { !isOwn($0) }
        for index in plan.steps.indices {
            // These two steps only wait for changes to other machines, which are omitted.
            let needed = plan.steps[index].after.compactMap { others[$0] }.first { step in
                step.action.name != .admitNode && step.action.name != .waitForAPI
            }
            if let needed { throw refusal(obstacle(needed), input) }
            plan.steps[index].after.removeAll { others[$0] != nil }
        }
        // New machines don't wait for these deletions, which may hang in a zone that is down.
        plan.steps += giveUp(input, made: input.discarded.sorted()).steps.filter { input.discarded.contains($0.machineName) }
        guard !plan.isEmpty else { throw refusal("the remaining changes are for other machines", input) }
        plan.warnings = []
        plan.notes = nil
        plan.turns = nil
        return plan
    }

    /// Describes the problem behind another machine's step that the repair would have to wait for.
    private static func obstacle(_ step: Step) -> String {
        if step.action.name == .startServices, step.address.name.hasSuffix("/etcd") { return "etcd is down on \(step.machineName), too" }
        return "it depends on \(step.address), which needs an update that the keeper doesn't make (\(step.action.name.rawValue))"
    }

    private static func refusal(_ cause: String, _ input: PlanningInput, see verb: String = "update") -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.cluster, input.state.name), doing: "planning the repair", cause: cause,
            hint: "see: \(slipway: "\(verb) cluster \(input.state.name)")")
    }

    /// Returns the plan of the command that would make the repair, with the steps for other machines still in it.
    private static func wholePlan(for repair: KeeperRepair, _ facts: PlanningInput) throws -> Plan {
        var input = facts
        if repair.kind.scales { return try scale(input, by: repair) }
        guard repair.kind.replaces else {
            var plan = try start(input)
            plan.intent = .repair
            return plan
        }
        let members: [MachineEntry] = input.livingMachines(of: repair.pool)
        let successors: [MachineEntry] = members.filter { repair.made.contains($0.name) }
        // A pool may have a lost and a hung machine at once. With a fixed size, the spec's count would let one's successor stand in for
        // the other's.
        let fixed: Int? = input.desired.spec.pools.firstIndex { $0.name == repair.pool && !$0.scales }
        guard repair.kind == .hung, let hung = repair.machines.compactMap({ facts.state.machines[$0] }).first else {
            let names = Set(members.map(\.name))
            if let fixed { input.desired.spec.pools[fixed].count += members.count { names.contains($0.replaces ?? "") } }
            // Don't use `repair` here: once a lost machine is out of the state, only an update notices that it is missing.
            return try converge(input, intent: .repair)
        }
        if let fixed, !successors.isEmpty, members.contains(where: { $0.name == hung.name }) {
            input.desired.spec.pools[fixed].count = min(facts.desired.spec.pools[fixed].count, members.count - 1)
        }
        // If the machine has recovered, perhaps through an operator, keep it instead of a replacement that never became ready.
        if MachineSituation(hung.definition, input: input).isReady {
            if let unproven = successors.first(where: { $0.isNew == true }) { return try roll(input, .machine(unproven.name)) }
            if successors.isEmpty, !input.discarded.isEmpty { return Plan(intent: .repair, cluster: input.state.identity, steps: []) }
        }
        return try roll(input, .machine(hung.name))
    }

    /// Returns the repair's machines and their replacements, including those that the plan creates.
    private static func ownMachines(of repair: KeeperRepair, in plan: Plan, _ input: PlanningInput) -> Set<String> {
        let living: Int = input.livingMachines(of: repair.pool).count { repair.made.contains($0.name) }
        let room = repair.kind.replaces ? max(0, repair.machines.count - living) : 0
        let fresh = plan.newMachines.filter { $0.pool == repair.pool && input.state.machines[$0.name] == nil }
        var own = Set(repair.machines)
        own.formUnion(repair.made.filter { input.state.machines[$0] != nil })
        // The plan may list replacements for other lost machines first, so prefer those for this repair.
        let successors = fresh.filter { repair.machines.contains($0.replaces ?? "") }
        let rest = fresh.filter { !repair.machines.contains($0.replaces ?? "") }
        own.formUnion((successors + rest).prefix(repair.kind == .grow ? fresh.count : room).map(\.name))
        return own.subtracting(input.discarded)
    }

    /// Plans restarting kubelet and containerd, which leaves containers running. Empty if the nodes have recovered. The plan doesn't wait
    /// for the nodes, because the keeper's next observations show whether it helped.
    private static func restart(_ machines: [String], _ input: PlanningInput) -> Plan {
        let builder = PlanBuilder()
        let reason = Reason("node", old: "not ready", new: "its services are restarted")
        for name in machines where input.seen.nodes[name]?.isReady != true {
            let address = Address(.service, "\(name)/node")
            let stopped = builder.add(address, .machine(.stopServices(services: [.kubelet, .containerd])), reason: reason)
            builder.add(
                address, .machine(.startServices(services: input.desired.spec.network.nodeServices)), after: [stopped], reason: reason)
        }
        return Plan(intent: .repair, cluster: input.state.identity, steps: builder.steps)
    }
}

extension PlanningInput {
    fileprivate func focused(on repair: KeeperRepair) -> PlanningInput {
        var input = self
        input.onlyPools = [repair.pool]
        // A machine that has come up since the keeper gave up on it stays.
        let unproven: [String] = (repair.discarded ?? [:]).keys.filter { name in
            state.machines[name]?.hasNeverServed == true && seen.nodes[name]?.isServing != true
        }
        input.discarded = Set(unproven)
        guard let pool = desired.spec.pools.first(where: { $0.name == repair.pool }) else { return input }
        let full = fullZones[pool.name] ?? []
        let avoided = Set(repair.avoidedZones ?? [])
        guard !avoided.isSuperset(of: pool.zones) else { return input }
        input.avoidedZones = avoided
        // Without a fallback some zone must remain, or the plan would return to one that has no capacity.
        if pool.fallsBackToOnDemand || !full.union(avoided).isSuperset(of: pool.zones) { input.fullZones[pool.name] = full.union(avoided) }
        return input
    }

    /// Returns the pool's machines that are neither lost nor discarded.
    fileprivate func livingMachines(of pool: String) -> [MachineEntry] {
        let members: [MachineEntry] = state.machines.values.filter { $0.pool == pool && !discarded.contains($0.name) }
        return members.filter { !$0.isLost(seen: seen.machines[$0.name]) }.sorted { $0.ordinal < $1.ordinal }
    }
}
