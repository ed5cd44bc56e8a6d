public import ClusterModel

public import struct Foundation.Date

/// A state machine for draining one node. Takes pods and eviction results and returns the next move, without using the network or a clock.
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

    /// The seconds before a blocked eviction is retried.
    static let pause = 5.0
    /// The extra seconds to wait beyond a pod's grace period, such as on a dead node.
    private static let slack = 5.0
    /// The seconds that kube-proxy and ingress controllers get to stop sending requests to an evicted pod that keeps running.
    private static let withdrawal = 5

    /// False while the node's kubelet is known to be stopped. Nothing signals its pods then, so their grace periods don't apply.
    public var hasKubelet = true

    private let options: DrainOptions
    public private(set) var deadline: Date
    private var hasForced = false
    /// The time of each eviction, by pod UID.
    private var evictedAt: [String: Date] = [:]
    private var blocked: [String: (until: Date, reason: String, isBroken: Bool)] = [:]
    /// The UIDs of the pods in `blocked` that only wait for their replacement or their images.
    private var prepared: Set<String> = []
    /// The UIDs of the pods that the drain has set out to evict.
    private var known: Set<String> = []
    /// The UIDs of the pods that the node had at first.
    private var original: Set<String>?
    /// The applications with an evicted pod that tolerates the cordon, or that arrived despite it.
    private var mayReturn: Set<Application> = []
    /// The time at which the node stopped being ready.
    private var silentSince: Date?
    private var unevictable: (pod: PodObservation, reason: String)?

    public init(options: DrainOptions, start: Date) {
        self.options = options
        deadline = start.addingTimeInterval(Double(options.timeout.value))
    }

    /// - Parameters:
    ///   - pods: The pods that are currently bound to the node.
    ///   - orphans: The UIDs of pods whose DaemonSet does not exist.
    ///   - nodeIsReady: Whether the node is ready. A dead kubelet never reports that a pod has terminated, so the drain waits at most for
    ///     the grace period, even if a budget forbids the eviction. Budgets already count such a pod as unavailable.
    public mutating func next(
        pods: [PodObservation], orphans: Set<String> = [], nodeIsReady: Bool = true, now: Date
    ) -> Move {
        if let unevictable, nodeIsReady, options.isForced != true { return .stop(pod: unevictable.pod, reason: unevictable.reason) }
        original = original ?? Set(pods.map(\.uid))
        var going: [PodObservation] = []
        var refused: [Refused] = []
        for pod in pods.sorted(by: { $0.title < $1.title }) {
            switch DrainVerdict(pod, options: options, isOrphan: orphans.contains(pod.uid)) {
            case .leave: break
            case .refuse(let why, let flag): refused.append(Refused(pod: pod, why: why, flag: flag))
            case .evict: going.append(pod)
            }
        }
        // A task loses nothing once it has finished.
        let awaitsTasks = nodeIsReady && now < deadline && refused.allSatisfy(\.pod.isTask)
        guard refused.isEmpty || awaitsTasks else { return .refuse(refused) }
        // Evicting a replacement that came back despite the cordon would only bring another. It ends with the machine.
        going.removeAll { !known.contains($0.uid) && $0.application.map(mayReturn.contains) == true }
        known.formUnion(going.map(\.uid))
        for pod in going where pod.isEnding && evictedAt[pod.uid] == nil {
            evictedAt[pod.uid] = now
            blocked[pod.uid] = nil
        }
        silentSince = nodeIsReady ? nil : silentSince ?? now
        if let silentSince {
            going.removeAll { pod in
                guard evictedAt[pod.uid] != nil || blocked[pod.uid] != nil else { return false }
                let since = max(silentSince, evictedAt[pod.uid] ?? silentSince)
                return now.timeIntervalSince(since) > (hasKubelet ? Double(pod.gracePeriod.value) : 0) + Drain.slack
            }
        }
        if !hasKubelet {
            going.removeAll { pod in evictedAt[pod.uid].map { now.timeIntervalSince($0) >= Double(Drain.withdrawal) } == true }
        }
        guard !going.isEmpty else { return refused.isEmpty ? .done : .wait }
        if !hasKubelet, going.allSatisfy({ evictedAt[$0.uid] != nil }) { return .wait }
        let stuck = going.filter { pod in evictedAt[pod.uid].map { pod.isStuck(terminatingFor: now.timeIntervalSince($0)) } == true }
        if !stuck.isEmpty, now < deadline { return .forceDelete(stuck) }
        if now >= deadline, options.isForced == true { return force(going, now: now) }
        guard now < deadline else {
            // With a dead kubelet, there is no point in waiting out a grace period that exceeds the drain timeout.
            if let silentSince, now.timeIntervalSince(silentSince) > Drain.slack { return .done }
            return .giveUp(
                going.map { pod in
                    guard evictedAt[pod.uid] == nil, let blocked = blocked[pod.uid] else {
                        return Blocked(pod: pod, isInGracePeriod: isInGracePeriod(pod, now: now))
                    }
                    return Blocked(pod: pod, reason: blocked.reason, isBroken: blocked.isBroken)
                })
        }
        let due = going.filter { evictedAt[$0.uid] == nil && (blocked[$0.uid].map { $0.until <= now } ?? true) }
        return due.isEmpty ? .wait : .evict(due)
    }

    /// Deletes the pods that couldn't be evicted, and gives every pod its grace period. Any that outlast it end with the machine.
    private mutating func force(_ pods: [PodObservation], now: Date) -> Move {
        let blockedPods = pods.filter { evictedAt[$0.uid] == nil }
        guard !hasForced, !blockedPods.isEmpty else { return pods.contains { isInGracePeriod($0, now: now) } ? .wait : .done }
        hasForced = true
        for pod in blockedPods {
            evictedAt[pod.uid] = now
            blocked[pod.uid] = nil
        }
        return .delete(blockedPods)
    }

    private func isInGracePeriod(_ pod: PodObservation, now: Date) -> Bool {
        evictedAt[pod.uid].map { now.timeIntervalSince($0) <= Double(pod.gracePeriod.value) + Drain.slack } ?? false
    }

    /// Records that the caller keeps a pod for now. It has its own timeout for that, so the drain's starts again, unless it is forced.
    public mutating func hold(_ pod: PodObservation, because reason: String, now: Date) {
        blocked[pod.uid] = (now.addingTimeInterval(1), reason, false)
        prepared.remove(pod.uid)
        if options.isForced != true { deadline = now.addingTimeInterval(max(Double(options.timeout.value), Drain.pause)) }
    }

    /// Holds a pod whose move is under way, which is no sign of trouble.
    public mutating func prepare(_ pod: PodObservation, because reason: String, now: Date) {
        hold(pod, because: reason, now: now)
        prepared.insert(pod.uid)
    }

    /// Returns whether the drain has evicted the pod, or is preparing its move.
    public func isMoving(_ pod: PodObservation) -> Bool { evictedAt[pod.uid] != nil || prepared.contains(pod.uid) }

    /// Records the result of an eviction.
    public mutating func answered(_ pod: PodObservation, _ answer: EvictionResult, now: Date) {
        prepared.remove(pod.uid)
        switch answer {
        case .accepted, .gone:
            evictedAt[pod.uid] = now
            blocked[pod.uid] = nil
            guard pod.toleratesCordon || original?.contains(pod.uid) == false, let application = pod.application else { break }
            mayReturn.insert(application)
        case .blocked(let reason): blocked[pod.uid] = (now.addingTimeInterval(Drain.pause), reason, false)
        case .failed(let reason): blocked[pod.uid] = (now.addingTimeInterval(Drain.pause), reason, true)
        case .impossible(let reason):
            blocked[pod.uid] = (now.addingTimeInterval(Drain.pause), reason, false)
            unevictable = unevictable ?? (pod, reason)
        }
    }

    /// Returns a progress line with the number of remaining pods and the one that the drain is waiting for.
    public func progress(_ pods: [PodObservation]) -> String {
        let left = pods.filter { DrainVerdict($0, options: options) == .evict }.sorted { $0.title < $1.title }
        let count = "\(TerminalText.counted(left.count, "pod")) left to move"
        let held = left.filter { blocked[$0.uid] != nil }
        if let pod = held.first(where: { !prepared.contains($0.uid) }) ?? held.first {
            let status = prepared.contains(pod.uid) ? "keeps running" : "is blocked"
            return "\(count); \(pod.title) \(status): \(blocked[pod.uid]?.reason ?? "")"
        }
        guard let first = left.first else {
            guard let task = pods.first(where: \.isTask) else { return count }
            guard task.belongsToJob else { return "waiting for \(task.title) to finish, because no controller would run it again" }
            return "waiting for the Job's pod \(task.title) to finish, because of its emptyDir"
        }
        if !hasKubelet { return "kubelet can't stop pods: waiting \(Drain.withdrawal) seconds for Services to stop using the evicted pods" }
        if silentSince != nil {
            return "\(count); the node isn't ready, but may still be stopping \(first.title): "
                + "waiting out its grace period of \(first.gracePeriod)"
        }
        guard let finalizer = first.finalizers?.first else { return "\(count); waiting for \(first.title) to terminate" }
        return "\(count); waiting for \(first.title) and its finalizer \(finalizer)"
    }
}

extension PodObservation {
    /// Whether the pod ends by itself.
    fileprivate var isTask: Bool { belongsToJob || controller == nil && traits?.runsOnce == true }

    /// Whether the scheduler may put the pod's replacement on a cordoned node.
    public var toleratesCordon: Bool {
        PodPlacement(tolerations: placement.tolerations).allows(
            labels: [:], taints: [Taint(key: "node.kubernetes.io/unschedulable", effect: .noSchedule)])
    }
}
