public import ClusterModel

extension Planner {
    /// Adds the steps that nothing else depends on. They come last, so that their failure holds up no other change.
    public static func addingLastSteps(to plan: Plan, _ input: PlanningInput) -> Plan {
        var plan = deletingKeptObjects(after: plan, input)
        let releases = HelmSteps(input).steps(following: &plan)
        plan = refreshingNetwork(after: spreadingDNS(after: plan, input), input)
        plan.steps += releases
        return plan
    }

    /// Lets an update rewrite the outdated parts of a network that otherwise matches the spec.
    private static func refreshingNetwork(after plan: Plan, _ input: PlanningInput) -> Plan {
        guard plan.intent == .update, !plan.isDeferred, let network = input.observation.cloud.network else { return plan }
        let outdated = NetworkDifference.outdated(on: input.desired.spec.cloud.provider, observed: network.parts ?? [:])
        guard let reason = NetworkDifference.summary(outdated), !plan.steps.contains(where: { $0.action.name == .ensureNetwork }) else {
            return plan
        }
        let ranges = input.desired.spec.network
        return plan.ending(
            with: .cloud(.ensureNetwork(cidr: network.record.cidr, podCIDR: ranges.podCIDR, serviceCIDR: ranges.serviceCIDR)),
            at: Address(.network, input.state.name), reason: reason)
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
