public import ClusterModel

/// A pool that a plan drains for another type or count.
public struct ResizedPool: Sendable {
    public var usage: PoolUsage
    public let before: [DesiredMachine]
    public let after: [DesiredMachine]
    public private(set) var warnings: [String] = []

    public static func all(_ input: ForecastInput) -> [ResizedPool] {
        let drained = input.plan.targets(of: .drainNode).compactMap { input.state.machines[$0] }.filter { $0.role == .worker }
        guard !drained.isEmpty else { return [] }
        var destinations = Destinations(after: input.plan, seen: input.seen)
        destinations.equip(input)
        let current = input.seen.cluster.nodes.map { node in
            Destinations.Node(model: node, place: node.name, isOpen: node.takesPods, machine: input.state.machines[node.name]?.design)
        }
        let (old, new) = (Dictionary(grouping: current, by: \.machine?.pool), Dictionary(grouping: destinations.nodes, by: \.machine?.pool))
        let pods = Dictionary(grouping: input.pods.filter { !$0.isPlaceholder }) { input.state.machines[$0.node ?? ""]?.pool }
        return Set(drained.map(\.pool)).sorted().compactMap { pool in
            guard let old = old[pool], let new = new[pool] else { return nil }
            return ResizedPool(pool, from: old, to: new, pods: pods[pool] ?? [])
        }.filter { $0.usage.before.machines != $0.usage.after.machines }
    }

    private init(_ pool: String, from old: [Destinations.Node], to new: [Destinations.Node], pods: [PodObservation]) {
        let moving: ComputeResources = pods.filter(\.isMovable).reduce(.zero) { $0 + $1.requests }
        let daemons: ComputeResources = pods.filter { !$0.isMovable }.byApplication.values.reduce(.zero) { $0 + $1[0].requests }
        func size(of nodes: [Destinations.Node]) -> PoolUsage.Size {
            let known = nodes.compactMap(\.model.allocatable)
            return PoolUsage.Size(
                machines: Dictionary(nodes.map { ($0.machine?.instanceType ?? "", 1) }, uniquingKeysWith: +),
                requested: nodes.reduce(moving) { sum, _ in sum + daemons },
                allocatable: known.count == nodes.count ? known.reduce(.zero, +) : nil)
        }
        (before, after) = (old.compactMap(\.machine), new.compactMap(\.machine))
        usage = PoolUsage(pool: pool, before: size(of: old), after: size(of: new), podsWithoutRequests: pods.count { $0.requests == .zero })
        if usage.after.allocatable == nil, moving != .zero {
            warnings.append("pool \(pool): Slipway can't tell whether the pods fit, because the size of a machine is unknown")
        }
        let label = Destinations.architectureLabel
        let former = Set(old.compactMap { $0.model.labels[label] })
        if let from = former.min(), let to = Set(new.compactMap { $0.model.labels[label] }).subtracting(former).min() {
            warnings.append("pool \(pool) changes from \(from) to \(to), so its pods need images for \(to)")
        }
    }
}
