import ClusterModel
import Foundation
import Planning
import Synchronization

/// Moves the single replicas of one node with their Deployments' own rollouts, which end the old pod once the new one is available.
struct StartFirst {
    private let applications: ApplicationGuard
    private let wait: ApplicationWait
    /// The old pods whose rollouts have begun, by UID.
    private var begun: [String: PodObservation] = [:]
    private var keptSince: [String: Date] = [:]

    init(_ applications: ApplicationGuard, _ wait: ApplicationWait) { (self.applications, self.wait) = (applications, wait) }

    /// Begins the rollout if it is due.
    /// - Returns: what the pod waits for, or nil if it has to be evicted after all.
    /// - Throws: `.refused` if the new pod isn't ready in time, or if the API rejects the change.
    mutating func replace(_ pod: PodObservation, _ status: ApplicationStatus) async throws -> String? {
        var failure = status.policy.failure
        let active = (status.pods ?? []).filter { !$0.isEnding }.map(\.uid)
        if status.policy.replacedPod == pod.uid {
            recordBegun(pod, status)
        } else if begun[pod.uid] == nil, status.policy.isSettled, active == [pod.uid] {
            let budgets = try await wait.cluster.disruptionBudgets(namespace: pod.namespace)
            guard status.policy.obstacle(toReplacing: pod, budgets: budgets) == nil else { return nil }
            do {
                try await annotate(status, with: pod.uid)
                recordBegun(pod, status)
                keptSince[pod.uid] = nil
            } catch let error as SlipwayError where error.retry == .transient {
                // A conflict, or a webhook that is down, must not hold up the other pods.
                failure = error.cause
            }
        }
        if active.contains(pod.uid) { try await refuseIfOverdue(pod, status, failure: failure) }
        let cause = failure ?? status.unreadyPod?.waiting
        return "its replacement starts first" + (cause.map { ": \(TerminalText.clean($0))" } ?? "")
    }

    /// Returns whether the pod is starting for one of this run's rollouts.
    func isNewPod(_ pod: PodObservation) -> Bool {
        guard !pod.isReady, pod.isStarting, begun[pod.uid] == nil, let application = pod.application else { return false }
        return applications.state.withLock { $0.rolledOut.contains(application) }
    }

    /// Keeps the new pod of another node's rollout, which may become the only one at any moment.
    mutating func reasonToKeep(starting pod: PodObservation) -> String? {
        guard isNewPod(pod), secondsKept(pod) < ClusterDriver.pullTimeout / .seconds(1) else { return nil }
        return "it is about to replace its Deployment's only pod"
    }

    /// Restores the pod template of each Deployment whose old pod still runs, which removes the new pod.
    mutating func takeBack() async {
        for pod in begun.values.sorted(by: { $0.title < $1.title }) {
            guard let application = pod.application else { continue }
            do {
                try await takeBack(pod, of: application)
            } catch {
                let cause = SlipwayError(wrapping: error, doing: "taking the rollout back").cause
                wait.context.warn("\(application) may keep trying to start a second pod: \(cause)")
            }
        }
        begun = [:]
    }

    private func takeBack(_ pod: PodObservation, of application: Application) async throws {
        // This is the cleanup after an interrupt too, so an interrupt mustn't end it.
        let isDone = try await Interrupt.$current.withValue(nil) {
            try await wait.context.poll(every: .milliseconds(500), for: .seconds(20)) { [self] _ -> Bool? in
                guard let old = try await wait.cluster.get(pod.reference)?["metadata"], old["deletionTimestamp"] == nil,
                    let status = try await ApplicationStatus.read(application, from: wait.cluster)
                else { return true }
                // Until the controller has caught up, a rerun would see an unfinished rollout, and evict the pod.
                guard status.policy.replacedPod == pod.uid else { return status.policy.isSettled ? true : nil }
                applications.state.withLock { _ = $0.rolledOut.remove(application) }
                // The old pod has the annotation's former value.
                try await annotate(status, with: old["annotations"]?[RolloutPolicy.annotation]?.text)
                return nil
            }
        }
        guard isDone == nil else { return }
        throw SlipwayError(.failed, doing: "taking the rollout back", cause: "its rollout hasn't ended within 20 seconds")
    }

    private func annotate(_ status: ApplicationStatus, with uid: String?) async throws {
        do {
            try await wait.cluster.patch(path: status.application.path ?? "", status.policy.patch(replacing: uid))
        } catch let error as SlipwayError where error.code == .failed && error.retry != .transient {
            throw SlipwayError(.refused, doing: "beginning a rollout of \(status.application)", cause: error.cause)
        }
    }

    private mutating func recordBegun(_ pod: PodObservation, _ status: ApplicationStatus) {
        begun[pod.uid] = pod
        applications.state.withLock { _ = $0.rolledOut.insert(status.application) }
        // The new pod may preempt others, like the replacement of an evicted one.
        applications.harmed.recordEvicted(pod)
    }

    private mutating func secondsKept(_ pod: PodObservation) -> TimeInterval {
        let now = wait.context.run.now()
        let since = keptSince[pod.uid] ?? now
        keptSince[pod.uid] = since
        return now.timeIntervalSince(since)
    }

    /// - Parameter failure: the reason why no new pod can be created, if there is one.
    private mutating func refuseIfOverdue(_ pod: PodObservation, _ status: ApplicationStatus, failure: String?) async throws {
        let new = (status.pods ?? []).filter { $0.uid != pod.uid && !$0.isEnding }
        let waited = secondsKept(pod)
        let left = timeout(for: new, status) - waited
        let isReverted = begun[pod.uid] != nil && status.policy.replacedPod != pod.uid
        let detail = failure ?? (isReverted ? "something has removed the annotation \(RolloutPolicy.annotation)" : nil)
        let problem = "\(status.application) has no new pod that is ready" + (detail.map { ": \(TerminalText.clean($0))" } ?? "")
        let cluster = wait.cluster
        guard left > 0 else {
            throw await SlipwayError(.refused, doing: "starting a new pod first", cause: status.explaining(problem, cluster: cluster))
                .explainingCrash(among: new, state: wait.state, cluster: cluster)
        }
        await wait.explain("\(status.application)", waited: waited, left: left, wayOut: "the old pod keeps running") {
            await status.explaining(problem, cluster: cluster)
        }
    }

    /// Returns the seconds that the new pod gets. A short drain timeout only limits the wait for one that is failing.
    private func timeout(for new: [PodObservation], _ status: ApplicationStatus) -> TimeInterval {
        let usual = ClusterDriver.readyTimeout / .seconds(1)
        if status.policy.failure != nil || new.contains(where: { $0.waiting != nil || $0.crash != nil }) {
            return min(usual, Double(wait.drain.timeout.value))
        }
        // The pod may need a node that this run has cordoned.
        let isBusy = applications.state.withLock { $0.ledger.hasReservations(besides: $0.failed.union([wait.node])) }
        guard isBusy || new.contains(where: \.isStarting) else { return usual }
        return ClusterDriver.pullTimeout / .seconds(1) + Double(status.needs.minReadySeconds)
    }
}
