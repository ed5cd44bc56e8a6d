import ClusterModel
import Foundation
import Planning

extension ClusterDriver {
    /// The seconds between two checks of a node's kubelet while pods remain.
    private static let kubeletInterval = 5.0

    /// Evicts a node's pods within their disruption budgets and the guard's rules, and waits until they are gone.
    /// - Returns: false if the node's kubelet has stopped. The evicted pods then stay terminating, and their containers keep running. They
    ///   aren't deleted, so that no StatefulSet starts a second copy.
    @discardableResult
    func evict(
        from wait: ApplicationWait, _ options: DrainOptions, where isEvicted: @Sendable (PodObservation) -> Bool = { _ in true }
    ) async throws -> Bool {
        var singlePods = applications.map { SinglePods($0, wait, pulls: PullFirst(wait, nodes: watch, machines: machines)) }
        do {
            let hasKubelet = try await evict(from: wait, options, singlePods: &singlePods, where: isEvicted)
            await singlePods?.cleanUp()
            return hasKubelet
        } catch  where (error as? SlipwayError)?.retry != .transient {
            await singlePods?.cleanUp()
            throw error
        }
    }

    private func evict(
        from wait: ApplicationWait, _ options: DrainOptions, singlePods: inout SinglePods?,
        where isEvicted: @Sendable (PodObservation) -> Bool
    ) async throws -> Bool {
        let (name, cluster, context) = (wait.node, wait.cluster, wait.context)
        let lines = ProgressOnChange(context.progress)
        let start = context.run.now()
        var drain = Drain(options: options, start: start)
        var lastAnswer = start
        var heldSince: [Application?: Date] = [:]
        let daemonSets = DaemonSets(cluster)
        var nextKubeletCheck = Date.distantPast
        while true {
            do {
                let snapshot = try await RunContext.waiting { () -> NodeSnapshot? in
                    guard let node = try await cluster.node(name) else { return nil }
                    let pods = try await cluster.pods(onNode: name).filter(isEvicted)
                    return NodeSnapshot(
                        isReady: node.isReady, isCordoned: node.unschedulable, pods: pods,
                        orphans: try await daemonSets.orphans(among: pods))
                }
                guard let snapshot else { return drain.hasKubelet }
                let left = snapshot.pods.count { DrainVerdict($0, options: options) == .evict }
                if left > 0, context.run.now() >= nextKubeletCheck {
                    drain.hasKubelet = try await kubelets?.isStopped(onDrainedNode: wait) != true
                    nextKubeletCheck = context.run.now().addingTimeInterval(Self.kubeletInterval)
                }
                lastAnswer = context.run.now()
                let pods = snapshot.isReady ? evictionOrder.first(among: snapshot.pods, on: name, options) : snapshot.pods
                switch drain.next(pods: pods, orphans: snapshot.orphans, nodeIsReady: snapshot.isReady, now: context.run.now()) {
                case .done:
                    if left > 0, !drain.hasKubelet {
                        context.progress("kubelet isn't running: not waiting for \(TerminalText.counted(left, "pod")) to terminate")
                    }
                    return drain.hasKubelet
                case .wait: break
                case .evict(let due):
                    let (spared, held, statuses) =
                        (snapshot.isReady ? try await applications?.evictable(among: due, wait) : nil) ?? (due, [], [])
                    if snapshot.isCordoned, spared.contains(where: \.toleratesCordon) {
                        _ = try await taint(name, cluster: cluster, context: context)
                    }
                    // Preparing single pods takes time, in which the guard's verdict on the others would go stale.
                    let single = spared.filter { snapshot.isReady && singlePods?.mayKeep($0, statuses: statuses) == true }
                    var answers = try await evict(spared.filter { !single.contains($0) }, from: name, cluster: cluster)
                    try await singlePods?.prepare(single, statuses: statuses)
                    let kept = singlePods?.kept ?? [:]
                    answers += try await evict(single.filter { kept[$0.uid] == nil }, from: name, cluster: cluster)
                    let now = context.run.now()
                    for (pod, answer) in answers {
                        drain.answered(pod, answer, now: now)
                        guard answer == .accepted else { continue }
                        // The members of a StatefulSet leave in turn, and each gets the whole time.
                        heldSince[pod.application] = nil
                    }
                    for pod in single { if let reason = kept[pod.uid] { drain.prepare(pod, because: reason, now: now) } }
                    for (pod, obstacle) in held {
                        // If the other pods can't be evicted, their obstacle is the one to report.
                        if let other = answers.first(where: { $0.0.application == pod.application && ![.accepted, .gone].contains($0.1) }) {
                            drain.answered(pod, other.1, now: now)
                            continue
                        }
                        drain.hold(pod, because: obstacle.problem, now: now)
                        let since = heldSince[pod.application] ?? now
                        heldSince[pod.application] = since
                        guard options.isForced != true else { continue }
                        try await wait.refuseIfOverdue(obstacle, doing: "draining the node", waited: now.timeIntervalSince(since))
                    }
                case .delete(let pods):
                    await singlePods?.cleanUp()
                    for pod in pods { context.progress("\(pod.title) can't be evicted: deleting it, because of --force-drain") }
                    _ = try await pods.concurrentMap { pod in
                        try await RetryingAccess(access: cluster, run: context.run).delete(pod.reference)
                    }
                    for pod in pods { applications?.recordEnded(pod, on: name) }
                case .forceDelete(let stuck): try await forceDelete(stuck, cluster: cluster, context: context)
                case .giveUp(let left): throw try await timeoutError(left, options: options, cluster: cluster)
                case .stop(let pod, let reason):
                    throw SlipwayError(
                        .refused, doing: "draining the node", cause: "the pod \(pod.title) can never be evicted: \(reason)",
                        hint:
                            "two PodDisruptionBudgets may cover it: keep only one, then run the same command again; \(consent: .forceDrain) deletes such pods instead"
                    )
                case .refuse(let refused):
                    throw SlipwayError(
                        .refused, doing: "draining the node",
                        cause: refused.map { "the pod \($0.pod.title): \($0.why)" }.joined(separator: "; "),
                        hint: "move them, or allow it: \(Set(refused.map(\.flag)).sorted().joined(separator: " "))")
                }
                let (progress, now) = (drain.progress(snapshot.pods), context.run.now())
                lines.report(progress)
                // The guard explains the pods that it holds, and a terminating pod needs no explanation.
                let unexplained = pods.filter { !$0.isEnding && !drain.isMoving($0) }
                if heldSince.isEmpty, unexplained.contains(where: { DrainVerdict($0, options: options) != .leave }) {
                    let wayOut = left == 0 ? "--drain-timeout gives a Job more time" : "with --force-drain, it then deletes the pod"
                    await wait.explain(
                        name, waited: now.timeIntervalSince(start), left: drain.deadline.timeIntervalSince(now), wayOut: wayOut
                    ) { progress }
                }
            } catch let error as SlipwayError where error.retry == .transient {
                // Tolerate an API server restart.
                guard context.run.now().timeIntervalSince(lastAnswer) < wait.outageTimeout else { throw error }
                lines.report(error.cause)
            }
            // Pods that stop at once are gone after a few seconds.
            try await context.run.pause(.milliseconds(context.run.now().timeIntervalSince(start) < 3 ? 500 : 1000))
        }
    }

    /// Deletes pods that are stuck terminating, without waiting for their kubelet.
    func forceDelete(_ pods: [PodObservation], cluster: any ClusterAccess, context: StepContext) async throws {
        for pod in pods {
            context.progress("\(pod.title) is still terminating long after its grace period of \(pod.gracePeriod): deleting it")
            try await cluster.deletePod(pod)
        }
    }

    /// A snapshot of a node that is being drained.
    private struct NodeSnapshot: Sendable {
        var isReady: Bool
        var isCordoned: Bool
        var pods: [PodObservation]
        /// The UIDs of pods whose DaemonSet was deleted.
        var orphans: Set<String>
    }

    private func evict(_ pods: [PodObservation], from node: String, cluster: any ClusterAccess) async throws -> [(
        PodObservation, EvictionResult
    )] {
        try await pods.concurrentMap(atOnce: pods.count) { pod -> (PodObservation, EvictionResult) in
            do {
                let answer = try await cluster.evict(pod)
                if answer == .accepted { applications?.recordEnded(pod, on: node) }
                return (pod, answer)
            } catch let error as SlipwayError where error.retry == .transient {
                // One failed eviction, for example because a webhook is down, must not affect the others.
                return (pod, .failed(reason: error.cause))
            }
        }
    }

    private func timeoutError(_ left: [Drain.Blocked], options: DrainOptions, cluster: any ClusterAccess) async throws -> SlipwayError {
        let budgets = try await cluster.disruptionBudgets()
        let parts = left.map { blocked -> String in
            let covering = budgets.filter { $0.covers(blocked.pod) }.map { "\($0.namespace)/\($0.name)" }
            guard let reason = blocked.reason else {
                if blocked.isInGracePeriod {
                    return "the pod \(blocked.pod.title) is still within its grace period of \(blocked.pod.gracePeriod)"
                }
                guard let finalizer = blocked.pod.finalizers?.first else { return "the pod \(blocked.pod.title) is not terminating" }
                return "the pod \(blocked.pod.title) is blocked by the finalizer \(finalizer), which its controller must remove"
            }
            guard !blocked.isBroken else { return "the pod \(blocked.pod.title) cannot be evicted: \(reason)" }
            let named = covering.isEmpty ? "" : " by PodDisruptionBudget \(covering.joined(separator: ", "))"
            return "the pod \(blocked.pod.title) is blocked\(named) (\(reason))"
        }
        let longest = Seconds((left.map(\.pod.gracePeriod.value).max() ?? 0) + 60)
        let hint =
            left.allSatisfy(\.isInGracePeriod)
            ? "run the same command again with --drain-timeout \(longest); the node is schedulable again"
            : (left.contains(where: \.isBroken)
                ? "fix or remove the object named in the error"
                : "give the application more ready pods than its budget requires, or change the budget")
                + ", then run the same command again; the node is schedulable again; \(consent: .forceDrain) deletes such pods instead"
        return SlipwayError(
            .refused, doing: "draining the node", cause: "timed out after \(options.timeout): " + parts.joined(separator: "; "), hint: hint)
    }
}

/// The DaemonSets of one drain. Each is read once.
private actor DaemonSets {
    private let cluster: any ClusterAccess
    private var exists: [String: Bool] = [:]

    init(_ cluster: any ClusterAccess) { self.cluster = cluster }

    /// Returns the UIDs of pods whose DaemonSet was deleted. Nothing would recreate them.
    func orphans(among pods: [PodObservation]) async throws -> Set<String> {
        var orphans: Set<String> = []
        for pod in pods {
            guard let set = pod.controller, set.kind == "DaemonSet" else { continue }
            let path = "/apis/\(set.apiVersion)/namespaces/\(pod.namespace)/daemonsets/\(set.name)"
            if exists[path] == nil { exists[path] = try await cluster.get(path: path) != nil }
            if exists[path] == false { orphans.insert(pod.uid) }
        }
        return orphans
    }
}
