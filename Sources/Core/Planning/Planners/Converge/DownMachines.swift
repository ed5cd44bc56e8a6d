import ClusterModel

/// The workers that are down and whose Nodes are deleted before any working machine is drained. Their pods may be created again only then,
/// so a drain that came first could wait forever for an application's other pod.
struct DownMachines {
    /// The machines in the order in which their Nodes are deleted, quickest first. Empty if the plan drains no working machine.
    private(set) var names: [String] = []
    /// The working machines that the plan drains.
    private(set) var drained: [String] = []
    private var members: Set<String> = []

    init(_ fleet: Fleet, input: PlanningInput) {
        // A plan that is limited to one pool, such as a repair, may be cut down to the steps of one machine.
        guard input.onlyPools == nil else { return }

        let control = fleet.controlPlaneChanges
        var retired: [Retirement] = control.leaving + control.swaps.map(\.old) + control.changes.map(\.machine)
        var down: [Retirement] = []
        for pool in fleet.poolChanges {
            let replaced: [Retirement] = pool.swaps.map(\.old)
            retired += pool.leaving + replaced + pool.changes.map(\.machine)
            // A machine that already has its replacement waits for no drain. One that may still serve isn't drained without its own.
            var candidates: [Retirement] = pool.leaving.prefix(pool.succeeded).filter { $0.method == .unlist }
            candidates += pool.leaving.dropFirst(pool.succeeded)
            candidates += replaced.filter { $0.method != .drain }
            down += candidates.filter { Self.goesFirst($0, input: input) }
        }

        drained = retired.filter { !$0.condition.isRemovedFirst }.map(\.entry.name)
        guard !drained.isEmpty else { return }
        for method in [Retirement.Method.unlist, .stop, .drain] {
            names += down.filter { $0.method == method }.map(\.entry.name)
        }
        members = Set(names)
    }

    func contains(_ machine: Retirement) -> Bool { members.contains(machine.entry.name) }

    private static func goesFirst(_ machine: Retirement, input: PlanningInput) -> Bool {
        let entry = machine.entry
        guard machine.condition.isRemovedFirst, entry.providerID != nil else { return false }
        // An unreachable host can't be released while the spec lists it, and its failure must not block the others.
        let isSilent = input.seen.machines[entry.name]?.isSilent == true
        if isSilent, PoolHosts(entry.pool, of: input.desired.spec)?.lists(entry.definition) == true {
            return false
        }
        // A machine that is still being set up has no pods.
        return machine.method == .unlist || input.seen.nodes[entry.name]?.isAdmitted == true
    }

    /// Makes the drains of working machines wait until the Nodes of the down ones are deleted. Call it after all other steps are planned.
    func orderDrains(in builder: PlanBuilder) {
        let deletions: [String] = names.map { Step.id(Address(.node, $0), .deleteNode) }
        guard let last = deletions.last else { return }
        // A chain keeps the plan linear in size, because each drain then depends on one step.
        for (earlier, later) in zip(deletions, deletions.dropFirst()) {
            builder.amend(later) { $0.after.append(earlier) }
        }

        let awaited = Self.steps(leadingTo: last, in: builder)
        for name in drained {
            let cordon = Step.id(Address(.node, name), .cordonNode)
            guard builder.contains(cordon), !awaited.contains(cordon) else { continue }
            builder.amend(cordon) { $0.after.append(last) }
        }
    }

    /// Returns the step and all steps that it waits for, directly or not.
    private static func steps(leadingTo last: String, in builder: PlanBuilder) -> Set<String> {
        let dependencies: [String: [String]] = Dictionary(builder.steps.map { ($0.id, $0.after) }, uniquingKeysWith: { first, _ in first })
        var found: Set<String> = []
        var queue = [last]
        while let id = queue.popLast() {
            if found.insert(id).inserted {
                queue += dependencies[id] ?? []
            }
        }
        return found
    }
}
