public import ClusterModel

extension Planner {
    /// Adds the steps that nothing else depends on. They come last, so that their failure holds up no other change.
    public static func addingLastSteps(to plan: Plan, _ input: PlanningInput) -> Plan {
        var plan = deletingKeptObjects(after: plan, input)
        let releases = HelmSteps(input).steps(following: &plan)
        plan = spreadingDNS(after: plan, input)
        plan = refreshingNetwork(in: plan, input)
        plan.steps += releases
        return plan
    }

    /// Lets an update replace another release's policies. While add-ons change, the machines have the permissions of both releases.
    public static func refreshingNetwork(in plan: Plan, _ input: PlanningInput) -> Plan {
        guard input.isUpdate(plan.intent), !plan.isDeferred else { return plan }
        guard let network = input.observation.cloud.network else { return plan }
        let outdated = NetworkDifference.outdated(on: input.desired.spec.cloud.provider, observed: network.parts ?? [:])
        guard let reason = NetworkDifference.summary(outdated) else { return plan }

        let address = Address(.network, input.state.name)
        var plan = plan
        let addons = plan.steps.indices.filter { plan.steps[$0].action.name == .applyAddon }
        if !addons.isEmpty, !plan.steps.contains(where: { $0.action.name == .ensureNetwork }) {
            let ranges = input.desired.spec.network
            let action = Action.cloud(.ensureNetwork(cidr: network.record.cidr, podCIDR: ranges.podCIDR, serviceCIDR: ranges.serviceCIDR))
            let grant = Step(address, action, after: [], reason: Reason(reason.field, old: reason.old, new: "both releases'"))
            for index in addons {
                plan.steps[index].after.append(grant.id)
            }
            plan.steps.insert(grant, at: 0)
        }

        let users = plan.steps.filter { [.ensureNetwork, .applyAddon, .removeAddon].contains($0.action.name) }
        plan.steps.append(Step(address, .cloud(.replacePolicies), after: users.map(\.id), reason: reason))
        return plan
    }
}

extension Plan {
    /// Returns the plan with one more step, which waits for all others.
    func ending(with action: Action, at address: Address, reason: Reason) -> Plan {
        let awaited = Set(steps.flatMap(\.after))
        let lastSteps = steps.map(\.id).filter { !awaited.contains($0) }
        var plan = self
        plan.steps.append(Step(address, action, after: lastSteps, reason: reason))
        return plan
    }
}
