import ClusterModel
import Planning
import Synchronization

/// Handles the pods on other nodes that hold up a step.
extension ApplicationGuard {
    /// Adds the application's pod on a node that is down, if there is one. That pod may still show as ready, and has no events.
    /// - Parameter isAboutNewest: whether the wait is only for the newest pod that isn't ready.
    func namingDownNode(
        in obstacle: ApplicationWait.Obstacle?, isAboutNewest: Bool = false, _ wait: ApplicationWait
    ) async -> ApplicationWait.Obstacle? {
        guard case .pods(var status, let problem, let isProgressing, let controller)? = obstacle else { return obstacle }
        let pods: [PodObservation] = isAboutNewest ? [status.unreadyPod].compactMap(\.self) : status.pods ?? []
        guard let pod = await firstOnDownNode(among: pods, wait) else { return obstacle }
        status.stuckPod = pod
        return .pods(status, "\(problem); \(Self.downNodeProblem(pod))", isProgressing: isProgressing, controller: controller)
    }

    func firstOnDownNode(among pods: [PodObservation], _ wait: ApplicationWait) async -> PodObservation? {
        let others: [PodObservation] = pods.filter { $0.node != nil && $0.node != wait.node }.sorted { $0.name < $1.name }
        let known: Set<String> = state.withLock { $0.ledger.stoppedNodes.union($0.ledger.nodesWithoutKubelet) }
        if let pod = others.first(where: { known.contains($0.node ?? "") }) { return pod }
        // This runs on every poll, so it reads only a few nodes. A failed read only makes the message less exact.
        for pod in others.filter({ !$0.isServing }).prefix(3) {
            let node: NodeObservation? = try? await wait.cluster.node(pod.node ?? "")
            if node?.isReady == false { return pod }
        }
        return nil
    }

    static func downNodeProblem(_ pod: PodObservation) -> String { "\(pod.title) is on \(pod.node ?? ""), which is down" }
}
