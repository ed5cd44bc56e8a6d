public import ClusterModel

/// Makes a drain evict the pods that no other node can take last. The other pods may depend on them, as on a database, and a disruption
/// budget would then block the drain until the node is back.
public struct EvictionOrder: Sendable {
    /// The applications with a pod that can run nowhere else, by node.
    private var pinned: [String: Set<Application>] = [:]

    /// Creates an order that evicts all pods at once.
    public init() {}

    /// - Parameter seen: the observation that the plan was based on.
    public init(for plan: Plan, seen: Observation?) {
        guard let seen, !plan.takesClusterDown, !plan.targets(of: .drainNode).isEmpty else { return }
        var destinations = Destinations(after: plan, seen: seen)
        for pod in seen.cluster.workload?.pods ?? [] {
            guard pod.isServing, let node = pod.node, let application = pod.application, !application.isDaemonSet else { continue }
            switch destinations.choice(for: pod) {
            case .none: pinned[node, default: []].insert(application)
            // An earlier drain may move the pod there.
            case .only(let destination, _): pinned[destination, default: []].insert(application)
            case .several: break
            }
        }
    }

    /// Leaves out the pods that have nowhere to go, for as long as others remain to be evicted.
    public func first(among pods: [PodObservation], on node: String, _ options: DrainOptions) -> [PodObservation] {
        guard let last = pinned[node], options.isForced != true else { return pods }
        func isDue(_ pod: PodObservation) -> Bool {
            !pod.isEnding && DrainVerdict(pod, options: options) == .evict
        }
        func goesLast(_ pod: PodObservation) -> Bool {
            isDue(pod) && pod.application.map(last.contains) == true
        }
        let others = pods.filter { !goesLast($0) }
        return others.contains(where: isDue) ? others : pods
    }
}
