import ClusterModel

extension KeeperLook {
    /// What is to be done about the size of a pool, removals first.
    func scaling(of pool: String) -> [KeeperRepair] {
        guard scales(pool) else { return [] }
        let own = wishes.filter { $0.pool == pool }
        let removals = own.filter { $0.kind == .shrink }
        let wished: Int? = own.first { $0.kind == .grow }?.size
        let (members, leaving) = (self.members(of: pool), self.leaving)
        let begun: [String] = members.filter { $0.isNew && !leaving.contains($0.name) }.map(\.name)
        // The first new machine would take the place of one that is gone.
        guard wished != nil || !begun.isEmpty, !members.contains(where: { $0.condition == .gone && !$0.isNew }) else { return removals }
        return removals + [KeeperRepair(kind: .grow, pool: pool, machines: [], made: begun, size: wished ?? counts[pool])]
    }
}

extension Planner {
    /// The autoscaler has drained the node already, and a pass that waits for pods does nothing else.
    private static let longestDrain = Seconds(120)

    /// An update in which a pool has another size.
    static func scale(_ input: PlanningInput, by change: KeeperRepair) throws -> Plan {
        var input = input
        guard let index = input.desired.spec.pools.firstIndex(where: { $0.name == change.pool }) else {
            throw SlipwayError(.bug, doing: "scaling", cause: "the spec has no pool \(change.pool)")
        }
        let unneeded = Set(change.machines.filter { input.state.machines[$0] != nil })
        let present = input.desired.spec.pools[index].count
        input.unneeded = unneeded
        input.drain.timeout = min(longestDrain, input.desired.spec.pools[index].update.drainTimeout)
        input.desired.spec.pools[index].count = max(present, change.size ?? 0) - unneeded.count
        var plan = try converge(input, intent: .repair)
        // The autoscaler has moved the pods already: to wait for other nodes of the pool would protect nothing.
        for index in plan.steps.indices {
            plan.steps[index].guards.removeAll { if case .poolAvailable = $0 { true } else { false } }
        }
        return plan
    }
}
