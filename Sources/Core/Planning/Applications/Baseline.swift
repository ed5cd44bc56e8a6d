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
            let unreadyInPlace = pods.count { $0.isActiveButUnready && !isReplacement($0) }
            let newlyFailed = max(0, unreadyInPlace - unready)
            let expected = min(ready, wanted)
            return pods.count(where: \.isServing) + newlyFailed < expected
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
        guard !plan.takesClusterDown, plan.mayEndPods else { return nil }
        guard let pods = seen.cluster.workload?.pods.filter({ !$0.isFinished }) else { return nil }

        let drained = plan.targets(of: .drainNode)
        let changes = plan.nodeChanges(of: seen.cluster.nodes)
        func isEvicted(_ pod: PodObservation) -> Bool {
            let node = pod.node ?? ""
            return drained.contains(node) || changes[node]?.evictingTaint(of: pod) != nil
        }

        let downNodes = seen.machines(of: state) { !$0.isInService }
        let lostApplications = Set((plan.outages ?? []).filter { $0.cause == .nowhereToGo }.map(\.application))
        let running = pods.filter { !downNodes.contains($0.node ?? "") }
        let readyPods = running.guarded.filter { !$0.key.isDaemonSet && !lostApplications.contains($0.key) }
        let evicted = readyPods.values.joined().filter(isEvicted)
        guard let highestPriority = evicted.map(\.priority).max() else { return nil }

        // The replacement of an evicted pod may preempt any pod of a lower priority.
        let atRisk = readyPods.filter { _, ready in
            ready.contains { isEvicted($0) || $0.priority < highestPriority }
        }
        let allPods = pods.byApplication
        self.init(sizesIn: state, towards: spec)
        entries = atRisk.map { application, ready in
            let own = allPods[application] ?? []
            let activeCount = own.count { !$0.isEnding }
            return Entry(
                application: application, ready: ready.count, unready: activeCount - ready.count,
                newestPod: own.map(\.created).max() ?? 0, isEvicted: ready.contains(where: isEvicted))
        }
        entries.sort { $0.application < $1.application }
    }

    /// Creates a baseline without applications, which only knows how to take a resize back.
    public init(sizesIn state: ClusterState, towards spec: ClusterSpec) {
        entries = []
        let workers = state.machines.values.filter { $0.role == .worker }
        for (pool, machines) in Dictionary(grouping: workers, by: \.pool) {
            guard let oldest = machines.min(by: { $0.ordinal < $1.ordinal }) else { continue }
            // A machine and the replacement that an earlier run created count as one.
            let count = machines.count { state.machines[$0.replaces ?? ""] == nil }
            let size = Size(instanceType: oldest.instanceType, count: count)
            if !spec.has(size, in: pool) {
                formerSizes[pool] = size
            }
        }
    }

    public var byApplication: [Application: Entry] { entries.keyed(by: \.application) }

    /// Adds what a later plan of the same change begins with. That can only make the baseline stricter.
    public func including(_ later: Baseline?) -> Baseline {
        guard let later else { return self }
        let stricter = byApplication.merging(later.byApplication) { first, second in
            var entry = second.ready > first.ready ? second : first
            entry.isEvicted = first.isEvicted || second.isEvicted
            return entry
        }

        var merged = self
        merged.entries = stricter.values.sorted { $0.application < $1.application }
        merged.formerSizes.merge(later.formerSizes) { first, _ in first }
        return merged
    }

    /// Returns whether the spec gives every resized pool its former size again.
    public func isTakenBack(by spec: ClusterSpec) -> Bool {
        !formerSizes.isEmpty && formerSizes.allSatisfy { pool, size in spec.has(size, in: pool) }
    }

    /// Returns the commands that bring back the former sizes, or nil if `set` can't take the change back.
    public func wayBack(from cluster: Cluster) -> Advice? {
        var assignments: [String] = []
        for (name, size) in formerSizes.sorted(by: { $0.key < $1.key }) {
            guard let pool = cluster.spec.pools.first(where: { $0.name == name }), pool.hosts == nil else { return nil }
            if !pool.instanceTypes.contains(size.instanceType) {
                assignments.append("pools.\(name).instanceType=\(size.instanceType)")
            }
            if !pool.scales, pool.count < size.count {
                assignments.append("pools.\(name).count=\(size.count)")
            }
        }

        guard !assignments.isEmpty else { return nil }
        let set: Advice = "\(slipway: "set cluster \(cluster.name) \(words: assignments)")"
        return "to go back: \(set), then \(slipway: "reconcile cluster \(cluster.name) --yes")"
    }
}

extension ClusterSpec {
    /// Returns whether the pool has this type, and at least this count.
    fileprivate func has(_ size: Baseline.Size, in name: String) -> Bool {
        pools.contains { pool in
            guard pool.name == name, pool.instanceTypes.contains(size.instanceType) else { return false }
            return pool.scales || pool.count >= size.count
        }
    }
}
