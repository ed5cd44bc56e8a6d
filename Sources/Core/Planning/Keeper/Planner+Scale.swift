import ClusterModel

extension KeeperObservation {
    /// Returns whether the machine is an unreachable host. It can't be released, and only its owner may declare it gone, although the
    /// autoscaler asks to remove it after a while.
    func isHungHost(_ machine: Machine) -> Bool { !createsMachines && machine.condition == .hung && !machine.isNew }

    /// Returns the pending size changes for a pool, removals first.
    /// - Parameter successors: The new machines of unfinished replacements, which aren't part of a growth.
    func scaling(of pool: String, besides successors: [String]) -> [KeeperRepair] {
        guard scales(pool) else { return [] }
        let own = scaleRequests.filter { $0.pool == pool }
        let requestedSize: Int? = own.first { $0.kind == .grow }?.size
        let members = self.members(of: pool)
        let leaving = self.leaving
        let silent: [String] = members.filter { isHungHost($0) }.map(\.name)
        let going: [String] = own.flatMap(\.machines).filter { !silent.contains($0) }
        let removals: [KeeperRepair] = going.isEmpty ? [] : [KeeperRepair(kind: .shrink, pool: pool, machines: going)]
        let begun: [String] = members.filter { $0.isNew && !leaving.contains($0.name) && !successors.contains($0.name) }.map(\.name)
        // Repair lost machines first, or the first new machine would just replace one. Hosts are never repaired, so don't wait for that.
        let awaitsRepair: Bool = createsMachines && members.contains { $0.condition == .gone && !$0.isNew }
        guard requestedSize != nil || !begun.isEmpty, !awaitsRepair else { return removals }
        return removals + [KeeperRepair(kind: .grow, pool: pool, machines: [], made: begun, size: requestedSize ?? counts[pool])]
    }
}

extension Planner {
    /// The drain timeout for scaling down. The autoscaler has already drained the node, and waiting for pods blocks all other keeper work.
    private static let longestDrain = Seconds(120)

    /// Plans an update that resizes one pool.
    static func scale(_ input: PlanningInput, by change: KeeperRepair) throws -> Plan {
        var input = input
        guard let index = input.desired.spec.pools.firstIndex(where: { $0.name == change.pool }) else {
            throw SlipwayError(.bug, doing: "scaling", cause: "the spec has no pool \(change.pool)")
        }
        let unneeded = Set(change.machines.filter { input.state.machines[$0] != nil })
        let present = input.desired.spec.pools[index].count
        input.unneeded = unneeded

        input.consents.timeout = min(longestDrain, input.desired.spec.pools[index].update.drainTimeout)
        var size: Int = max(present, change.size ?? 0) - unneeded.count
        if change.kind == .grow, !input.desired.spec.cloud.provider.traits.createsMachines {
            // A host that lost its claim file is left to its owner: the pool grows without claiming it again.
            let lost: [DesiredMachine] = input.state.machines.values.filter { $0.isLost(seen: input.seen.machines[$0.definition.name]) }
                .map(\.definition).filter { $0.pool == change.pool && !change.made.contains($0.name) }
            input.unreplaced = Set(lost.map(\.name))
            input.unfitHosts.formUnion(lost.compactMap { $0.host?.address })
            size -= lost.count
        }
        if change.kind == .grow, let most = try maxHosts(for: change, input) { size = min(size, most) }
        input.desired.spec.pools[index].count = size
        var plan = try converge(input, intent: .repair)
        // The autoscaler has already moved the pods, so waiting for the pool's other nodes protects nothing.
        for index in plan.steps.indices {
            plan.steps[index].guards.removeAll { if case .poolAvailable = $0 { true } else { false } }
        }
        return plan
    }

    /// Returns the maximum number of hosts that a growing pool can have now, or nil if the cloud creates machines.
    /// - Throws: An error with `lacksCapacity` set if there is no spare host and no unfinished one.
    private static func maxHosts(for growth: KeeperRepair, _ input: PlanningInput) throws -> Int? {
        guard let spares = input.spares(of: growth.pool) else { return nil }
        guard !spares.isEmpty || !growth.made.isEmpty else {
            var error = SlipwayError(
                .failed, at: Address(.cluster, input.state.name), doing: "growing pool \(growth.pool)",
                cause: "none of its spare hosts can be used", hint: "see: \(slipway: "validate hosts -f FILE")")
            error.lacksCapacity = true
            throw error
        }
        let members: [MachineEntry] = input.state.machines.values.filter { $0.definition.pool == growth.pool }
        let living: Int = members.count { !$0.isLost(seen: input.seen.machines[$0.definition.name]) }
        return living + spares.count
    }
}
