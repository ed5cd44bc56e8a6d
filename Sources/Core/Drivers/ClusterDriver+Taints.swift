import ClusterModel
import Planning

extension ClusterDriver {
    /// Evicts the pods that a node's new `NoExecute` taints would end, and waits until they run elsewhere. Kubernetes would delete them
    /// all at once, past their disruption budgets. The node stays cordoned until it is admitted with the taints.
    /// - Returns: the DaemonSets whose pods the taints will end.
    func evictPods(notTolerating design: DesiredNode, from node: NodeObservation, context: StepContext) async throws -> Set<Application> {
        let taints = design.taints.filter { $0.effect == .noExecute && !node.taints.contains($0) }
        guard node.isAdmitted, !taints.isEmpty else { return [] }
        let wait = try await wait(on: node.name, context)
        let isEvicted: @Sendable (PodObservation) -> Bool = { pod in !pod.isMirror && taints.contains(where: pod.placement.isEvicted) }
        do {
            try await applications?.reserve(try await wait.cluster.pods(onNode: node.name).filter(isEvicted), for: .taint, wait)
            // Otherwise the pods of another node in the pool could move here, just before the taint.
            try await update(node.name, cluster: wait.cluster, context: context) { [runID] in
                NodePatch.cordoned($0, run: runID, isExcludedFromLoadBalancers: false)
            }
            let evicted = Set(try await wait.cluster.pods(onNode: node.name).filter(isEvicted).guarded.keys)
            try await evict(from: wait, drainOptions(for: node.name, state: wait.state), where: isEvicted)
            try await applications?.settle(evicted.filter { !$0.isDaemonSet }, wait)
            return evicted.filter(\.isDaemonSet)
        } catch  where (error as? SlipwayError)?.retry != .transient {
            _ = try? await uncordon(node.name, cluster: wait.cluster, context: context)
            throw error
        }
    }

    func drainOptions(for node: String, state: ClusterState) -> DrainOptions {
        overrides.options(state.desired.spec.pools.first { $0.name == state.machines[node]?.pool })
    }
}
