import ClusterModel
import Planning
import Synchronization

/// Handles the pods on other nodes that hold up a step.
extension ApplicationGuard {
    /// The most nodes that are read to find one that is down. That happens on every poll, so it must stay cheap.
    private static let nodeReadLimit = 3

    /// Evicts the application's crashing pods if that may end the wait. Otherwise adds its pod on a node that is down, if there is one.
    /// That pod may still show as ready, and has no events.
    /// - Parameter isAboutNewest: whether the wait is only for the newest pod that isn't ready.
    func addressing(
        _ obstacle: ApplicationWait.Obstacle?, isAboutNewest: Bool = false, _ wait: ApplicationWait
    ) async throws -> ApplicationWait.Obstacle? {
        guard case .pods(var status, let problem, let isProgressing, let controller)? = obstacle else { return obstacle }
        if try await evictCrashingPods(of: status, wait) {
            return obstacle
        }

        let pods: [PodObservation] =
            if isAboutNewest {
                [status.unreadyPod].compactMap(\.self)
            } else {
                status.pods ?? []
            }
        guard let pod = await firstOnDownNode(among: pods, wait) else { return obstacle }
        status.stuckPod = pod
        return .pods(status, "\(problem); \(Self.downNodeProblem(pod))", isProgressing: isProgressing, controller: controller)
    }

    /// Evicts crashing pods from nodes whose drain is still to come, once for each node. The node may be the cause, as when a resize is
    /// taken back, and its drain can't start while this step waits for those pods.
    /// - Returns: whether a pod was evicted.
    func evictCrashingPods(of status: ApplicationStatus, _ wait: ApplicationWait) async throws -> Bool {
        let crashing = (status.pods ?? []).filter { pod in
            let isCrashing = pod.crash != nil && !pod.isReady && !pod.isEnding
            guard isCrashing, DrainVerdict(pod, options: wait.drain) == .evict else { return false }
            // A pod that has worked before may crash only because its database is down.
            return harmed.entries[status.application]?.isReplacement(pod) == true || !isInterrupted(pod, status)
        }

        var hasEvicted = false
        let crashingByNode = Dictionary(grouping: crashing) { $0.node ?? "" }
        for (node, pods) in crashingByNode where workingNodes.contains(node) {
            let isFirstAttempt = state.withLock { $0.undrained[node]?.insert(status.application).inserted }
            guard isFirstAttempt == true else { continue }
            for pod in pods {
                guard try await wait.cluster.evict(pod) == .accepted else { continue }
                wait.context.progress("evicted \(pod.title) early, because it is crashing on \(node), which is drained later")
                hasEvicted = true
            }
        }
        return hasEvicted
    }

    func firstOnDownNode(among pods: [PodObservation], _ wait: ApplicationWait) async -> PodObservation? {
        let others: [PodObservation] = pods.filter { $0.node != nil && $0.node != wait.node }.sorted { $0.name < $1.name }
        let knownDown: Set<String> = state.withLock { $0.ledger.stoppedNodes.union($0.ledger.nodesWithoutKubelet) }
        if let pod = others.first(where: { knownDown.contains($0.node ?? "") }) {
            return pod
        }

        let unready = others.filter { !$0.isServing }
        for pod in unready.prefix(Self.nodeReadLimit) {
            // A failed read only makes the message less exact.
            let node: NodeObservation? = try? await wait.cluster.node(pod.node ?? "")
            if node?.isReady == false {
                return pod
            }
        }
        return nil
    }

    static func downNodeProblem(_ pod: PodObservation) -> String { "\(pod.title) is on \(pod.node ?? ""), which is down" }
}
