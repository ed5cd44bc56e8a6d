import ClusterModel

/// What is left of a DaemonSet's rollout without the nodes that are silent. Kubernetes waits for their pods, and counts them against
/// `maxUnavailable`: with the default of one, it replaces no pod on any other node either.
enum DaemonSetRemainder: Equatable {
    case waiting
    /// All on the other nodes serve, and this one of them is old.
    case replace(PodObservation)
    case nothing

    /// - Parameters:
    ///   - pods: of its namespace.
    ///   - silent: names of nodes.
    init(_ set: JSONValue, pods: [PodObservation], silent: Set<String>) {
        let rollout = Rollout(set)
        let controller = PodObservation.Controller(kind: "DaemonSet", name: set["metadata"]?["name"]?.text ?? "")
        let own = pods.filter { $0.controller == controller }
        let others = own.filter { !silent.contains($0.node ?? "") }
        // A silent node whose taint the pods do not tolerate is not wanted any more, but keeps its pod.
        let nodes: Int = rollout.wanted + (set["status"]?["numberMisscheduled"]?.number ?? 0)
        let isEverywhere = Set(own.compactMap(\.node)).count >= nodes
        // The status also knows of `minReadySeconds`.
        let allServe = others.allSatisfy { $0.isReady && !$0.isEnding } && rollout.ready >= others.count
        guard rollout.isSeen, others.count < own.count, isEverywhere, allServe else {
            self = .waiting
            return
        }
        let generation = set["metadata"]?["annotations"]?["deprecated.daemonset.template.generation"]?.text
        let old = others.first { $0.labels["pod-template-generation"] != generation }
        // Where no node may be without its pod, only Kubernetes can replace one.
        let allowance = set["spec"]?["updateStrategy"]?["rollingUpdate"]?["maxUnavailable"]
        let allowsGap = allowance?.number != 0 && allowance?.text != "0%"
        if let old, allowsGap, rollout.updated < rollout.toUpdate { self = .replace(old) } else { self = .nothing }
    }
}

extension ClusterAccess {
    /// Those whose kubelet has stopped reporting. One that says it is not ready still runs pods, and may be waiting for one.
    func silentNodes() async throws -> Set<String> { Set(try await nodes().filter { $0.status(of: "Ready") == "Unknown" }.map(\.name)) }
}
