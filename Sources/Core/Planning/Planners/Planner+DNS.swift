public import ClusterModel

extension Planner {
    /// Adds a last step that spreads the DNS pods, if they share a node or may do so once the plan has run.
    public static func spreadingDNS(after plan: Plan, _ input: PlanningInput) -> Plan {
        guard let placement = input.observation.cluster.dnsPlacement else { return plan }
        guard input.content.addons.contains(where: { $0.name == AddonSpec.dns }) else { return plan }
        guard !plan.isDeferred, ![.stop, .delete].contains(plan.intent) else { return plan }

        let address = Address(.addon, AddonSpec.dns)
        let actions = Set(plan.steps.map(\.action.name))
        let movesPods = actions.contains(.drainNode) || plan.steps.contains { $0.address == address }
        let addsNode = placement.sharedNode != nil && !actions.isDisjoint(with: [.admitNode, .uncordonNode])
        let mayBecomeDue = (movesPods || addsNode) && input.desired.spec.nodesForDNS > 1
        let isUpdate = plan.intent == .create || input.isUpdate(plan.intent)
        let isDue = placement.canSpread && isUpdate
        guard isDue || mayBecomeDue else { return plan }

        return plan.ending(
            with: .cluster(.spreadDNS), at: address,
            reason: Reason("DNS pods", old: placement.sharedNode.map { "all on \($0)" }, new: "on several nodes"))
    }
}

extension ClusterSpec {
    /// The number of nodes that DNS pods may run on. Without workers, they tolerate the control plane.
    fileprivate var nodesForDNS: Int {
        let workers = pools.reduce(0) { $0 + $1.count }
        let usesControlPlane = workers == 0 || controlPlane.runsWorkloads
        return usesControlPlane ? workers + controlPlane.count : workers
    }
}
