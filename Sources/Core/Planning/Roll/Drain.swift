public import ClusterModel

public import struct Foundation.Date

/// The drain of one node as a state machine: pods and answers go in, what to do next comes out. Knows no network and no clock.
public struct Drain: Sendable {
    public enum Move: Sendable, Equatable {
        /// Ask for these evictions, all at once, and then look again.
        case evict([PodObservation])
        /// Delete these pods without waiting for their kubelet: they are long past their grace period.
        case forceDelete([PodObservation])
        /// Delete these pods with their grace period, whatever their budgets say.
        case delete([PodObservation])
        /// Look again a little later.
        case wait
        case done
        /// The time is over.
        case giveUp([Blocked])
        /// A pod can never be evicted as things are.
        case stop(pod: PodObservation, reason: String)
        /// Pods would be lost.
        case refuse([Refused])
    }

    /// A pod that is still there, and why.
    public struct Blocked: Sendable, Equatable {
        public var pod: PodObservation
        /// Nil for one that was evicted and takes its time.
        public var reason: String?
        /// No budget holds it: the API could not carry its eviction out.
        public var isBroken = false
    }

    public struct Refused: Sendable, Equatable {
        public var pod: PodObservation
        public var why: String
        public var flag: String

        public init(pod: PodObservation, why: String, flag: String) {
            self.pod = pod
            self.why = why
            self.flag = flag
        }
    }

    /// How long a blocked eviction waits for its next attempt.
    static let pause = 5.0
    /// What a node that is dead leaves of the grace of its pods.
    private static let slack = 5.0

    private let options: DrainOptions
    private var deadline: Date
    private var hasForced = false
    /// By uid.
    private var evictedAt: [String: Date] = [:]
    private var blocked: [String: (until: Date, reason: String, isBroken: Bool)] = [:]
    /// Since when the node has not been ready.
    private var silentSince: Date?
    private var hopeless: (pod: PodObservation, reason: String)?

    public init(options: DrainOptions, start: Date) {
        self.options = options
        deadline = start.addingTimeInterval(Double(options.timeout.value))
    }

    /// - Parameters:
    ///   - pods: those that are bound to the node now.
    ///   - orphans: uids of pods whose DaemonSet does not exist.
    ///   - nodeIsReady: a kubelet that is dead never says that a pod has ended: its grace is all that is waited for then, also where a
    ///     budget forbids the eviction. To budgets such a pod is lost already.
    public mutating func next(
        pods: [PodObservation], orphans: Set<String> = [], nodeIsReady: Bool = true, now: Date
    ) -> Move {
        if let hopeless, nodeIsReady, options.isForced != true { return .stop(pod: hopeless.pod, reason: hopeless.reason) }
        var going: [PodObservation] = []
        var refused: [Refused] = []
        for pod in pods.sorted(by: { $0.title < $1.title }) {
            switch DrainVerdict(pod, options: options, isOrphan: orphans.contains(pod.uid)) {
            case .leave: break
            case .refuse(let why, let flag): refused.append(Refused(pod: pod, why: why, flag: flag))
            case .evict: going.append(pod)
            }
        }
        guard refused.isEmpty else { return .refuse(refused) }
        for pod in going where pod.isEnding && evictedAt[pod.uid] == nil { evictedAt[pod.uid] = now }
        silentSince = nodeIsReady ? nil : silentSince ?? now
        if let silentSince {
            going.removeAll { pod in
                guard evictedAt[pod.uid] != nil || blocked[pod.uid] != nil else { return false }
                let since = max(silentSince, evictedAt[pod.uid] ?? silentSince)
                return now.timeIntervalSince(since) > Double(pod.gracePeriod.value) + Drain.slack
            }
        }
        guard !going.isEmpty else { return .done }
        let stuck = going.filter { pod in evictedAt[pod.uid].map { pod.isStuck(terminatingFor: now.timeIntervalSince($0)) } == true }
        if !stuck.isEmpty, now < deadline { return .forceDelete(stuck) }
        if now >= deadline, options.isForced == true { return force(going, now: now) }
        guard now < deadline else {
            // Of a grace that is longer than the drain may take a dead kubelet makes nothing.
            if let silentSince, now.timeIntervalSince(silentSince) > Drain.slack { return .done }
            return .giveUp(
                going.map { pod in
                    guard evictedAt[pod.uid] == nil, let blocked = blocked[pod.uid] else { return Blocked(pod: pod) }
                    return Blocked(pod: pod, reason: blocked.reason, isBroken: blocked.isBroken)
                })
        }
        let due = going.filter { evictedAt[$0.uid] == nil && (blocked[$0.uid].map { $0.until <= now } ?? true) }
        return due.isEmpty ? .wait : .evict(due)
    }

    /// Deletes the pods that are left and gives them their grace period. What is still there after that goes with the machine.
    private mutating func force(_ pods: [PodObservation], now: Date) -> Move {
        let blockedPods = pods.filter { evictedAt[$0.uid] == nil }
        guard !hasForced, !blockedPods.isEmpty else { return .done }
        hasForced = true
        deadline = now.addingTimeInterval(Double(blockedPods.map(\.gracePeriod.value).max() ?? 0) + Drain.slack)
        for pod in blockedPods { blocked[pod.uid] = (deadline, "it is being deleted", false) }
        return .delete(blockedPods)
    }

    /// What came of an eviction.
    public mutating func answered(_ pod: PodObservation, _ answer: EvictionAnswer, now: Date) {
        switch answer {
        case .accepted, .gone:
            evictedAt[pod.uid] = now
            blocked[pod.uid] = nil
        case .blocked(let reason): blocked[pod.uid] = (now.addingTimeInterval(Drain.pause), reason, false)
        case .failed(let reason): blocked[pod.uid] = (now.addingTimeInterval(Drain.pause), reason, true)
        case .impossible(let reason):
            blocked[pod.uid] = (now.addingTimeInterval(Drain.pause), reason, false)
            hopeless = hopeless ?? (pod, reason)
        }
    }

    /// How many pods are left, and the one that the drain is waiting for.
    public func progress(_ pods: [PodObservation]) -> String {
        let left = pods.filter { DrainVerdict($0, options: options) == .evict }.sorted { $0.title < $1.title }
        let count = "\(TerminalText.counted(left.count, "pod")) left to move"
        if let held = left.first(where: { blocked[$0.uid] != nil }) {
            return "\(count); \(held.title) is blocked: \(blocked[held.uid]?.reason ?? "")"
        }
        guard let first = left.first else { return count }
        guard let finalizer = first.finalizers?.first else { return "\(count); waiting for \(first.title) to end" }
        return "\(count); waiting for \(first.title) and its finalizer \(finalizer)"
    }
}
