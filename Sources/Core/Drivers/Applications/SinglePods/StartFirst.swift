import ClusterModel
import Foundation
import Planning
import Synchronization

/// Moves the single replicas of one node with their Deployments' own rollouts, which end the old pod once the new one is available.
struct StartFirst {
    private let applications: ApplicationGuard
    private let wait: ApplicationWait
    /// The rollouts that have begun, by the old pod's UID.
    private var begun: [String: MoveRollout] = [:]
    /// The ones among them that the rollout history explains.
    private var described: Set<String> = []
    private var keptSince: [String: Date] = [:]
    private var ownersRollouts = RolloutProgress()

    init(_ applications: ApplicationGuard, _ wait: ApplicationWait) {
        self.applications = applications
        self.wait = wait
    }

    /// Begins the rollout, unless one is under way.
    /// - Returns: what the pod waits for.
    /// - Throws: `.refused` if the new pod isn't ready in time, or if the API rejects the change.
    mutating func replace(_ pod: PodObservation, _ status: ApplicationStatus) async throws -> String {
        let rollout = MoveRollout(pod: pod, application: status.application, wait: wait)
        let active = status.activePods.map(\.uid)
        let mayBegin = begun[pod.uid] == nil && status.policy.isSettled && active == [pod.uid]
        var failure = status.policy.failure

        if status.policy.replacedPod == pod.uid {
            recordBegun(rollout)
            if !described.contains(pod.uid), await rollout.describe() {
                described.insert(pod.uid)
            }
        } else if mayBegin {
            do {
                try await rollout.begin(status)
                recordBegun(rollout)
                keptSince[pod.uid] = nil
            } catch let error as SlipwayError where error.retry == .transient {
                // A conflict, or a webhook that is down, must not hold up the other pods.
                failure = error.cause
            }
        }
        if active.contains(pod.uid) {
            try await refuseIfOverdue(pod, status, failure: failure)
        }

        let awaitsOwnersRollout = begun[pod.uid] == nil && status.policy.isRollingOut
        let reason = awaitsOwnersRollout ? "its Deployment is rolling out" : "its replacement starts first"
        guard let cause = failure ?? status.unreadyPod?.waiting else { return reason }
        return "\(reason): \(TerminalText.clean(cause))"
    }

    /// Gives an obstacle that the plan didn't have time to pass.
    /// - Returns: what the pod waits for.
    /// - Throws: `.refused` if it stays.
    mutating func awaitEnd(
        of obstacle: RolloutPolicy.Obstacle, for pod: PodObservation, _ status: ApplicationStatus
    ) async throws -> String {
        try await refuseIfOverdue(pod, status, failure: obstacle.rawValue)
        return "its replacement can't start first, because \(obstacle.rawValue)"
    }

    /// Returns whether the pod has been kept for as long as one may take to start.
    mutating func hasHadTime(toStart pod: PodObservation) -> Bool { secondsKept(pod) >= ClusterDriver.pullTimeout / .seconds(1) }

    /// Undoes the pod's rollout, if this run or an earlier one has begun it. It would otherwise compete with the evicted pod's replacement.
    mutating func takeBack(_ pod: PodObservation) async {
        begun[pod.uid] = nil
        await MoveRollout.takeBackUnfinished(of: [pod], wait)
    }

    func hasBegun(for pod: PodObservation) -> Bool { begun[pod.uid] != nil }

    /// Undoes the rollouts whose old pods still run, and explains those that were too quick for that until now.
    mutating func finish() async {
        for rollout in begun.values.sorted(by: { $0.pod.title < $1.pod.title }) {
            await rollout.takeBack()
            if !described.contains(rollout.pod.uid) {
                _ = await rollout.describe()
            }
        }
        begun = [:]
    }

    private mutating func recordBegun(_ rollout: MoveRollout) {
        begun[rollout.pod.uid] = rollout
        // The new pod may preempt others, like the replacement of an evicted one.
        applications.harmed.recordEvicted(rollout.pod)
    }

    /// Returns the time since the drain first kept the pod.
    mutating func secondsKept(_ pod: PodObservation) -> TimeInterval {
        let now = wait.context.run.now()
        let since = keptSince[pod.uid] ?? now
        keptSince[pod.uid] = since
        return now.timeIntervalSince(since)
    }

    /// - Parameter failure: the reason why no new pod can be created, if there is one.
    private mutating func refuseIfOverdue(_ pod: PodObservation, _ status: ApplicationStatus, failure: String?) async throws {
        if let advance = ownersRollouts.lastAdvance(of: status, now: wait.context.run.now()), let since = keptSince[pod.uid] {
            keptSince[pod.uid] = max(since, advance)
        }

        let new = status.activePods.filter { $0.uid != pod.uid }
        let isFailing = failure != nil || new.contains { $0.waiting != nil || $0.crash != nil }
        let waited = secondsKept(pod)
        let left = timeout(for: new, status, isFailing: isFailing) - waited

        let detail = failure ?? revertProblem(of: pod, status)
        let suffix = detail.map { ": \(TerminalText.clean($0))" } ?? ""
        let problem = "\(status.application) has no new pod that is ready\(suffix)"
        let cluster = wait.cluster
        guard left > 0 else {
            let cause = await status.explaining(problem, cluster: cluster)
            throw SlipwayError(.refused, doing: "starting a new pod first", cause: cause).explainingCrash(among: new, state: wait.state)
        }

        let optOut = status.application.startFirstOptOut(using: wait.state.kubectl)
        let wayOut = "the old pod keeps running; if two can't run at once, have it evicted: \(optOut)"
        await wait.explain("\(status.application)", waited: waited, left: left, wayOut: wayOut) {
            // A readiness probe that fails during the start is no sign of trouble.
            guard detail == nil, let starting = new.first(where: \.isStarting), !starting.isReady else {
                return await status.explaining(problem, cluster: cluster)
            }
            return "\(starting.title), the new pod of \(status.application), is still starting"
        }
    }

    /// Returns nil unless the rollout has begun, and has been undone from outside.
    private func revertProblem(of pod: PodObservation, _ status: ApplicationStatus) -> String? {
        guard hasBegun(for: pod), status.policy.replacedPod != pod.uid else { return nil }
        return "something has removed the annotation \(RolloutPolicy.annotation)"
    }

    /// Returns the seconds that the new pod gets. A short drain timeout only limits the wait for one that is failing.
    private func timeout(for new: [PodObservation], _ status: ApplicationStatus, isFailing: Bool) -> TimeInterval {
        let usual = ClusterDriver.readyTimeout / .seconds(1)
        if isFailing {
            return min(usual, Double(wait.drain.timeout.value))
        }

        let isBusy = applications.state.withLock { $0.isBusy(besides: wait.node) }
        guard isBusy || new.contains(where: \.isStarting) else { return usual }
        return ClusterDriver.pullTimeout / .seconds(1) + Double(status.needs.minReadySeconds)
    }
}

extension Application {
    /// Returns the command after which the Deployment's only pod is evicted, and its replacement awaited.
    func startFirstOptOut(using kubectl: ShellCommand) -> String {
        "\(command: "\(kubectl) annotate --namespace \(namespace) deployment \(name) \(RolloutPolicy.startFirstAnnotation)=false")"
    }
}
