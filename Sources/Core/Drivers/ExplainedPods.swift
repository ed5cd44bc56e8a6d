public import ClusterModel

extension ClusterAccess {
    /// The pods of a namespace, or of all. For a missing image, it adds the registry's answer, which only an event has.
    public func explainedPods(namespace: String?) async throws -> [PodObservation] {
        var pods = try await pods(namespace: namespace)
        // That many explain the others.
        for index in pods.indices.filter({ pods[$0].waiting?.hasPrefix("ImagePullBackOff") == true }).prefix(5) {
            let said = try await events(kind: "Pod", name: pods[index].name).last { $0.hasPrefix("Warning Failed: Failed to pull") }
            pods[index].waiting = said?.replacing("Warning Failed: ", with: "", maxReplacements: 1) ?? pods[index].waiting
        }
        return pods
    }
}
