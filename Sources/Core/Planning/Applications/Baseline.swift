public import ClusterModel

/// Each application's number of ready pods before a change first evicted any. It is stored until all of them have recovered, so that a
/// rerun doesn't mistake an earlier run's damage for the normal state.
public struct Baseline: Codable, Sendable, Equatable {
    public struct Entry: Codable, Sendable, Equatable {
        public var application: Application
        public var ready: Int
        var unready: Int
        /// The creation time of the newest pod, by the cluster's clock.
        var newestPod: Int
        /// False if the change evicts none of its pods, but moves pods that may preempt them.
        var isEvicted: Bool

        public func isReplacement(_ pod: PodObservation) -> Bool { pod.created > newestPod }

        /// Returns whether the change has cost the application pods. It isn't to blame for pods that failed where they were.
        /// - Parameter pods: those that haven't finished.
        public func isHarmed(pods: [PodObservation], wanted: Int) -> Bool {
            guard isEvicted || pods.contains(where: { $0.node == nil }) else { return false }
            let failed = pods.count { !$0.isReady && !$0.isEnding && !isReplacement($0) } - unready
            return pods.count(where: \.isServing) + max(0, failed) < min(ready, wanted)
        }
    }

    /// The instance type and count of a pool before the change.
    struct Size: Codable, Sendable, Equatable {
        var instanceType: String
        var count: Int
    }

    public private(set) var entries: [Entry]
    /// The pools that the change resizes.
    private var formerSizes: [String: Size] = [:]

    /// Returns nil if the plan evicts no pod of an application.
    public init?(before plan: Plan, towards spec: ClusterSpec, state: ClusterState, seen: Observation) {
        guard !plan.takesClusterDown, plan.mayEndPods, let pods = seen.cluster.workload?.pods.filter({ !$0.isFinished }) else { return nil }
        let drained = plan.targets(of: .drainNode)
        let changes = plan.nodeChanges(of: seen.cluster.nodes)
        func isEvicted(_ pod: PodObservation) -> Bool {
            drained.contains(pod.node ?? "") || changes[pod.node ?? ""]?.evictingTaint(of: pod) != nil
        }
        let down = seen.machines(of: state) { !$0.isInService }
        let lost = Set((plan.outages ?? []).filter { $0.cause == .nowhereToGo }.map(\.application))
        let ready = pods.filter { !down.contains($0.node ?? "") }.guarded.filter { !$0.key.isDaemonSet && !lost.contains($0.key) }
        guard let highest = ready.values.joined().filter(isEvicted).map(\.priority).max() else { return nil }
        let all = pods.byApplication
        self.init(sizesIn: state, towards: spec)
        entries = ready.filter { $0.value.contains { isEvicted($0) || $0.priority < highest } }.map { application, ready in
            let own = all[application] ?? []
            return Entry(
                application: application, ready: ready.count, unready: own.count { !$0.isEnding } - ready.count,
                newestPod: own.map(\.created).max() ?? 0, isEvicted: ready.contains(where: isEvicted))
        }.sorted { $0.application < $1.application }
    }

    /// Creates a baseline without applications, which only knows how to take a resize back.
    public init(sizesIn state: ClusterState, towards spec: ClusterSpec) {
        entries = []
        for (pool, machines) in Dictionary(grouping: state.machines.values.filter { $0.role == .worker }, by: \.pool) {
            guard let oldest = machines.min(by: { $0.ordinal < $1.ordinal }) else { continue }
            // A machine and the replacement that an earlier run created count as one.
            let size = Size(instanceType: oldest.instanceType, count: machines.count { state.machines[$0.replaces ?? ""] == nil })
            if !spec.has(size, in: pool) { formerSizes[pool] = size }
        }
    }

    public var byApplication: [Application: Entry] { entries.keyed(by: \.application) }

    /// Adds what a later plan of the same change begins with. That can only make the baseline stricter.
    public func including(_ later: Baseline?) -> Baseline {
        guard let later else { return self }
        var merged = self
        merged.entries = byApplication.merging(later.byApplication) { first, second in
            var entry = second.ready > first.ready ? second : first
            entry.isEvicted = first.isEvicted || second.isEvicted
            return entry
        }.values.sorted { $0.application < $1.application }
        merged.formerSizes.merge(later.formerSizes) { first, _ in first }
        return merged
    }

    /// Returns whether the spec gives every resized pool its former size again.
    public func isTakenBack(by spec: ClusterSpec) -> Bool { !formerSizes.isEmpty && formerSizes.allSatisfy { spec.has($1, in: $0) } }

    /// Returns the commands that bring back the former sizes, or nil if `set` can't take the change back.
    public func wayBack(from cluster: Cluster) -> Advice? {
        var assignments: [String] = []
        for (name, size) in formerSizes.sorted(by: { $0.key < $1.key }) {
            guard let pool = cluster.spec.pools.first(where: { $0.name == name }), pool.hosts == nil else { return nil }
            if !pool.instanceTypes.contains(size.instanceType) { assignments.append("pools.\(name).instanceType=\(size.instanceType)") }
            if !pool.scales, pool.count < size.count { assignments.append("pools.\(name).count=\(size.count)") }
        }
        guard !assignments.isEmpty else { return nil }
        let set: Advice = "\(slipway: "set cluster \(cluster.name) \(words: assignments)")"
        return "to go back: \(set), then \(slipway: "reconcile cluster \(cluster.name) --yes")"
    }
}

extension ClusterSpec {
    /// Returns whether the pool has this type, and at least this count.
    fileprivate func has(_ size: Baseline.Size, in name: String) -> Bool {
        pools.contains { $0.name == name && $0.instanceTypes.contains(size.instanceType) && ($0.scales || $0.count >= size.count) }
    }
}
