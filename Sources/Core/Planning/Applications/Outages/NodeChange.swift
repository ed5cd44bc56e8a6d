public import ClusterModel

/// What a node's new labels and taints do to the pods that run on it.
public struct NodeChange: Sendable {
    /// The `NoExecute` taints that the node gets.
    public let taints: [Taint]
    private let oldLabels: [String: String]
    let labels: [String: String]

    public init(of node: NodeObservation, to definition: DesiredNode) {
        let stale = definition.staleLabels(on: node)
        taints = definition.taints.filter { $0.effect == .noExecute && !node.taints.contains($0) }
        oldLabels = node.labels
        labels = node.labels.filter { !stale.contains($0.key) }.merging(definition.labels) { _, new in new }
    }

    /// Whether no pod can be affected.
    public var isHarmless: Bool { taints.isEmpty && oldLabels.allSatisfy { labels[$0.key] == $0.value } }

    /// Returns whether Kubernetes ends the pod. Only a DaemonSet ends pods because of their node's labels.
    public func ends(_ pod: PodObservation) -> Bool {
        if evictingTaint(of: pod) != nil {
            return true
        }
        return pod.controller?.kind == "DaemonSet" && deselects(pod)
    }

    func evictingTaint(of pod: PodObservation) -> Taint? { pod.isMirror ? nil : taints.first(where: pod.placement.isEvicted) }

    /// Returns whether the node loses a label that the pod selects.
    func deselects(_ pod: PodObservation) -> Bool {
        pod.placement.allows(labels: oldLabels, taints: []) && !pod.placement.allows(labels: labels, taints: [])
    }
}

extension Plan {
    /// Returns the change of each of these nodes that the plan admits, by name.
    func nodeChanges(of nodes: [NodeObservation]) -> [String: NodeChange] {
        let definitions = admissions
        var changes: [String: NodeChange] = [:]
        for node in nodes {
            guard let definition = definitions[node.name], changes[node.name] == nil else { continue }
            changes[node.name] = NodeChange(of: node, to: definition)
        }
        return changes
    }
}

extension Planner {
    /// Returns the pods that the plan's new taints would end, and that would be lost without the user's permission.
    public static func refusedPods(taintedBy plan: Plan, seen: Observation, consents: Consents) -> [Drain.Refused] {
        let changes = plan.nodeChanges(of: seen.cluster.nodes)
        let drained = plan.targets(of: .drainNode)
        return (seen.cluster.workload?.pods ?? []).compactMap { pod in
            guard let node = pod.node, !drained.contains(node) else { return nil }
            guard changes[node]?.evictingTaint(of: pod) != nil else { return nil }
            guard case .refuse(let why, let flag) = DrainVerdict(pod, options: consents.options(nil)) else { return nil }
            return Drain.Refused(pod: pod, why: why, flag: flag)
        }
    }
}
