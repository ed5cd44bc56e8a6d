public import ClusterModel

public import struct Foundation.Date

/// A state machine for draining one node. Takes pods and eviction results and returns the next move, without using the network or a clock.
///
/// A pod that `next` offers for eviction can still be held back in two ways, and is then offered again later:
///
/// - The caller keeps it, because `PodMove` says so, and records that with `hold` or `prepare`.
/// - Kubernetes refuses the eviction, usually because of a disruption budget, and the caller records that with `answered`.
///
/// `DrainVerdict` decides which pods have to leave at all.
public struct Drain: Sendable {
    public enum Move: Sendable, Equatable {
        /// Request these evictions concurrently, then poll again.
        case evict([PodObservation])
        /// Delete these pods without waiting for their kubelet, because they are long past their grace period.
        case forceDelete([PodObservation])
        /// Delete these pods with their grace period, ignoring disruption budgets.
        case delete([PodObservation])
        /// Poll again shortly.
        case wait
        case done
        /// The drain timed out.
        case giveUp([Blocked])
        /// A pod can never be evicted with the current configuration.
        case stop(pod: PodObservation, reason: String)
        /// Pods would be lost.
        case refuse([Refused])
    }

    /// A pod that is still on the node, with the reason.
    public struct Blocked: Sendable, Equatable {
        public var pod: PodObservation
        /// The reason the eviction is blocked, or nil if the pod was evicted and is slow to terminate.
        public var reason: String?
        /// Whether the eviction failed with an API error instead of being blocked by a budget.
        public var isBroken = false
        /// Whether the pod was evicted and may still use more time to terminate.
        public var isInGracePeriod = false
    }

    public struct Refused: Sendable, Equatable {
        public var pod: PodObservation
        public var why: String
        public var flag: String
    }

    /// The reason that a pod is held back, and the time at which it is due again.
    private struct Block {
        var until: Date
        var reason: String
        /// Whether the eviction failed with an API error.
        var isBroken = false
    }

    /// The seconds before a blocked eviction is retried.
    private static let retryDelay = 5.0
    /// The seconds before a pod that the caller keeps is due again.
    private static let holdDelay = 1.0
    /// The extra seconds to wait beyond a pod's grace period, such as on a dead node.
    private static let slack = 5.0
    /// The seconds that kube-proxy and ingress controllers get to stop sending requests to an evicted pod that keeps running.
    private static let withdrawalTime = 5

    /// False while the node's kubelet is known to be stopped. Nothing signals its pods then, so their grace periods don't apply.
    public var hasKubelet = true

    private let options: DrainOptions
    public private(set) var deadline: Date
    private var hasForced = false
    /// The time of each eviction, by pod UID.
    private var evictedAt: [String: Date] = [:]
    /// The pods that are held back, by UID.
    private var blocks: [String: Block] = [:]
    /// The UIDs of the pods in `blocks` that only wait for their replacement or their images.
    private var prepared: Set<String> = []
    /// The UIDs of the pods that the drain has set out to evict.
    private var targeted: Set<String> = []
    /// The UIDs of the pods that the node had at first.
    private var original: Set<String>?
    /// The applications with an evicted pod that tolerates the cordon, or that arrived despite it.
    private var mayReturn: Set<Application> = []
    /// The time at which the node stopped being ready.
    private var silentSince: Date?
    private var unevictable: (pod: PodObservation, reason: String)?

    private var isForced: Bool { options.isForced == true }

    public init(options: DrainOptions, start: Date) {
        self.options = options
        deadline = start.addingTimeInterval(Double(options.timeout.value))
    }

    // MARK: Choosing the next move

    /// - Parameters:
    ///   - pods: The pods that are currently bound to the node.
    ///   - orphans: The UIDs of pods whose DaemonSet does not exist.
    ///   - nodeIsReady: Whether the node is ready. A dead kubelet never reports that a pod has terminated, so the drain waits at most for
    ///     the grace period, even if a budget forbids the eviction. Budgets already count such a pod as unavailable.
    public mutating func next(
        pods: [PodObservation], orphans: Set<String> = [], nodeIsReady: Bool = true, now: Date
    ) -> Move {
        if let unevictable, nodeIsReady, !isForced {
            return .stop(pod: unevictable.pod, reason: unevictable.reason)
        }
        original = original ?? Set(pods.map(\.uid))

        let (evictable, refused) = classify(pods, orphans: orphans)
        // A task loses nothing once it has finished.
        let awaitsTasks = nodeIsReady && now < deadline && refused.allSatisfy(\.pod.isTask)
        guard refused.isEmpty || awaitsTasks else { return .refuse(refused) }

        let leaving = evictable.filter { !hasReturned($0) }
        targeted.formUnion(leaving.map(\.uid))
        for pod in leaving where pod.isEnding && !isEvicted(pod) {
            recordEviction(of: pod, at: now)
        }
        if nodeIsReady {
            silentSince = nil
        } else if silentSince == nil {
            silentSince = now
        }

        let remaining = leaving.filter { !isPresumedEnded($0, now: now) && !isWithdrawn($0, now: now) }
        guard !remaining.isEmpty else { return refused.isEmpty ? .done : .wait }
        if !hasKubelet, remaining.allSatisfy({ isEvicted($0) }) {
            return .wait
        }
        guard now < deadline else {
            return isForced ? force(remaining, now: now) : moveAfterDeadline(for: remaining, now: now)
        }
        return moveBeforeDeadline(for: remaining, now: now)
    }

    /// Omits the pods that are left alone.
    private func classify(_ pods: [PodObservation], orphans: Set<String>) -> (evictable: [PodObservation], refused: [Refused]) {
        var evictable: [PodObservation] = []
        var refused: [Refused] = []
        for pod in pods.sorted(by: { $0.title < $1.title }) {
            switch DrainVerdict(pod, options: options, isOrphan: orphans.contains(pod.uid)) {
            case .leave: break
            case .refuse(let why, let flag): refused.append(Refused(pod: pod, why: why, flag: flag))
            case .evict: evictable.append(pod)
            }
        }
        return (evictable, refused)
    }

    private func moveBeforeDeadline(for pods: [PodObservation], now: Date) -> Move {
        let stuck = pods.filter { isStuck($0, now: now) }
        guard stuck.isEmpty else { return .forceDelete(stuck) }

        let due = pods.filter { !isEvicted($0) && !isHeldBack($0, now: now) }
        return due.isEmpty ? .wait : .evict(due)
    }

    private func moveAfterDeadline(for pods: [PodObservation], now: Date) -> Move {
        // With a dead kubelet, there is no point in waiting out a grace period that exceeds the drain timeout.
        if let silentSince, now.timeIntervalSince(silentSince) > Drain.slack {
            return .done
        }

        let blocked = pods.map { pod in
            guard !isEvicted(pod), let block = blocks[pod.uid] else {
                return Blocked(pod: pod, isInGracePeriod: isInGracePeriod(pod, now: now))
            }
            return Blocked(pod: pod, reason: block.reason, isBroken: block.isBroken)
        }
        return .giveUp(blocked)
    }

    /// Deletes the pods that couldn't be evicted, and gives every pod its grace period. Any that outlast it end with the machine.
    private mutating func force(_ pods: [PodObservation], now: Date) -> Move {
        let unevicted = pods.filter { !isEvicted($0) }
        if hasForced || unevicted.isEmpty {
            let isAnyTerminating = pods.contains { isInGracePeriod($0, now: now) }
            return isAnyTerminating ? .wait : .done
        }

        hasForced = true
        for pod in unevicted {
            recordEviction(of: pod, at: now)
        }
        return .delete(unevicted)
    }

    // MARK: The state of one pod

    /// Returns whether the drain has evicted the pod, or is preparing its move.
    public func isMoving(_ pod: PodObservation) -> Bool { isEvicted(pod) || prepared.contains(pod.uid) }

    private func isEvicted(_ pod: PodObservation) -> Bool { evictedAt[pod.uid] != nil }

    private func isHeldBack(_ pod: PodObservation, now: Date) -> Bool {
        guard let block = blocks[pod.uid] else { return false }
        return now < block.until
    }

    /// Returns whether the pod is a replacement that came back despite the cordon. Evicting it would only bring another, so it ends with
    /// the machine.
    private func hasReturned(_ pod: PodObservation) -> Bool {
        guard !targeted.contains(pod.uid), let application = pod.application else { return false }
        return mayReturn.contains(application)
    }

    /// Returns whether the pod has had its time to terminate on a node that isn't ready, and so can't report that.
    private func isPresumedEnded(_ pod: PodObservation, now: Date) -> Bool {
        guard let silentSince else { return false }
        guard isEvicted(pod) || blocks[pod.uid] != nil else { return false }

        let waitingSince = max(silentSince, evictedAt[pod.uid] ?? silentSince)
        let gracePeriod = hasKubelet ? Double(pod.gracePeriod.value) : 0
        return now.timeIntervalSince(waitingSince) > gracePeriod + Drain.slack
    }

    /// Returns whether Services have had their time to stop using an evicted pod that no kubelet will stop.
    private func isWithdrawn(_ pod: PodObservation, now: Date) -> Bool {
        guard !hasKubelet, let elapsed = secondsSinceEviction(of: pod, now: now) else { return false }
        return elapsed >= Double(Drain.withdrawalTime)
    }

    private func isStuck(_ pod: PodObservation, now: Date) -> Bool {
        guard let elapsed = secondsSinceEviction(of: pod, now: now) else { return false }
        return pod.isStuck(terminatingFor: elapsed)
    }

    private func isInGracePeriod(_ pod: PodObservation, now: Date) -> Bool {
        guard let elapsed = secondsSinceEviction(of: pod, now: now) else { return false }
        return elapsed <= Double(pod.gracePeriod.value) + Drain.slack
    }

    private func secondsSinceEviction(of pod: PodObservation, now: Date) -> Double? {
        evictedAt[pod.uid].map { now.timeIntervalSince($0) }
    }

    // MARK: Recording what happened to a pod

    /// Records that the caller keeps a pod for now. It has its own timeout for that, so the drain's starts again, unless it is forced.
    public mutating func hold(_ pod: PodObservation, because reason: String, now: Date) {
        blocks[pod.uid] = Block(until: now.addingTimeInterval(Drain.holdDelay), reason: reason)
        prepared.remove(pod.uid)
        if !isForced {
            let timeout = max(Double(options.timeout.value), Drain.retryDelay)
            deadline = now.addingTimeInterval(timeout)
        }
    }

    /// Holds a pod whose move is under way, which is no sign of trouble.
    public mutating func prepare(_ pod: PodObservation, because reason: String, now: Date) {
        hold(pod, because: reason, now: now)
        prepared.insert(pod.uid)
    }

    /// Records the result of an eviction.
    public mutating func answered(_ pod: PodObservation, _ answer: EvictionResult, now: Date) {
        prepared.remove(pod.uid)

        let retryTime = now.addingTimeInterval(Drain.retryDelay)
        switch answer {
        case .accepted, .gone:
            recordEviction(of: pod, at: now)
            let arrivedDespiteCordon = original?.contains(pod.uid) == false
            if pod.toleratesCordon || arrivedDespiteCordon, let application = pod.application {
                mayReturn.insert(application)
            }
        case .blocked(let reason):
            blocks[pod.uid] = Block(until: retryTime, reason: reason)
        case .failed(let reason):
            blocks[pod.uid] = Block(until: retryTime, reason: reason, isBroken: true)
        case .impossible(let reason):
            blocks[pod.uid] = Block(until: retryTime, reason: reason)
            unevictable = unevictable ?? (pod, reason)
        }
    }

    private mutating func recordEviction(of pod: PodObservation, at time: Date) {
        evictedAt[pod.uid] = time
        blocks[pod.uid] = nil
    }

    // MARK: Progress

    /// Returns a progress line with the number of remaining pods and the one that the drain is waiting for.
    public func progress(_ pods: [PodObservation]) -> String {
        let left = pods.filter { DrainVerdict($0, options: options) == .evict }.sorted { $0.title < $1.title }
        let count = "\(TerminalText.counted(left.count, "pod")) left to move"

        let held = left.filter { blocks[$0.uid] != nil }
        let firstInTrouble = held.first { !prepared.contains($0.uid) }
        if let pod = firstInTrouble ?? held.first {
            let status = prepared.contains(pod.uid) ? "keeps running" : "is blocked"
            return "\(count); \(pod.title) \(status): \(blocks[pod.uid]?.reason ?? "")"
        }

        guard let first = left.first else {
            guard let task = pods.first(where: \.isTask) else { return count }
            guard task.belongsToJob else { return "waiting for \(task.title) to finish, because no controller would run it again" }
            return "waiting for the Job's pod \(task.title) to finish, because of its emptyDir"
        }

        if !hasKubelet {
            return "kubelet can't stop pods: waiting \(Drain.withdrawalTime) seconds for Services to stop using the evicted pods"
        }
        if silentSince != nil {
            return "\(count); the node isn't ready, but may still be stopping \(first.title): "
                + "waiting out its grace period of \(first.gracePeriod)"
        }
        if let finalizer = first.finalizers?.first {
            return "\(count); waiting for \(first.title) and its finalizer \(finalizer)"
        }
        return "\(count); waiting for \(first.title) to terminate"
    }
}

extension PodObservation {
    /// Whether the pod ends by itself.
    fileprivate var isTask: Bool {
        let runsOnceUnmanaged = controller == nil && traits?.runsOnce == true
        return belongsToJob || runsOnceUnmanaged
    }

    /// Whether the scheduler may put the pod's replacement on a cordoned node.
    public var toleratesCordon: Bool {
        let cordon = Taint(key: "node.kubernetes.io/unschedulable", effect: .noSchedule)
        return PodPlacement(tolerations: placement.tolerations).allows(labels: [:], taints: [cordon])
    }
}
