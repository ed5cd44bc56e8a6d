public import ClusterModel

/// A pool that a plan drains for another type or count.
public struct ResizedPool: Sendable {
    public var usage: PoolUsage
    public let before: [DesiredMachine]
    public let after: [DesiredMachine]
    public private(set) var warnings: [Advice] = []

    public static func all(_ input: ForecastInput) -> [ResizedPool] {
        let drained = input.plan.targets(of: .drainNode).compactMap { input.state.machines[$0] }.filter { $0.role == .worker }
        guard !drained.isEmpty else { return [] }

        var destinations = Destinations(after: input.plan, seen: input.seen)
        destinations.equip(input)
        let current = input.seen.cluster.nodes.map { node in
            Destinations.Node(model: node, place: node.name, isOpen: node.takesPods, machine: input.state.machines[node.name]?.definition)
        }
        let old = Dictionary(grouping: current, by: \.machine?.pool)
        let new = Dictionary(grouping: destinations.nodes, by: \.machine?.pool)
        let realPods = input.pods.filter { !$0.isPlaceholder }
        let podsByPool = Dictionary(grouping: realPods) { input.state.machines[$0.node ?? ""]?.pool }

        let changed = Set(drained.map(\.pool)).sorted()
        // The pods of removed pools move to the new one, if there is exactly one.
        let removed = changed.filter { new[$0] == nil }
        let added = new.keys.filter { old[$0] == nil }.compactMap(\.self)
        var sources = changed.filter { new[$0] != nil }.map { (pool: $0, former: [$0]) }
        if added.count == 1, !removed.isEmpty {
            sources.append((pool: added[0], former: removed))
        }

        return sources.compactMap { pool, former in
            let before = former.flatMap { old[$0] ?? [] }
            guard !before.isEmpty else { return nil }
            let pods = former.flatMap { podsByPool[$0] ?? [] }
            var resized = ResizedPool(pool, from: before, to: new[pool] ?? [], pods: pods)
            if former != [pool] {
                resized.usage.replaces = former
            }
            let isUnchanged = resized.usage.before.machines == resized.usage.after.machines
            return isUnchanged ? nil : resized
        }
    }

    private init(_ pool: String, from old: [Destinations.Node], to new: [Destinations.Node], pods: [PodObservation]) {
        let moving: ComputeResources = pods.filter(\.isMovable).reduce(.zero) { $0 + $1.requests }
        let daemonPods = pods.filter { !$0.isMovable }.byApplication
        let daemonsPerNode: ComputeResources = daemonPods.values.reduce(.zero) { $0 + $1[0].requests }
        func size(of nodes: [Destinations.Node]) -> PoolUsage.Size {
            let known = nodes.compactMap(\.model.allocatable)
            return PoolUsage.Size(
                machines: Dictionary(nodes.map { ($0.machine?.instanceType ?? "", 1) }, uniquingKeysWith: +),
                requested: nodes.reduce(moving) { sum, _ in sum + daemonsPerNode },
                allocatable: known.count == nodes.count ? known.reduce(.zero, +) : nil)
        }

        before = old.compactMap(\.machine)
        after = new.compactMap(\.machine)
        usage = PoolUsage(pool: pool, before: size(of: old), after: size(of: new), podsWithoutRequests: pods.count { $0.requests == .zero })
        if usage.after.allocatable == nil, moving != .zero {
            warnings.append("pool \(pool): Slipway can't tell whether the pods fit, because the size of a machine is unknown")
        }

        let label = Destinations.architectureLabel
        let oldArchitectures = Set(old.compactMap { $0.model.labels[label] })
        let newArchitectures = Set(new.compactMap { $0.model.labels[label] })
        if let from = oldArchitectures.min(), let to = newArchitectures.subtracting(oldArchitectures).min() {
            warnings.append("pool \(pool) changes from \(from) to \(to), so its pods need images for \(to)")
        }
    }
}
