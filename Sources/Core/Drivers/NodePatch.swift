import ClusterModel

/// Strategic merge patches that bring a node to its design. Nil when there is nothing to change.
enum NodePatch {
    static func design(_ design: NodeDesign, on node: NodeObservation) -> JSONValue? {
        var metadata: [String: JSONValue] = [:]
        var spec: [String: JSONValue] = [:]
        var labels = design.labels.filter { node.labels[$0.key] != $0.value }.mapValues { JSONValue.string($0) }
        for label in design.leftLabels(on: node) { labels[label] = .null }
        for (label, value) in design.kept?.labels ?? [:] where design.labels[label] == nil && node.labels[label] == nil {
            labels[label] = .string(value)
        }
        if !labels.isEmpty { metadata["labels"] = .object(labels) }
        let annotations = design.annotations.filter { node.annotations[$0.key] != $0.value }
        if !annotations.isEmpty { metadata["annotations"] = .object(annotations.mapValues { .string($0) }) }
        if node.podCIDR == nil {
            spec["podCIDR"] = .string("\(design.podCIDR)")
            spec["podCIDRs"] = [.string("\(design.podCIDR)")]
        }
        var missing = design.taints.filter { !node.taints.contains($0) }
        missing += (design.kept?.taints ?? []).filter { kept in !(design.taints + node.taints).contains { $0.isSame(as: kept) } }
        let left = design.leftTaints(on: node)
        if !missing.isEmpty || !left.isEmpty {
            // One that is wanted takes the place of the one that has its key and effect.
            spec["taints"] = taints(
                node.taints.filter { taint in !left.contains(taint) && !missing.contains { $0.isSame(as: taint) } } + missing)
        }
        return patch(node, metadata: metadata, spec: spec)
    }

    /// For pods to come: without the startup taint, and without what a roll that was cut off may have left.
    static func open(_ node: NodeObservation) -> JSONValue? { freed(node, of: [NodeDesign.startupTaint, NodeDesign.leavingTaint]) }

    /// - Parameter moved: a note of the pods that its drain waits for. Who finds the taint on a node that stays takes both off.
    static func leaving(_ node: NodeObservation, moved: String? = nil) -> JSONValue? {
        var metadata: [String: JSONValue] = [:]
        var spec: [String: JSONValue] = [:]
        if let moved, node.annotations[MovedPods.annotation] != moved {
            metadata["annotations"] = .object([MovedPods.annotation: .string(moved)])
        }
        if !node.taints.contains(NodeDesign.leavingTaint) {
            spec["taints"] = taints(node.taints.filter { !$0.isSame(as: NodeDesign.leavingTaint) } + [NodeDesign.leavingTaint])
        }
        return patch(node, metadata: metadata, spec: spec)
    }

    /// Sets or removes the note of the pods that are waited for after a change in place.
    static func returning(_ node: NodeObservation, pods note: String?) -> JSONValue? {
        guard node.annotations[MovedPods.returningAnnotation] != note else { return nil }
        return patch(
            node, metadata: ["annotations": .object([MovedPods.returningAnnotation: note.map { .string($0) } ?? .null])], spec: [:])
    }

    /// A node that takes no pods anyway stays so: whoever cordoned it takes that back.
    /// - Parameter isUnbalanced: whether load balancers are to lead to others from now on.
    static func cordoned(_ node: NodeObservation, run: String, isUnbalanced: Bool) -> JSONValue? {
        var metadata: [String: JSONValue] = [:]
        var spec: [String: JSONValue] = [:]
        if !node.unschedulable {
            metadata["annotations"] = .object([NodeDesign.cordonAnnotation: .string(run)])
            spec["unschedulable"] = true
        }
        if isUnbalanced, node.labels[NodeDesign.unbalancedLabel] == nil {
            metadata["labels"] = .object([NodeDesign.unbalancedLabel: .string(NodeDesign.leavingValue)])
        }
        return patch(node, metadata: metadata, spec: spec)
    }

    /// Takes back what a roll did, and nothing else.
    static func released(_ node: NodeObservation) -> JSONValue? { freed(node, of: [NodeDesign.leavingTaint]) }

    /// Takes Slipway's own cordon, these taints, and what kept load balancers off, away.
    private static func freed(_ node: NodeObservation, of unwanted: [Taint]) -> JSONValue? {
        var metadata: [String: JSONValue] = [:]
        var spec: [String: JSONValue] = [:]
        let notes = [NodeDesign.cordonAnnotation, MovedPods.annotation].filter { node.annotations[$0] != nil }
        if !notes.isEmpty { metadata["annotations"] = .object(Dictionary(uniqueKeysWithValues: notes.map { ($0, .null) })) }
        if node.annotations[NodeDesign.cordonAnnotation] != nil { spec["unschedulable"] = false }
        if node.isUnbalanced { metadata["labels"] = .object([NodeDesign.unbalancedLabel: .null]) }
        let left = node.taints.filter { !unwanted.contains($0) }
        if left.count < node.taints.count { spec["taints"] = taints(left) }
        return patch(node, metadata: metadata, spec: spec)
    }

    private static func patch(_ node: NodeObservation, metadata: [String: JSONValue], spec: [String: JSONValue]) -> JSONValue? {
        guard !metadata.isEmpty || !spec.isEmpty else { return nil }
        var metadata = metadata
        // A list of taints is replaced whole: only on top of exactly what was read.
        if let version = node.resourceVersion { metadata["resourceVersion"] = .string(version) }
        var object: [String: JSONValue] = ["metadata": .object(metadata)]
        if !spec.isEmpty { object["spec"] = .object(spec) }
        return .object(object)
    }

    private static func taints(_ taints: [Taint]) -> JSONValue {
        .array(
            taints.map { taint in
                var object: [String: JSONValue] = ["key": .string(taint.key), "effect": .string(taint.effect.rawValue)]
                if let value = taint.value { object["value"] = .string(value) }
                return .object(object)
            })
    }
}
