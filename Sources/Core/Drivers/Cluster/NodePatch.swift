import ClusterModel

/// Strategic merge patches for nodes. Each function returns nil if there is nothing to change.
enum NodePatch {
    /// Annotations that an interrupted run of an earlier release may have left.
    private static let obsoleteAnnotations = ["slipway.dev/moved-pods", "slipway.dev/returning-pods"]

    static func definition(_ definition: DesiredNode, on node: NodeObservation) -> JSONValue? {
        var metadata: [String: JSONValue] = [:]
        var spec: [String: JSONValue] = [:]
        var labels = definition.labels.filter { node.labels[$0.key] != $0.value }.mapValues { JSONValue.string($0) }
        for label in definition.staleLabels(on: node) { labels[label] = .null }
        for (label, value) in definition.kept?.labels ?? [:] where definition.labels[label] == nil && node.labels[label] == nil {
            labels[label] = .string(value)
        }
        if !labels.isEmpty { metadata["labels"] = .object(labels) }
        let annotations = definition.annotations.filter { node.annotations[$0.key] != $0.value }
        if !annotations.isEmpty { metadata["annotations"] = .object(annotations.mapValues { .string($0) }) }
        if node.podCIDR == nil {
            spec["podCIDR"] = .string("\(definition.podCIDR)")
            spec["podCIDRs"] = [.string("\(definition.podCIDR)")]
        }
        var missing = definition.taints.filter { !node.taints.contains($0) }
        missing += (definition.kept?.taints ?? []).filter { kept in !(definition.taints + node.taints).contains { $0.isSame(as: kept) } }
        let left = definition.staleTaints(on: node)
        if !missing.isEmpty || !left.isEmpty {
            // A desired taint replaces the one with the same key and effect.
            spec["taints"] = taints(
                node.taints.filter { taint in !left.contains(taint) && !missing.contains { $0.isSame(as: taint) } } + missing)
        }
        return patch(node, metadata: metadata, spec: spec)
    }

    /// Opens the node to pods by removing the startup taint and anything left by an interrupted rolling update.
    static func open(_ node: NodeObservation) -> JSONValue? { freed(node, of: [DesiredNode.startupTaint, DesiredNode.leavingTaint]) }

    static func leaving(_ node: NodeObservation) -> JSONValue? {
        guard !node.taints.contains(DesiredNode.leavingTaint) else { return nil }
        let all = node.taints.filter { !$0.isSame(as: DesiredNode.leavingTaint) } + [DesiredNode.leavingTaint]
        return patch(node, metadata: [:], spec: ["taints": taints(all)])
    }

    /// Cordons the node. An existing cordon isn't marked as Slipway's, so that Slipway never lifts it.
    /// - Parameter isExcludedFromLoadBalancers: Whether to also exclude the node from load balancers.
    static func cordoned(_ node: NodeObservation, run: String, isExcludedFromLoadBalancers: Bool) -> JSONValue? {
        var metadata: [String: JSONValue] = [:]
        var spec: [String: JSONValue] = [:]
        if !node.unschedulable {
            metadata["annotations"] = .object([DesiredNode.cordonAnnotation: .string(run)])
            spec["unschedulable"] = true
        }
        if isExcludedFromLoadBalancers, node.labels[DesiredNode.excludeFromLoadBalancersLabel] == nil {
            metadata["labels"] = .object([DesiredNode.excludeFromLoadBalancersLabel: .string(DesiredNode.leavingValue)])
        }
        return patch(node, metadata: metadata, spec: spec)
    }

    /// Undoes only the changes that a rolling update made.
    static func released(_ node: NodeObservation) -> JSONValue? { freed(node, of: [DesiredNode.leavingTaint]) }

    /// Removes Slipway's own cordon, the given taints and the load balancer exclusion.
    private static func freed(_ node: NodeObservation, of unwanted: [Taint]) -> JSONValue? {
        var metadata: [String: JSONValue] = [:]
        var spec: [String: JSONValue] = [:]
        let notes = ([DesiredNode.cordonAnnotation] + obsoleteAnnotations).filter { node.annotations[$0] != nil }
        if !notes.isEmpty { metadata["annotations"] = .object(Dictionary(uniqueKeysWithValues: notes.map { ($0, .null) })) }
        if node.annotations[DesiredNode.cordonAnnotation] != nil { spec["unschedulable"] = false }
        if node.isExcludedFromLoadBalancers { metadata["labels"] = .object([DesiredNode.excludeFromLoadBalancersLabel: .null]) }
        let left = node.taints.filter { !unwanted.contains($0) }
        if left.count < node.taints.count { spec["taints"] = taints(left) }
        return patch(node, metadata: metadata, spec: spec)
    }

    private static func patch(_ node: NodeObservation, metadata: [String: JSONValue], spec: [String: JSONValue]) -> JSONValue? {
        guard !metadata.isEmpty || !spec.isEmpty else { return nil }
        var metadata = metadata
        // The taint list is replaced as a whole, so the patch must only apply to the version that was read.
        if let version = node.resourceVersion { metadata["resourceVersion"] = .string(version) }
        var object: [String: JSONValue] = ["metadata": .object(metadata)]
        if !spec.isEmpty { object["spec"] = .object(spec) }
        return .object(object)
    }

    private static func taints(_ taints: [Taint]) -> JSONValue { .array(taints.map(\.json)) }
}
