import ClusterModel
import Foundation
import Planning
import Synchronization

/// Gathers the facts about the pods of one drained node, and carries out each `PodMove` other than the eviction.
struct PodMover {
    /// A pod that stays for now.
    struct Kept {
        var reason: String
        /// Nil if the move is going as planned, or has a timeout of its own.
        var obstacle: ApplicationWait.Obstacle?
    }

    /// One pod, with all that is known about it at this moment.
    struct Case {
        let pod: PodObservation
        let status: ApplicationStatus?
        let held: ApplicationGuard.Held?
        /// Whether this run or an earlier one may have begun a rollout that replaces the pod.
        let mayHaveRollout: Bool
        var facts: PodMove.Facts

        var move: PodMove { PodMove(facts) }
        var needsNoPreparation: Bool { move == .evict && !mayHaveRollout }
    }

    private let applications: ApplicationGuard
    private let wait: ApplicationWait
    private var rollouts: StartFirst
    private var pulls: PullFirst
    /// The UIDs of the pods that wait for their replacements or their images.
    private var moving: Set<String> = []

    init(_ applications: ApplicationGuard, _ wait: ApplicationWait, pulls: PullFirst) {
        self.applications = applications
        self.wait = wait
        self.pulls = pulls
        rollouts = StartFirst(applications, wait)
    }

    /// - Parameters:
    ///   - due: the pods to decide about.
    ///   - all: the pods on the node. Those that aren't due keep their last decision.
    mutating func examine(_ due: [PodObservation], among all: [PodObservation]) async throws -> [Case] {
        let verdict = try await applications.verdict(on: due, wait)
        var cases: [Case] = []
        for pod in due {
            let status = pod.application.flatMap { verdict.statuses[$0] }
            let held = verdict.held[pod.uid]
            var facts = PodMove.Facts(health(of: pod, status))
            facts.isNeeded = held != nil
            if let status, [.ready, .interrupted].contains(facts.health) {
                facts.onlyPod = try await onlyPod(pod, status)
            }
            cases.append(Case(pod: pod, status: status, held: held, mayHaveRollout: mayHaveRollout(pod, status), facts: facts))
        }

        moving.formIntersection(all.filter { !$0.isEnding }.map(\.uid))
        moving.subtract(due.map(\.uid))
        moving.formUnion(cases.filter(\.isMoving).map(\.pod.uid))
        for index in cases.indices {
            cases[index].facts.areOthersMoving = !moving.isEmpty
        }
        return cases
    }

    /// Takes the next step for a pod.
    /// - Returns: nil if it is to be evicted now.
    /// - Throws: `.refused` if a single pod turns out not to work elsewhere, unless the drain is forced.
    mutating func advance(_ item: Case) async throws -> Kept? {
        if item.mayHaveRollout, [.pullFirst, .evict].contains(item.move) {
            await rollouts.takeBack(item.pod)
        }
        guard let status = item.status else { return nil }
        do {
            return try await advance(item.pod, status, by: item.move, held: item.held)
        } catch var error as SlipwayError where error.code == .refused {
            guard !applications.isForced else { return Kept(reason: error.cause) }
            let wayOut = wayToEvict(status.application, after: item.move)
            error.hint = "the old pod is still running; fix that, then run the same command again; \(wayOut)"
            throw error.addingWayBack(to: applications.harmed.baseline, from: wait.state)
        }
    }

    /// Takes back whatever is unfinished. Call this when the drain ends, unless it is retried.
    mutating func cleanUp() async {
        await rollouts.finish()
        await pulls.cleanUp()
    }

    private func wayToEvict(_ application: Application, after failedMove: PodMove) -> String {
        let kubectl = wait.state.kubectl
        if failedMove == .pullFirst || application.kind != "Deployment" {
            return "to evict it anyway: \(application.exemption(using: kubectl))"
        }
        return "to evict it, and still wait for its replacement: \(application.startFirstOptOut(using: kubectl))"
    }

    private mutating func advance(
        _ pod: PodObservation, _ status: ApplicationStatus, by move: PodMove, held: ApplicationGuard.Held?
    ) async throws -> Kept? {
        switch move {
        case .hold(.needed):
            return Kept(reason: held?.obstacle.problem ?? "", obstacle: held?.obstacle)
        case .hold(.interrupted):
            let problem = "\(status.application) has lost ready pods during the change, so its others stay until it recovers"
            return Kept(reason: problem, obstacle: .pods(status, problem, isProgressing: false))
        case .hold(.takingOver):
            return Kept(reason: "it is about to replace its Deployment's only pod")
        case .hold(.undecided):
            return Kept(reason: "its application has no ready pod, and this one may soon be")
        case .hold(.promised(let obstacle)):
            return Kept(reason: try await rollouts.awaitEnd(of: obstacle, for: pod, status))
        case .hold(.goesLast):
            return Kept(reason: "the node's other pods move first")
        case .startFirst:
            return Kept(reason: try await rollouts.replace(pod, status))
        case .pullFirst:
            let problem = try await pulls.pull(for: pod, of: status)
            return Kept(reason: problem ?? "its images are pulled")
        case .evict:
            return nil
        }
    }

    // MARK: Facts

    private func mayHaveRollout(_ pod: PodObservation, _ status: ApplicationStatus?) -> Bool {
        if let status {
            return status.wanted == 1 && status.policy.replacedPod == pod.uid
        }
        // The user may have exempted the application since, and then its controller wasn't read.
        guard pod.application?.kind == "Deployment" else { return false }
        return rollouts.hasBegun(for: pod) || applications.begunNodes.contains(wait.node)
    }

    private mutating func health(of pod: PodObservation, _ status: ApplicationStatus?) -> PodMove.Health {
        guard let status, pod.traits?.allowsDowntime != true else { return .down }
        if pod.isServing {
            return .ready
        }
        if isTakingOver(pod, status), !rollouts.hasHadTime(toStart: pod) {
            return .takingOver
        }
        if applications.isInterrupted(pod, status) {
            return .interrupted
        }
        return mayRecover(pod, status) ? .undecided : .down
    }

    /// The plan may have seen the application during a short outage, such as a deploy of its database.
    private mutating func mayRecover(_ pod: PodObservation, _ status: ApplicationStatus) -> Bool {
        guard !status.isRunning, applications.workingNodes.contains(wait.node) else { return false }
        guard applications.announced[status.application] == nil else { return false }
        guard pod.phase == "Running", pod.isStarting, let since = pod.traits?.unreadySince else { return false }

        let unreadySeconds = wait.context.run.now().timeIntervalSince1970 - Double(since)
        // The second limit holds if the pod keeps restarting, or if the node's clock is ahead.
        return unreadySeconds < NewestPod.startTimeout && rollouts.secondsKept(pod) < NewestPod.startTimeout
    }

    /// The controller ends the old pod as soon as the new one is ready, so an eviction could take the only one.
    private func isTakingOver(_ pod: PodObservation, _ status: ApplicationStatus) -> Bool {
        guard applications.protectsSinglePod(of: status, on: wait.node), status.progress == .progressing else { return false }
        let isNew = status.activePods.contains { other in
            guard other.uid != pod.uid else { return false }
            return other.isServing || other.created < pod.created
        }
        return isNew && pod.isStarting && pod.uid != status.policy.replacedPod
    }

    private func onlyPod(_ pod: PodObservation, _ status: ApplicationStatus) async throws -> PodMove.OnlyPod? {
        guard applications.protectsSinglePod(of: status, on: wait.node) else { return nil }
        let obstacle = try await obstacle(toReplacing: pod, status)
        let needsPull = wait.uses(\.pullFirst) && !pulls.isDone(pod)
        return PodMove.OnlyPod(obstacle: obstacle, promise: applications.promise(to: status.application), needsPull: needsPull)
    }

    /// Returns nil if a new pod can start first now, whatever was the case when the plan was created.
    private func obstacle(toReplacing pod: PodObservation, _ status: ApplicationStatus) async throws -> RolloutPolicy.Obstacle? {
        let policy = status.policy
        let pods = status.activePods
        if let obstacle = policy.obstacle(toReplacing: pod, among: pods, budgets: []) {
            return obstacle
        }
        guard wait.uses(\.startFirst) else { return .turnedOff }

        let outage = applications.singlePodOutages[status.application]
        // Only the forecast knows whether a second pod has room, on a node and in its quota.
        if let outage, outage.mayPass != true {
            return .noRoom
        }

        // Once a second pod exists, neither a budget nor a quota can prevent it.
        guard pods.count == 1 else { return nil }
        let budgets = try await wait.cluster.disruptionBudgets(namespace: pod.namespace)
        if let obstacle = policy.obstacle(toReplacing: pod, among: pods, budgets: budgets) {
            return obstacle
        }

        guard outage != nil else { return nil }
        let rejection = try await QuotaCheck(wait.cluster).rejection(ofCopyOf: pod)
        return rejection == nil ? nil : .quota
    }
}

extension PodMover.Case {
    /// Whether the pods that go last wait for this one.
    fileprivate var isMoving: Bool {
        // The new pod may have to run beside one of those.
        let awaitsNeighbor = status?.activePods.contains { $0.isUnschedulable && $0.traits?.rules?.affinity.isEmpty == false }
        guard awaitsNeighbor != true else { return false }
        return switch move {
        case .evict, .hold(.goesLast): false
        // A pod that waits for its turn depends on other nodes, which may be waiting for this one.
        case .hold(.needed): held?.isLast == true
        case .startFirst, .pullFirst, .hold(.takingOver), .hold(.interrupted), .hold(.undecided), .hold(.promised): true
        }
    }
}
