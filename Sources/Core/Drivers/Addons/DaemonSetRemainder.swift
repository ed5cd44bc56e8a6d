import ClusterModel

/// The remaining work in a DaemonSet rollout, ignoring unresponsive nodes. Kubernetes counts their pods against `maxUnavailable`, so with
/// the default of one it replaces no pods on other nodes either.
enum DaemonSetRemainder: Equatable {
    case waiting
    /// All pods on responsive nodes are ready, and this one is outdated.
    case replace(PodObservation)
    case nothing

    /// - Parameters:
    ///   - pods: The pods in the DaemonSet's namespace.
    ///   - silent: The names of the unresponsive nodes.
    init(_ set: JSONValue, pods: [PodObservation], silent: Set<String>) {
        let rollout = Rollout(set)
        let controller = PodObservation.Controller(kind: "DaemonSet", name: set["metadata"]?["name"]?.text ?? "")
        let own = pods.filter { $0.controller == controller }
        let others = own.filter { !silent.contains($0.node ?? "") }
        // An unresponsive node whose taint the pods don't tolerate no longer counts as desired, but keeps its pod.
        let nodes: Int = rollout.wanted + (set["status"]?["numberMisscheduled"]?.number ?? 0)
        let isEverywhere = Set(own.compactMap(\.node)).count >= nodes
        // The status also accounts for `minReadySeconds`.
        let allServe = others.allSatisfy { $0.isReady && !$0.isEnding } && rollout.ready >= others.count
        guard rollout.isSeen, others.count < own.count, isEverywhere, allServe else {
            self = .waiting
            return
        }
        let generation = set["metadata"]?["annotations"]?["deprecated.daemonset.template.generation"]?.text
        let old = others.first { $0.labels["pod-template-generation"] != generation }
        // If no node may be without its pod, only Kubernetes can replace one.
        let allowance = set["spec"]?["updateStrategy"]?["rollingUpdate"]?["maxUnavailable"]
        let allowsGap = allowance?.number != 0 && allowance?.text != "0%"
        if let old, allowsGap, rollout.updated < rollout.toUpdate { self = .replace(old) } else { self = .nothing }
    }
}

extension ClusterAccess {
    /// Returns the nodes whose kubelet has stopped reporting. A node that reports not ready still runs pods, and may be waiting for one.
    func silentNodes() async throws -> Set<String> { Set(try await nodes().filter { $0.status(of: "Ready") == "Unknown" }.map(\.name)) }
}
