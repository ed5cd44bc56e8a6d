import ClusterModel

/// Finds the first difference between a node and its desired state.
enum NodeDifference {
    static func first(_ wanted: DesiredNode, _ node: NodeObservation, providerID: String?) -> Reason? {
        if let providerID, node.providerID != providerID {
            return Reason("spec.providerID", old: node.providerID ?? "none", new: providerID)
        }
        if node.podCIDR != "\(wanted.podCIDR)" {
            return Reason("spec.podCIDR", old: node.podCIDR ?? "none", new: "\(wanted.podCIDR)")
        }
        let differingLabels = wanted.labels.filter { node.labels[$0.key] != $0.value }
        if let (key, value) = differingLabels.min(by: { $0.key < $1.key }) {
            return Reason("label \(key)", old: node.labels[key] ?? "none", new: value)
        }
        for taint in wanted.taints where !node.taints.contains(taint) {
            return Reason("taint \(taint.key)", old: "none", new: taint.effect.rawValue)
        }
        if let label = wanted.staleLabels(on: node).min() {
            return Reason("label \(label)", old: node.labels[label], new: "none")
        }
        if let taint = wanted.staleTaints(on: node).first {
            return Reason("taint \(taint.key)", old: taint.effect.rawValue, new: "none")
        }
        if node.taints.contains(DesiredNode.startupTaint) {
            return Reason("taint \(DesiredNode.startupTaint.key)", old: DesiredNode.startupTaint.effect.rawValue, new: "none")
        }
        if !node.isReady {
            return Reason("condition Ready", old: node.status(of: "Ready") ?? "none", new: "True")
        }
        return nil
    }
}
