import ClusterModel
import Planning
import Synchronization

/// Finds the pods that their applications can't spare, each time a drain is about to evict.
extension ApplicationGuard {
    /// The reason why an application can't do without one of its pods yet.
    struct Held {
        var obstacle: ApplicationWait.Obstacle
        /// Whether the pod only waits for a replacement, and not for its turn.
        var isLast = false
    }

    struct Verdict {
        var statuses: [Application: ApplicationStatus]
        /// By the pod's UID.
        var held: [String: Held]
    }

    /// Reads the applications of pods that are due for eviction, and finds the pods that they can't do without yet.
    func verdict(on due: [PodObservation], _ wait: ApplicationWait) async throws -> Verdict {
        let groups = state.withLock { state in due.filter(state.ledger.mayServe) }.guarded
        var counts = groups.mapValues(\.count)
        if workingNodes.contains(wait.node) {
            let unready = due.filter { !$0.isReady }.byApplication
            counts.merge(unready.mapValues { _ in 0 }) { ready, _ in ready }
        }
        let statuses = try await read(counts, wait)
        let serving = statuses.filter { groups[$0.application] != nil }
        try await checkSurvivors(of: serving, wait)
        releaseAbandoned(serving)
        var held: [String: Held] = state.withLock { state in
            var held: [String: Held] = [:]
            for status in serving {
                held.merge(reserveAndHold(groups[status.application] ?? [], status, on: wait.node, in: &state)) { first, _ in first }
            }
            return held
        }
        for (uid, item) in held.sorted(by: { $0.key < $1.key }) {
            held[uid]?.obstacle = try await addressing(item.obstacle, wait) ?? item.obstacle
        }
        return Verdict(statuses: statuses.keyed(by: \.application), held: held)
    }

    /// Reserves an application's ready pods on the node, and returns those that have to stay for now.
    private func reserveAndHold(
        _ pods: [PodObservation], _ status: ApplicationStatus, on node: String, in state: inout State
    ) -> [String: Held] {
        func holdingAll(because problem: String, isProgressing: Bool) -> [String: Held] {
            Dictionary(uniqueKeysWithValues: pods.map { ($0.uid, Held(obstacle: .pods(status, problem, isProgressing: isProgressing))) })
        }
        let application = status.application
        if let other = state.ledger.earlierHolder(of: status, before: node), !isAnnounced(application, on: node) {
            return holdingAll(because: Self.turnProblem(status, first: other), isProgressing: !state.failed.contains(other))
        }
        state.ledger.reserve(pods, status, on: node)
        if state.ledger.nodesWithoutKubelet.contains(node), state.earlierPods[node]?[application] == nil {
            state.earlierPods[node, default: [:]][application] = status.pods.map { Set($0.map(\.uid)) }
        }
        guard !isAnnounced(application, on: node) else { return [:] }
        if status.isReplacingMembers, workingNodes.contains(node) {
            return holdingAll(because: "\(application) is rolling out, and may end another member at any moment", isProgressing: true)
        }
        // A replacement may have to wait for a node that this run has cordoned.
        let isBusy = state.ledger.hasReservations(besides: state.failed.union([node]))
        let due = Set(pods.map(\.uid))
        let hasStayingPod = status.pods?.contains { $0.node == node && state.ledger.isUp($0) && !due.contains($0.uid) } == true
        let last = state.ledger.isLast(status, on: node) && !hasStayingPod ? pods.max { $0.name < $1.name } : nil
        let usual = harmed.entries[application]?.ready ?? 0
        var held: [String: Held] = [:]
        for pod in pods {
            if pod.uid == last?.uid {
                held[pod.uid] = Held(obstacle: .pods(status, Self.lastPodProblem(status, on: node), isProgressing: isBusy), isLast: true)
            } else if let problem = state.ledger.claimTurn(of: pod, status, usual: usual) {
                held[pod.uid] = Held(obstacle: .pods(status, problem, isProgressing: isBusy))
            }
        }
        return held
    }

    /// Returns whether an unready pod belongs to an application that has fewer ready pods than it needs, and had them earlier in the
    /// change. A drain causes that itself, when it evicts something that the application depends on.
    func isInterrupted(_ pod: PodObservation, _ status: ApplicationStatus) -> Bool {
        let application = status.application
        // The pod has become ready since the caller read it, and must not count as the one that keeps the application up.
        if status.pods?.contains(where: { $0.uid == pod.uid && $0.isServing }) == true { return true }
        guard pod.phase == "Running", workingNodes.contains(pod.node ?? ""), let pods = status.pods else { return false }
        guard status.wanted > 0, !application.isDaemonSet, announced[application] == nil else { return false }
        let (ready, readyInThisRun) = state.withLock { (pods.count(where: $0.ledger.isUp), $0.ledger.usualCount(of: application)) }
        // A killed run leaves its baseline, or at least its rollout.
        let entry = harmed.entries[application]
        let readyInEarlierRun = entry?.isReplacement(pod) == false ? entry?.ready ?? 0 : 0
        let usual = max(readyInThisRun, readyInEarlierRun, status.policy.replacedPod == pod.uid ? 1 : 0)
        return ready < min(usual, max(1, status.needs.minimum(usual: usual)))
    }
}
