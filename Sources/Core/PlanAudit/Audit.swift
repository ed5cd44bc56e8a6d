import ClusterModel

/// The safety rules that every plan must meet. Each check takes time linear in the size of the plan.
struct Audit {
    private let plan: Plan
    private let state: ClusterState
    private let permissions: Permissions
    private let deleted: Set<String>
    private let created: [DesiredMachine]
    private let running: Set<String>
    /// Running machines whose nodes are ready and admitted.
    private let serving: Set<String>

    /// - Parameter state: the state, with the spec that the plan leads to.
    init(_ plan: Plan, state: ClusterState, observation: Observation, permissions: Permissions) {
        self.plan = plan
        self.state = state
        self.permissions = permissions
        deleted = plan.targets(of: .deleteMachine)
        created = plan.newMachines.filter { state.machines[$0.name] == nil }
        running = Set(observation.cloud.machines.filter { $0.status == .running }.map(\.name))
        let ready = observation.cluster.nodes.filter(\.isServing)
        serving = running.intersection(ready.map(\.name)).filter { state.machines[$0]?.providerID != nil }
    }

    var newRelease: KubernetesVersion? {
        guard state.etcd.isInitialised, state.releaseBeforeUpgrade != nil, let wanted = state.desired.spec.kubernetesVersion else {
            return nil
        }
        let installs = plan.steps.contains {
            $0.action == .machine(.installBinaries(version: wanted)) || $0.action == .machine(.stageBinaries(version: wanted))
        }
        return installs ? wanted : nil
    }

    var violations: [String] {
        unpermitted + (plan.takesClusterDown ? [] : undrained + lostCapacity)
    }

    private var unpermitted: [String] {
        var found: [String] = []
        if !permissions.contains(.removeMachines) { found += deleted.sorted().map { "this command may not delete \($0)" } }
        guard !permissions.contains(.rollMachines), plan.intent != .stop else { return found }
        let changed = plan.targets(of: .drainNode).union(plan.targets(of: .stopMachine)).subtracting(deleted)
        // A host that was taken out of the spec is removed, not rolled, even if another one takes its place.
        let replaced = created.filter { $0.host == nil }.compactMap(\.replaces).filter(running.contains)
        return found + changed.union(replaced).sorted().map { "this command may not roll \($0)" }
    }

    /// Violations of the rule that a serving machine is drained before its pods are terminated.
    private var undrained: [String] {
        var afterDrain: [String: String] = [:]
        var found: [String] = []
        // Steps are sorted, so each comes after its dependencies.
        for step in plan.steps where serving.contains(step.machineName) {
            if step.action.name == .drainNode || step.after.contains(where: { afterDrain[$0] == step.machineName }) {
                afterDrain[step.id] = step.machineName
            } else if step.terminatesPods, !plan.isDeferred(by: .controlPlaneResize) {
                found.append("\(step.id) doesn't wait for a drain")
            }
        }
        return found
    }

    /// Violations of the rule that a serving machine of an outdated size is deleted only if it has a successor, or if its pool ends up
    /// complete in the new size.
    private var lostCapacity: [String] {
        guard !permissions.contains(.scaleDown) else { return [] }
        let resized = plan.targets(of: .resizeMachine)
        let pools = Dictionary(grouping: state.machines.values.map(\.definition) + created, by: \.pool)
        return state.desired.spec.pools.compactMap { pool in
            let members = pools[pool.name] ?? []
            func hasNewSize(_ machine: DesiredMachine) -> Bool { pool.instanceTypes.contains(machine.instanceType) }
            let removed = members.count { deleted.contains($0.name) && serving.contains($0.name) && !hasNewSize($0) }
            let successors = members.count { $0.replaces.map { state.machines[$0] != nil } == true }
            let ending = members.count { !deleted.contains($0.name) && (hasNewSize($0) || resized.contains($0.name)) }
            guard removed > successors, ending < state.size(of: pool) else { return nil }
            return "pool \(pool.name) loses \(removed) machines of its old size, and ends with only \(ending) of the new size"
        }
    }
}
