import ClusterModel
import Planning

extension ClusterDriver {
    /// Evicts the pods that a node's new `NoExecute` taints would end, and waits until they run elsewhere. Kubernetes would delete them
    /// all at once, past their disruption budgets. The node stays cordoned until it is admitted with the taints.
    /// - Returns: the DaemonSets whose pods the new taints or labels will end.
    func prepare(_ node: NodeObservation, for definition: DesiredNode, context: StepContext) async throws -> Set<Application> {
        let change = NodeChange(of: node, to: definition)
        guard node.isAdmitted, !change.isHarmless else { return [] }
        let wait = try await wait(on: node.name, context)
        let isEvicted: @Sendable (PodObservation) -> Bool = { change.ends($0) }
        let ending = try await wait.cluster.pods(onNode: node.name).filter(isEvicted)
        try await applications?.reserve(ending, for: .change, wait)
        guard !change.taints.isEmpty else { return Set(ending.guarded.keys) }
        do {
            // Otherwise the pods of another node in the pool could move here, just before the taint.
            try await update(node.name, cluster: wait.cluster, context: context) { [runID] in
                NodePatch.cordoned($0, run: runID, isExcludedFromLoadBalancers: false)
            }
            // The images of single pods are pulled on the nodes that the watch knows.
            let arrival = await watch.generation
            try await cordons.run { try await watch.refresh(after: arrival, from: wait.cluster, state: wait.state, clock: context.run) }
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
        consents.options(state.desired.spec.pools.first { $0.name == state.machines[node]?.pool })
    }
}
