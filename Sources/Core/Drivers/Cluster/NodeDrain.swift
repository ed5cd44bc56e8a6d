import ClusterModel
import Foundation
import Planning

extension ClusterDriver {
    /// Evicts a node's pods within their disruption budgets and the guard's rules, and waits until they are gone.
    /// - Returns: false if the node's kubelet has stopped. The evicted pods then stay terminating, and their containers keep running. They
    ///   aren't deleted, so that no StatefulSet starts a second copy.
    @discardableResult
    func evict(
        from wait: ApplicationWait, _ options: DrainOptions, where isEvicted: @escaping @Sendable (PodObservation) -> Bool = { _ in true }
    ) async throws -> Bool {
        var drain = NodeDrain(self, wait, options, isEvicted: isEvicted)
        do {
            try await drain.run()
            await drain.cleanUp()
            return drain.hasKubelet
        } catch  where (error as? SlipwayError)?.retry != .transient {
            await drain.cleanUp()
            throw error
        }
    }
}

extension ClusterAccess {
    /// Deletes pods that are stuck terminating, without waiting for their kubelet.
    func forceDelete(_ pods: [PodObservation], context: StepContext) async throws {
        for pod in pods {
            context.progress("\(pod.title) is still terminating long after its grace period of \(pod.gracePeriod): deleting it")
            try await deletePod(pod)
        }
    }
}

/// Polls one node until its pods are gone. On each poll, a pod has to pass these checks, in order, or it stays until a later poll:
///
/// 1. `EvictionOrder` and `Drain` say whether it is due. A pod that no other node can take goes after the others, and one that was held
///    or blocked is tried again after a pause.
/// 2. `ApplicationGuard.verdict` says whether its application can spare it.
/// 3. `PodMove` takes that verdict and the facts from `PodMover`, and says whether to hold, prepare or evict it. This is what keeps an
///    application's only pod until it can move, and an unready pod that may recover.
/// 4. The API server evicts it, unless a disruption budget forbids that.
///
/// Checks 2 and 3 are skipped if the node isn't ready, or if the run has no guard.
private struct NodeDrain {
    private struct Snapshot: Sendable {
        var isReady: Bool
        var isCordoned: Bool
        var pods: [PodObservation]
        /// The UIDs of pods whose DaemonSet was deleted.
        var orphans: Set<String>
    }

    private struct Eviction: Sendable {
        let pod: PodObservation
        let result: EvictionResult

        var leavesPodRunning: Bool { result != .accepted && result != .gone }
    }

    /// The seconds between two checks of a node's kubelet while pods remain.
    private static let kubeletInterval = 5.0
    /// The seconds for which a drain polls more often at first, because pods that stop at once are gone by then.
    private static let quickPollingTime = 3.0

    private let driver: ClusterDriver
    private let wait: ApplicationWait
    private let options: DrainOptions
    private let isEvicted: @Sendable (PodObservation) -> Bool
    private let daemonSets: DaemonSets
    private let lines: ProgressOnChange
    private let start: Date
    private var drain: Drain
    /// Nil if the user has waived the guard.
    private var mover: PodMover?
    /// The start of the timeout for each application whose pods are held back.
    private var heldSince: [Application?: Date] = [:]
    private var ownersRollouts = RolloutProgress()
    private var lastAnswer: Date
    private var nextKubeletCheck = Date.distantPast

    private var now: Date { wait.context.run.now() }
    var hasKubelet: Bool { drain.hasKubelet }

    init(_ driver: ClusterDriver, _ wait: ApplicationWait, _ options: DrainOptions, isEvicted: @escaping @Sendable (PodObservation) -> Bool)
    {
        self.driver = driver
        self.wait = wait
        self.options = options
        self.isEvicted = isEvicted
        daemonSets = DaemonSets(wait.cluster)
        lines = ProgressOnChange(wait.context.progress)
        start = wait.context.run.now()
        lastAnswer = start
        drain = Drain(options: options, start: start)
        mover = driver.applications.map { PodMover($0, wait, pulls: PullFirst(wait, nodes: driver.watch, machines: driver.machines)) }
    }

    mutating func run() async throws {
        if abandonsEarlierRollouts {
            await MoveRollout.takeBackUnfinished(wait)
        }

        while true {
            do {
                guard let node = try await readNode(), try await advance(node) else { return }
            } catch let error as SlipwayError where error.retry == .transient {
                // Tolerate an API server restart.
                guard now.timeIntervalSince(lastAnswer) < wait.outageTimeout else { throw error }
                lines.report(error.cause)
            }

            let hasJustBegun = now.timeIntervalSince(start) < Self.quickPollingTime
            try await wait.context.run.pause(.milliseconds(hasJustBegun ? 500 : 1000))
        }
    }

    /// Whether an earlier run may have begun rollouts that this drain won't continue, because it only evicts.
    private var abandonsEarlierRollouts: Bool {
        guard let applications = driver.applications else { return driver.consents.skipsPodWait == true }
        return applications.begunNodes.contains(wait.node) && !applications.workingNodes.contains(wait.node)
    }

    mutating func cleanUp() async { await mover?.cleanUp() }

    /// Returns nil if the node is gone.
    private mutating func readNode() async throws -> Snapshot? {
        let snapshot = try await RunContext.waiting { [wait, isEvicted, daemonSets] () -> Snapshot? in
            guard let node = try await wait.cluster.node(wait.node) else { return nil }
            let pods = try await wait.cluster.pods(onNode: wait.node).filter(isEvicted)
            let orphans = try await daemonSets.orphans(among: pods)
            return Snapshot(isReady: node.isReady, isCordoned: node.unschedulable, pods: pods, orphans: orphans)
        }
        guard let snapshot else { return nil }

        if remaining(on: snapshot) > 0, now >= nextKubeletCheck {
            let isStopped = try await driver.kubelets?.isStopped(onDrainedNode: wait)
            drain.hasKubelet = isStopped != true
            nextKubeletCheck = now.addingTimeInterval(Self.kubeletInterval)
        }
        lastAnswer = now
        return snapshot
    }

    private func remaining(on node: Snapshot) -> Int { node.pods.count { DrainVerdict($0, options: options) == .evict } }

    /// Returns false once the drain is done.
    private mutating func advance(_ node: Snapshot) async throws -> Bool {
        let pods = node.isReady ? driver.evictionOrder.first(among: node.pods, on: wait.node, options) : node.pods
        switch drain.next(pods: pods, orphans: node.orphans, nodeIsReady: node.isReady, now: now) {
        case .done:
            let left = remaining(on: node)
            if left > 0, !drain.hasKubelet {
                wait.context.progress("kubelet can't stop pods: not waiting for \(TerminalText.counted(left, "pod")) to terminate")
            }
            return false
        case .wait:
            break
        case .evict(let due):
            try await move(due, from: node)
        case .delete(let blocked):
            try await delete(blocked)
        case .forceDelete(let stuck):
            try await wait.cluster.forceDelete(stuck, context: wait.context)
        case .giveUp(let left):
            let budgets = try await wait.cluster.disruptionBudgets()
            throw SlipwayError(drainTimedOutWith: left, options: options, budgets: budgets)
        case .stop(let pod, let reason):
            throw SlipwayError(unevictable: pod, reason: reason)
        case .refuse(let refused):
            throw SlipwayError(drainWouldLose: refused)
        }

        await report(pods, on: node)
        return true
    }

    // MARK: Moving pods

    /// Evicts those of the due pods that may go now, and keeps the others for a later poll.
    private mutating func move(_ due: [PodObservation], from node: Snapshot) async throws {
        // The pods of a node that isn't ready serve nothing, whatever their status.
        guard node.isReady, let cases = try await mover?.examine(due, among: node.pods) else {
            try await evict(due, from: node)
            return
        }

        // Preparing single pods takes time, in which the guard's verdict on the others would go stale.
        let unhindered = cases.filter(\.needsNoPreparation).map(\.pod)
        let evictions = try await evict(unhindered, from: node)

        var prepared: [PodObservation] = []
        for item in cases where !item.needsNoPreparation {
            if let kept = try await mover?.advance(item) {
                try await keep(item.pod, kept, after: evictions)
            } else {
                prepared.append(item.pod)
            }
        }
        try await evict(prepared, from: node)
    }

    /// Records why a pod stays.
    /// - Parameter evictions: the evictions that were just requested.
    /// - Throws: `.refused` if the pod has been held back for too long, unless the drain is forced.
    private mutating func keep(_ pod: PodObservation, _ kept: PodMover.Kept, after evictions: [Eviction]) async throws {
        guard let obstacle = kept.obstacle else {
            drain.prepare(pod, because: kept.reason, now: now)
            return
        }

        // If the application's other pods can't be evicted, their obstacle is the one to report.
        if let blocked = evictions.first(where: { $0.pod.application == pod.application && $0.leavesPodRunning }) {
            drain.answered(pod, blocked.result, now: now)
            return
        }

        drain.hold(pod, because: kept.reason, now: now)
        var since = heldSince[pod.application] ?? now
        if let status = obstacle.status, let advance = ownersRollouts.lastAdvance(of: status, now: now) {
            since = max(since, advance)
        }
        heldSince[pod.application] = since

        guard options.isForced != true else { return }
        try await wait.refuseIfOverdue(obstacle, doing: "draining the node", waited: now.timeIntervalSince(since))
    }

    @discardableResult
    private mutating func evict(_ pods: [PodObservation], from node: Snapshot) async throws -> [Eviction] {
        if node.isCordoned, pods.contains(where: \.toleratesCordon) {
            _ = try await driver.taint(wait.node, cluster: wait.cluster, context: wait.context)
        }

        let evictions = try await pods.concurrentMap(atOnce: pods.count) { [wait, driver] pod -> Eviction in
            do {
                let result = try await wait.cluster.evict(pod)
                if result == .accepted {
                    driver.applications?.recordEnded(pod, on: wait.node)
                }
                return Eviction(pod: pod, result: result)
            } catch let error as SlipwayError where error.retry == .transient {
                // One failed eviction, for example because a webhook is down, must not affect the others.
                return Eviction(pod: pod, result: .failed(reason: error.cause))
            }
        }

        for eviction in evictions {
            drain.answered(eviction.pod, eviction.result, now: now)
            // The members of a StatefulSet leave in turn, and each gets the whole time.
            if eviction.result == .accepted {
                heldSince[eviction.pod.application] = nil
            }
        }
        return evictions
    }

    private mutating func delete(_ pods: [PodObservation]) async throws {
        await mover?.cleanUp()
        for pod in pods {
            wait.context.progress("\(pod.title) can't be evicted: deleting it, because of --force-drain")
        }

        let cluster = RetryingAccess(access: wait.cluster, run: wait.context.run)
        _ = try await pods.concurrentMap { try await cluster.delete($0.reference) }
        for pod in pods {
            driver.applications?.recordEnded(pod, on: wait.node)
        }
    }

    // MARK: Progress

    private func report(_ pods: [PodObservation], on node: Snapshot) async {
        let progress = drain.progress(node.pods)
        lines.report(progress)

        // The guard explains the pods that it holds, and a terminating pod needs no explanation.
        let unexplained = pods.filter { !$0.isEnding && !drain.isMoving($0) }
        guard heldSince.isEmpty, unexplained.contains(where: { DrainVerdict($0, options: options) != .leave }) else { return }

        let onlyJobsRemain = remaining(on: node) == 0
        let wayOut = onlyJobsRemain ? "--drain-timeout gives a Job more time" : "with --force-drain, it then deletes the pod"
        let left = drain.deadline.timeIntervalSince(now)
        await wait.explain(wait.node, waited: now.timeIntervalSince(start), left: left, wayOut: wayOut) { progress }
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
            if exists[path] == nil {
                exists[path] = try await cluster.get(path: path) != nil
            }
            if exists[path] == false {
                orphans.insert(pod.uid)
            }
        }
        return orphans
    }
}
