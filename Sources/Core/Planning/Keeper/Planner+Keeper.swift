public import ClusterModel

extension Planner {
    /// Plans a repair: the steps of an update or rolling update that affect the repair's machines and their replacements.
    /// - Throws: `.refused` if those steps can't run on their own, or any error from `converge` or `roll`.
    public static func keep(_ input: PlanningInput, repair: KeeperRepair) throws -> Plan {
        let cluster = input.state.name
        func refusal(_ cause: String, see verb: String = "update") -> SlipwayError {
            SlipwayError(
                .refused, at: Address(.cluster, cluster), doing: "planning the repair", cause: cause,
                hint: "see: slipway \(verb) cluster \(cluster)")
        }
        var plan: Plan
        if repair.kind == .hung, let hung = repair.machines.first(where: { input.state.machines[$0] != nil }) {
            // If the machine has recovered, perhaps through an operator, keep it instead of a replacement that never became ready.
            let isBack = input.state.machines[hung].map { MachineSituation($0.design, input: input).isReady } == true
            let unproven = repair.made.first { input.state.machines[$0]?.isNew == true }
            plan = try roll(input, .machine(isBack ? unproven ?? hung : hung))
        } else if repair.kind.scales {
            plan = try scale(input, by: repair)
        } else {
            // Don't use `repair` here: once a lost machine is out of the state, only an update notices that it is missing.
            plan = try converge(input, intent: .repair)
        }
        guard plan.needsRoll != true else { throw refusal("machines differ from the spec", see: "rolling-update") }
        guard !plan.isDeferred, input.knowsWorkload else { throw refusal("other changes have to be applied first") }

        let living = repair.made.compactMap { input.state.machines[$0] }.filter { !$0.isLost(seen: input.seen.machines[$0.name]) }
        let room = repair.kind == .stopped || repair.kind == .shrink ? 0 : max(0, repair.machines.count - living.count)
        let fresh = plan.newMachines.filter { $0.pool == repair.pool && input.state.machines[$0.name] == nil }
        var own = Set(repair.machines)
        own.formUnion(repair.made.filter { input.state.machines[$0] != nil })
        // The plan may list replacements for other lost machines first, so prefer those for this repair.
        let successors = fresh.filter { repair.machines.contains($0.replaces ?? "") }
        let rest = fresh.filter { !repair.machines.contains($0.replaces ?? "") }
        own.formUnion((successors + rest).prefix(repair.kind == .grow ? fresh.count : room).map(\.name))
        // The hosts' peer tables are derived from the state, and are stale after a crash right after a claim.
        let ownsNetwork: Bool = repair.kind == .grow && input.usesExistingHosts
        func isOwn(_ step: Step) -> Bool {
            if ownsNetwork, step.action.name == .ensureNetwork { return true }
            return own.contains(step.machineName)
        }

        let others = Dictionary(plan.steps.filter { !isOwn($0) }.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        plan.steps.removeAll { !isOwn($0) }
        for index in plan.steps.indices {
            // These two steps only wait for changes to other machines, which are omitted.
            let needed = plan.steps[index].after.compactMap { others[$0] }.first { step in
                step.action.name != .admitNode && step.action.name != .waitForAPI
            }
            if let needed { throw refusal("\(needed.action.name.rawValue) \(needed.address) has to be done first") }
            plan.steps[index].after.removeAll { others[$0] != nil }
        }
        guard !plan.isEmpty else { throw refusal("the remaining changes are for other machines") }
        plan.warnings = []
        plan.notes = nil
        return plan
    }
}
