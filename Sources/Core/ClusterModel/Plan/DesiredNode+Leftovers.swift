extension DesiredNode {
    /// The annotations that record which labels and taints Slipway manages.
    public var annotations: [String: String] {
        [
            Self.labelsAnnotation: labels.keys.sorted().joined(separator: ","),
            Self.taintsAnnotation: taints.map(\.description).sorted().joined(separator: ","),
        ]
    }

    /// Returns the labels that Slipway set on the node and that are no longer desired.
    public func staleLabels(on node: NodeObservation) -> [String] {
        recorded(Self.labelsAnnotation, on: node).filter { labels[$0] == nil && node.labels[$0] != nil }
    }

    /// Returns the taints that Slipway set on the node and that are no longer desired.
    public func staleTaints(on node: NodeObservation) -> [Taint] {
        let recorded = Set(recorded(Self.taintsAnnotation, on: node))
        return node.taints.filter { recorded.contains($0.description) && !taints.contains($0) }
    }

    private func recorded(_ annotation: String, on node: NodeObservation) -> [String] {
        (node.annotations[annotation] ?? "").split(separator: ",").map(String.init)
    }
}
