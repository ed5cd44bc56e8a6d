public import ClusterModel

extension PlanLimits {
    /// Creates limits that allow these plans, and the change of every other machine that differs from the spec. A plan leaves those out
    /// while the API is down, for example, or until a spare host is free.
    public init(allowing plans: [Plan], andTheRestOf input: PlanningInput) {
        let planned = PlanLimits(allowing: plans)
        let known = Set(planned.drains + planned.deletes)
        let spec = input.desired.spec
        var state = input.state
        state.desired = input.desired
        let reasons = state.rollReasons
        // Another command may take the name of a machine that doesn't exist yet, so the run records those that it has created.
        let added = Set(plans.flatMap(\.newMachines).map(\.name).filter { input.state.machines[$0] == nil })
        var (drains, deletes) = (planned.drains.filter { !added.contains($0) }, planned.deletes.filter { !added.contains($0) })
        for (pool, entries) in Dictionary(grouping: state.machines.values.filter { !known.contains($0.name) }, by: \.pool) {
            let hosts = PoolHosts(pool, of: spec)
            for entry in entries {
                if entry.host != nil, hosts?.lists(entry.design) != true {
                    deletes.append(entry.name)
                } else if reasons[entry.name] != nil {
                    if Self.changesInPlace(entry, spec) { drains.append(entry.name) } else { deletes.append(entry.name) }
                }
            }
        }
        self.init(drains: drains, deletes: deletes, deletesObjects: planned.deletesObjects)
    }

    private static func changesInPlace(_ entry: MachineEntry, _ spec: ClusterSpec) -> Bool {
        if entry.role == .controlPlane {
            return spec.controlPlane.strategy == .inPlace && Outdated.canChangeInPlace(entry, spec.controlPlane, spec)
        }
        guard entry.role == .worker, let pool = spec.pools.first(where: { $0.name == entry.pool }) else { return false }
        return pool.update.strategy == .inPlace && Outdated.canChangeInPlace(entry, pool, spec)
    }
}
