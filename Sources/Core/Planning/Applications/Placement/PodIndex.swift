import ClusterModel

/// Finds the pods that a label selector matches, without testing every pod.
struct PodIndex {
    private struct Label: Hashable {
        var key: String
        var value: String
    }

    let pods: [PodObservation]
    private var byLabel: [Label: [Int]] = [:]
    private var byNamespace: [String: [Int]] = [:]

    init(_ pods: [PodObservation]) {
        self.pods = pods
        for (index, pod) in pods.enumerated() {
            byNamespace[pod.namespace, default: []].append(index)
            for (key, value) in pod.labels { byLabel[Label(key: key, value: value), default: []].append(index) }
        }
    }

    /// Returns positions in `pods`.
    /// - Parameter namespaces: nil for all.
    func matching(_ selector: LabelSelector, in namespaces: [String]?) -> [Int] {
        // Each entry is a superset of the result, in parts.
        var supersets: [[[Int]]] = (selector.matchLabels ?? [:]).map { [byLabel[Label(key: $0.key, value: $0.value)] ?? []] }
        for requirement in selector.matchExpressions ?? [] where requirement.operator == .among {
            supersets.append(Set(requirement.values ?? []).map { byLabel[Label(key: requirement.key, value: $0)] ?? [] })
        }
        supersets.append(namespaces.map { names in Set(names).map { byNamespace[$0] ?? [] } } ?? Array(byNamespace.values))
        func size(_ parts: [[Int]]) -> Int { parts.reduce(0) { $0 + $1.count } }
        let smallest: [[Int]] = supersets.min { size($0) < size($1) } ?? []
        return smallest.joined().filter { namespaces?.contains(pods[$0].namespace) != false && selector.matches(pods[$0].labels) }
    }
}
