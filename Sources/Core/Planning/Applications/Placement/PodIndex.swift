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
            for (key, value) in pod.labels {
                byLabel[Label(key: key, value: value), default: []].append(index)
            }
        }
    }

    /// Returns positions in `pods`.
    /// - Parameter namespaces: nil for all.
    func matching(_ selector: LabelSelector, in namespaces: [String]?) -> [Int] {
        smallestSuperset(for: selector, in: namespaces).joined().filter { pod in
            let isInNamespace = namespaces?.contains(pods[pod].namespace) ?? true
            return isInNamespace && selector.matches(pods[pod].labels)
        }
    }

    /// Returns the fewest pods that are known to include all matches. They come in parts, which saves copying them.
    private func smallestSuperset(for selector: LabelSelector, in namespaces: [String]?) -> [[Int]] {
        var supersets: [[[Int]]] = []
        for (key, value) in selector.matchLabels ?? [:] {
            supersets.append([labeled(key, value)])
        }
        for requirement in selector.matchExpressions ?? [] where requirement.operator == .among {
            let values = Set(requirement.values ?? [])
            supersets.append(values.map { labeled(requirement.key, $0) })
        }
        if let namespaces {
            supersets.append(Set(namespaces).map { byNamespace[$0] ?? [] })
        } else {
            supersets.append(Array(byNamespace.values))
        }

        func size(_ parts: [[Int]]) -> Int { parts.reduce(0) { $0 + $1.count } }
        return supersets.min { size($0) < size($1) } ?? []
    }

    private func labeled(_ key: String, _ value: String) -> [Int] {
        byLabel[Label(key: key, value: value)] ?? []
    }
}
