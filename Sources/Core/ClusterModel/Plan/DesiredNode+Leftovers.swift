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
        node.items(of: Self.labelsAnnotation).filter { labels[$0] == nil && node.labels[$0] != nil }
    }

    /// Returns the taints that Slipway set on the node and that are no longer desired.
    public func staleTaints(on node: NodeObservation) -> [Taint] {
        let recorded = Set(node.items(of: Self.taintsAnnotation))
        return node.taints.filter { recorded.contains($0.description) && !taints.contains($0) }
    }
}
