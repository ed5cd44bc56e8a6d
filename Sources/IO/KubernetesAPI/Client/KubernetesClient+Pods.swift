public import ClusterModel

extension KubernetesClient {
    /// Returns the pods of one namespace, or of all namespaces if `namespace` is nil.
    public func pods(namespace: String?) async throws -> [PodObservation] {
        try await reporting(namespace.map { "listing the pods of namespace \($0)" } ?? "listing the pods") {
            try await pods(at: try APIPath.pods(namespace: namespace))
        }
    }

    public func pods(namespace: String, labels: [String: String]) async throws -> [PodObservation] {
        // Label keys and values can't contain the characters that are special in a selector.
        let selector = labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",")
        return try await reporting("listing the pods of namespace \(namespace)") {
            try await pods(at: try APIPath.pods(namespace: namespace), query: [("labelSelector", selector)])
        }
    }

    public func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String] {
        try await reporting("reading the log of \(pod.title)") {
            let query = "container=\(container.percentEncoded)&tailLines=\(lines)&limitBytes=16384"
            let answer = try await send(try APIRequest(target: "\(try APIPath.pod(pod))/log?\(query)"))
            return String(decoding: answer.body, as: UTF8.self).split(whereSeparator: \.isNewline).map { TerminalText.clean(String($0)) }
        }
    }
}
