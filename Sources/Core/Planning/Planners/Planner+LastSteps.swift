public import ClusterModel

extension Planner {
    /// Adds the steps that nothing else depends on. They come last, so that their failure holds up no other change.
    public static func addingLastSteps(to plan: Plan, _ input: PlanningInput) -> Plan {
        var plan = deletingKeptObjects(after: plan, input)
        let releases = HelmSteps(input).steps(following: &plan)
        plan = refreshingNetwork(in: spreadingDNS(after: plan, input), input)
        plan.steps += releases
        return plan
    }

    /// Lets an update rewrite the outdated parts of a network that otherwise matches the spec. Only add-ons wait for that, because their
    /// new releases may need the new permissions.
    public static func refreshingNetwork(in plan: Plan, _ input: PlanningInput) -> Plan {
        guard input.isUpdate(plan.intent), !plan.isDeferred, let network = input.observation.cloud.network else { return plan }
        let outdated = NetworkDifference.outdated(on: input.desired.spec.cloud.provider, observed: network.parts ?? [:])
        guard let reason = NetworkDifference.summary(outdated), !plan.steps.contains(where: { $0.action.name == .ensureNetwork }) else {
            return plan
        }
        let ranges = input.desired.spec.network
        let action = Action.cloud(.ensureNetwork(cidr: network.record.cidr, podCIDR: ranges.podCIDR, serviceCIDR: ranges.serviceCIDR))
        let refresh = Step(Address(.network, input.state.name), action, after: [], reason: reason)
        var plan = plan
        for index in plan.steps.indices where plan.steps[index].action.name == .applyAddon { plan.steps[index].after.append(refresh.id) }
        plan.steps.insert(refresh, at: 0)
        return plan
    }
}

extension Plan {
    /// Returns the plan with one more step, which waits for all others.
    func ending(with action: Action, at address: Address, reason: Reason) -> Plan {
        let awaited = Set(steps.flatMap(\.after))
        var plan = self
        plan.steps.append(Step(address, action, after: steps.map(\.id).filter { !awaited.contains($0) }, reason: reason))
        return plan
    }
}
