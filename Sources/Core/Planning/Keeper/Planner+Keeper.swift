public import ClusterModel

extension Planner {
    /// Of what an update or a rolling update would do, only the steps on a repair's machines and on those that take their place.
    /// - Throws: `.refused` when those cannot be done by themselves; what `converge` and `roll` throw.
    public static func keep(_ input: PlanningInput, repair: KeeperRepair) throws -> Plan {
        let cluster = input.state.name
        func refusal(_ cause: String, see verb: String = "update") -> SlipwayError {
            SlipwayError(
                .refused, at: Address(.cluster, cluster), doing: "planning the repair", cause: cause,
                hint: "see: slipway \(verb) cluster \(cluster)")
        }
        var plan: Plan
        if repair.kind == .hung, let hung = repair.machines.first(where: { input.state.machines[$0] != nil }) {
            // One that has come back, maybe by a person's work, is worth more than a successor that never served.
            let isBack = input.state.machines[hung].map { MachineSituation($0.design, input: input).isReady } == true
            let unproven = repair.made.first { input.state.machines[$0]?.isNew == true }
            plan = try roll(input, .machine(isBack ? unproven ?? hung : hung))
        } else if repair.kind.scales {
            plan = try scale(input, by: repair)
        } else {
            // Not `repair`: once a lost machine has left the state, only an update misses it.
            plan = try converge(input, intent: .repair)
        }
        guard plan.needsRoll != true else { throw refusal("machines differ from the spec", see: "rolling-update") }
        guard !plan.isDeferred, input.knowsWorkload else { throw refusal("more has to be done first") }

        let living = repair.made.compactMap { input.state.machines[$0] }.filter { !$0.isLost(seen: input.seen.machines[$0.name]) }
        let room = repair.kind == .stopped || repair.kind == .shrink ? 0 : max(0, repair.machines.count - living.count)
        let fresh = plan.newMachines.filter { $0.pool == repair.pool && input.state.machines[$0.name] == nil }
        var own = Set(repair.machines)
        own.formUnion(repair.made.filter { input.state.machines[$0] != nil })
        // The plan also has successors for other machines that are gone, and those stand first.
        let successors = fresh.filter { repair.machines.contains($0.replaces ?? "") }
        let rest = fresh.filter { !repair.machines.contains($0.replaces ?? "") }
        own.formUnion((successors + rest).prefix(repair.kind == .grow ? fresh.count : room).map(\.name))
        // The hosts' tables of peers follow from the state alone. They are behind after a kill just after a claim.
        let ownsNetwork: Bool = repair.kind == .grow && input.borrowsHosts
        func isOwn(_ step: Step) -> Bool {
            if ownsNetwork, step.action.name == .ensureNetwork { return true }
            return own.contains(step.machineName)
        }

        let others = Dictionary(plan.steps.filter { !isOwn($0) }.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        plan.steps.removeAll { !isOwn($0) }
        for index in plan.steps.indices {
            // These two only wait for other machines to be through with their own changes, which are left out.
            let needed = plan.steps[index].after.compactMap { others[$0] }.first { step in
                step.action.name != .admitNode && step.action.name != .waitForAPI
            }
            if let needed { throw refusal("\(needed.action.name.rawValue) \(needed.address) has to be done first") }
            plan.steps[index].after.removeAll { others[$0] != nil }
        }
        guard !plan.isEmpty else { throw refusal("what is left to do concerns other machines") }
        plan.warnings = []
        plan.notes = nil
        return plan
    }
}
