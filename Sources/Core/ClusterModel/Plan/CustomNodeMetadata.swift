/// Labels and taints that users set on a node. They are copied to its replacement.
public struct CustomNodeMetadata: Codable, Sendable, Equatable {
    public var labels: [String: String]
    public var taints: [Taint]

    public init(labels: [String: String] = [:], taints: [Taint] = []) {
        self.labels = labels
        self.taints = taints
    }

    public var isEmpty: Bool { labels.isEmpty && taints.isEmpty }
}

extension CustomNodeMetadata: CustomStringConvertible {
    /// `label disk=ssd, taint dedicated=db:NoSchedule`
    public var description: String {
        (labels.sorted { $0.key < $1.key }.map { "label \($0.key)=\($0.value)" } + taints.map { "taint \($0)" }).joined(separator: ", ")
    }
}

extension NodeObservation {
    /// Whether Slipway has excluded the node from Service load balancers because it is about to be removed.
    public var isExcludedFromLoadBalancers: Bool { labels[DesiredNode.excludeFromLoadBalancersLabel] == DesiredNode.leavingValue }

    /// Returns the labels and taints that neither Slipway nor Kubernetes set.
    /// - Parameter definition: the desired node, which identifies Slipway's labels and taints if the annotations don't.
    public func customMetadata(besides definition: DesiredNode) -> CustomNodeMetadata {
        var customLabels = labels.filter {
            definition.labels[$0.key] == nil && !Self.isOfKubernetes(label: $0.key)
                && !($0.key == DesiredNode.excludeFromLoadBalancersLabel
                    && (isExcludedFromLoadBalancers || $0.value == DesiredNode.spotNoticeValue))
        }
        var customTaints = taints.filter { !Self.isOfKubernetes(taint: $0.key) }
        // Most nodes have nothing left by now, so their annotations needn't be parsed.
        if !customLabels.isEmpty {
            for key in items(of: DesiredNode.labelsAnnotation) { customLabels[key] = nil }
        }
        if !customTaints.isEmpty {
            let ownTaints = Set(items(of: DesiredNode.taintsAnnotation))
                .union((definition.taints + [DesiredNode.startupTaint, DesiredNode.leavingTaint]).map(\.description))
            customTaints.removeAll { ownTaints.contains($0.description) }
        }
        return CustomNodeMetadata(labels: customLabels, taints: customTaints)
    }

    private static let wellKnownLabels = Set<String>(
        ["kubernetes.io", "beta.kubernetes.io", "node.kubernetes.io"].flatMap { (domain: String) -> [String] in
            ["arch", "os", "hostname", "instance-type"].map { "\(domain)/\($0)" }
        })

    /// Kubelet and cloud controllers set these labels on every node, and they only describe that node.
    private static func isOfKubernetes(label: String) -> Bool {
        label.hasPrefix("topology.") || label.hasPrefix("failure-domain.beta.kubernetes.io/") || wellKnownLabels.contains(label)
    }

    /// These taints are added and removed as the node's condition changes.
    public static func isOfKubernetes(taint: String) -> Bool {
        taint.hasPrefix("node.kubernetes.io/") || taint.hasPrefix("node.cloudprovider.kubernetes.io/")
            || taint.hasSuffix("OfClusterAutoscaler") || taint.hasSuffix("ByClusterAutoscaler")
    }

    /// Returns the items of a comma-separated annotation.
    public func items(of annotation: String) -> [String] { (annotations[annotation] ?? "").split(separator: ",").map(String.init) }
}
