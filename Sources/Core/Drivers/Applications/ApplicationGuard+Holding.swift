import ClusterModel
import Planning
import Synchronization

/// Finds the pods that their applications can't spare, each time a drain is about to evict. A ready pod is held back if:
///
/// - The application's other ready pods are reserved by another node, which goes first.
/// - Its StatefulSet is rolling out, and so may end another member at any moment.
/// - It is the last ready pod of an application that wants several.
/// - It is a StatefulSet's member whose turn hasn't come: it wouldn't be created again yet, or too few members would stay ready.
///
/// None of this applies if the preview has announced that draining this node takes the application down. An application's only pod, and
/// a pod that isn't ready, are left to `PodMover`.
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
        let servingPods = state.withLock { state in due.filter(state.ledger.mayServe) }.guarded
        var ending = servingPods.mapValues(\.count)
        if workingNodes.contains(wait.node) {
            // `PodMover` needs the applications of the unready pods too.
            let unready = due.filter { !$0.isReady }.byApplication
            for application in unready.keys where ending[application] == nil {
                ending[application] = 0
            }
        }

        let statuses = try await read(ending, wait)
        let serving = statuses.filter { servingPods[$0.application] != nil }
        try await checkSurvivors(of: serving, wait)
        releaseAbandoned(serving)

        var held: [String: Held] = state.withLock { state in
            var held: [String: Held] = [:]
            for status in serving {
                let pods = servingPods[status.application] ?? []
                let staying = reserveAndHold(pods, status, on: wait.node, in: &state)
                held.merge(staying) { first, _ in first }
            }
            return held
        }

        for (uid, item) in held.sorted(by: { $0.key < $1.key }) {
            let addressed = try await addressing(item.obstacle, wait)
            held[uid]?.obstacle = addressed ?? item.obstacle
        }
        return Verdict(statuses: statuses.keyed(by: \.application), held: held)
    }

    /// Reserves an application's ready pods on the node, and returns those that have to stay for now.
    private func reserveAndHold(
        _ pods: [PodObservation], _ status: ApplicationStatus, on node: String, in state: inout State
    ) -> [String: Held] {
        func holdingAll(because problem: String, isProgressing: Bool) -> [String: Held] {
            let held = Held(obstacle: .pods(status, problem, isProgressing: isProgressing))
            return Dictionary(uniqueKeysWithValues: pods.map { ($0.uid, held) })
        }

        let application = status.application
        let mayGoDown = isAnnounced(application, on: node)
        if let other = state.ledger.earlierHolder(of: status, before: node), !mayGoDown {
            return holdingAll(because: Self.turnProblem(status, first: other), isProgressing: !state.failed.contains(other))
        }

        state.ledger.reserve(pods, status, on: node)
        if state.ledger.nodesWithoutKubelet.contains(node), state.earlierPods[node]?[application] == nil {
            state.earlierPods[node, default: [:]][application] = status.pods.map { Set($0.map(\.uid)) }
        }
        guard !mayGoDown else { return [:] }

        if status.isReplacingMembers, workingNodes.contains(node) {
            return holdingAll(because: "\(application) is rolling out, and may end another member at any moment", isProgressing: true)
        }

        let isBusy = state.isBusy(besides: node)
        let last = lastReadyPod(among: pods, status, on: node, in: state.ledger)
        let usual = harmed.entries[application]?.ready ?? 0
        var held: [String: Held] = [:]
        for pod in pods {
            if pod.uid == last?.uid {
                let problem = Self.lastPodProblem(status, on: node)
                held[pod.uid] = Held(obstacle: .pods(status, problem, isProgressing: isBusy), isLast: true)
            } else if let problem = state.ledger.claimTurn(of: pod, status, usual: usual) {
                held[pod.uid] = Held(obstacle: .pods(status, problem, isProgressing: isBusy))
            }
        }
        return held
    }

    /// Returns the due pod that has to keep the application up, or nil if another pod does that, here or on another node.
    private func lastReadyPod(
        among due: [PodObservation], _ status: ApplicationStatus, on node: String, in ledger: PodLedger
    ) -> PodObservation? {
        guard ledger.isLast(status, on: node) else { return nil }

        let dueUIDs = Set(due.map(\.uid))
        let readyHere = (status.pods ?? []).lazy.filter { $0.node == node && ledger.isUp($0) }
        guard readyHere.allSatisfy({ dueUIDs.contains($0.uid) }) else { return nil }
        return due.max { $0.name < $1.name }
    }

    /// Returns whether an unready pod belongs to an application that has fewer ready pods than it needs, and had them earlier in the
    /// change. A drain causes that itself, when it evicts something that the application depends on.
    func isInterrupted(_ pod: PodObservation, _ status: ApplicationStatus) -> Bool {
        let application = status.application
        // The pod has become ready since the caller read it, and must not count as the one that keeps the application up.
        if status.pods?.contains(where: { $0.uid == pod.uid && $0.isServing }) == true {
            return true
        }
        guard pod.phase == "Running", workingNodes.contains(pod.node ?? ""), let pods = status.pods else { return false }
        guard status.wanted > 0, !application.isDaemonSet, announced[application] == nil else { return false }

        let (ready, readyInThisRun) = state.withLock { state in
            (pods.count(where: state.ledger.isUp), state.ledger.usualCount(of: application))
        }
        let usual = max(readyInThisRun, readyInEarlierRun(with: pod, status))
        let needed = max(1, status.needs.minimum(usual: usual))
        return ready < usual && ready < needed
    }

    /// Returns how many ready pods the application is known to have had while it had this pod. A killed run leaves its baseline, or at
    /// least its rollout.
    private func readyInEarlierRun(with pod: PodObservation, _ status: ApplicationStatus) -> Int {
        let byRollout = status.policy.replacedPod == pod.uid ? 1 : 0
        guard let entry = harmed.entries[status.application], !entry.isReplacement(pod) else { return byRollout }
        return max(entry.ready, byRollout)
    }
}
