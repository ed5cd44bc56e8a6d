/// The rules in a pod's spec that limit the nodes it can run on, apart from those that depend on other pods.
public struct PodPlacement: Codable, Sendable, Hashable {
    /// A toleration, with the field names of the Kubernetes API.
    public struct Toleration: Codable, Sendable, Hashable {
        public var key: String?
        /// `Exists`, or `Equal` by default.
        public var `operator`: String?
        public var value: String?
        public var effect: String?
        /// The seconds after which a `NoExecute` taint evicts the pod anyway.
        public var tolerationSeconds: Int?

        public init(
            key: String? = nil, operator: String? = nil, value: String? = nil, effect: String? = nil, tolerationSeconds: Int? = nil
        ) {
            self.key = key
            self.operator = `operator`
            self.value = value
            self.effect = effect
            self.tolerationSeconds = tolerationSeconds
        }

        func matches(_ taint: Taint) -> Bool {
            ["", taint.effect.rawValue].contains(effect ?? "") && ["", taint.key].contains(key ?? "")
                && (self.operator == "Exists" || value ?? "" == taint.value ?? "")
        }
    }

    public var tolerations: [Toleration]
    public var nodeSelector: [String: String]
    /// The terms of the required node affinity. If there are any, a node must match one of them.
    public var affinity: [LabelSelector]

    public init(tolerations: [Toleration] = [], nodeSelector: [String: String] = [:], affinity: [LabelSelector] = []) {
        self.tolerations = tolerations
        self.nodeSelector = nodeSelector
        self.affinity = affinity
    }

    /// Returns whether the taint ends the pod if it is running on the node, now or after a delay.
    public func isEvicted(by taint: Taint) -> Bool {
        guard taint.effect == .noExecute else { return false }
        let matching = tolerations.filter { $0.matches(taint) }
        return matching.isEmpty || matching.contains { $0.tolerationSeconds != nil }
    }

    /// Returns the seconds after which a `NoExecute` taint evicts the pod, or nil if it never does. The first matching toleration counts.
    public func evictionDelay(by taint: Taint) -> Int? {
        guard let toleration = tolerations.first(where: { $0.matches(taint) }) else { return 0 }
        // The limit keeps sums of delays from overflowing.
        return toleration.tolerationSeconds.map { min(max(0, $0), 1 << 40) }
    }

    /// Returns whether the pod can be scheduled on a node with these labels and taints, and stay there.
    public func allows(labels: [String: String], taints: [Taint]) -> Bool {
        nodeSelector.allSatisfy { labels[$0.key] == $0.value }
            && (affinity.isEmpty || affinity.contains { $0.matches(labels) })
            && taints.allSatisfy { taint in
                taint.effect == .noSchedule ? tolerations.contains { $0.matches(taint) } : !isEvicted(by: taint)
            }
    }
}
