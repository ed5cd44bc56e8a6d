public import ClusterModel

extension ClusterAccess {
    /// Returns the pods of one or all namespaces. For a failed image pull, adds the registry's response, which only appears in an event.
    public func explainedPods(namespace: String?) async throws -> [PodObservation] {
        var pods = try await pods(namespace: namespace)
        // A few examples are enough to explain the rest.
        for index in pods.indices.filter({ pods[$0].waiting?.hasPrefix("ImagePullBackOff") == true }).prefix(5) {
            let message = try await events(kind: "Pod", name: pods[index].name).last { $0.hasPrefix("Warning Failed: Failed to pull") }
            pods[index].waiting = message?.replacing("Warning Failed: ", with: "", maxReplacements: 1) ?? pods[index].waiting
        }
        return pods
    }
}
