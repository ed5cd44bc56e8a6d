public import ClusterModel

/// The facts from which the effect of a plan on applications is predicted.
public struct ForecastInput: Sendable {
    let plan: Plan
    var seen: Observation
    let state: ClusterState
    let spec: ClusterSpec
    let consents: Consents
    /// The caller adds the hardware of `unknownTypes`.
    public var hardware: [String: Hardware] = [:]
    /// The rules of the applications whose controllers were read. For the others, the current pod count is the desired one.
    public var needs: [Application: Availability] = [:]
    /// The applications whose controllers have `Application.exemptionAnnotation`.
    public var exempt: Set<Application> = []
    /// The applications whose pod templates name a node.
    private(set) var pinned: Set<Application> = []
    /// The rollout policies of the applications whose controllers were read.
    private(set) var policies: [Application: RolloutPolicy] = [:]
    /// The applications whose quotas would reject another pod.
    public var quotaLimits: [Application: QuotaLimit] = [:]
    /// The machines that are down, and that an earlier stage brings back.
    var returning: Set<String> = []

    /// - Parameter spec: the spec that the plan leads to.
    public init(_ plan: Plan, seen: Observation, state: ClusterState, spec: ClusterSpec, consents: Consents) {
        self.plan = plan
        self.seen = seen
        self.state = state
        self.spec = spec
        self.consents = consents
    }

    /// The instance types that the plan moves pods to, and that no node of the pool has yet.
    public var unknownTypes: Set<String> {
        guard !plan.targets(of: .drainNode).isEmpty else { return [] }
        let known = samples
        let unsampled = changedMachines.filter { $0.host == nil && known[$0.pool]?[$0.instanceType] == nil }
        return Set(unsampled.map(\.instanceType))
    }

    /// The applications that lose a pod to a drain, and whose controllers decide what that means: those with a pod that doesn't serve,
    /// those with a single pod, and those whose pods may share a node because their template names it.
    public var applicationsToRead: [Application] {
        let tainted = plan.nodeChanges(of: seen.cluster.nodes).filter { !$0.value.taints.isEmpty }.keys
        let drained = plan.targets(of: .drainNode).union(tainted)
        guard !drained.isEmpty else { return [] }

        let down = seen.machines(of: state) { !$0.isInService }
        let unfinished = (seen.cluster.workload?.pods ?? []).filter { !$0.isFinished }
        let undecided = unfinished.byApplication.filter { application, pods in
            guard !application.isDaemonSet else { return false }
            let losesPod = pods.contains { $0.isServing && drained.contains($0.node ?? "") }
            guard losesPod else { return false }
            let isDegraded = pods.contains { !$0.isServing || down.contains($0.node ?? "") }
            if isDegraded {
                return true
            }
            return application.path != nil && pods.allSatisfy { $0.node == pods[0].node }
        }
        return undecided.keys.sorted()
    }

    /// - Parameter pods: the application's pods.
    public mutating func add(_ policy: RolloutPolicy, of application: Application, pods: [PodObservation]) {
        policies[application] = policy
        let active = pods.filter { !$0.isEnding }
        let isMoving = active.contains { $0.uid == policy.replacedPod }
        guard isMoving || policy.progress(among: pods) == .progressing, let wanted = needs[application]?.wanted else { return }

        // A rollout's extra pods need no room in the end. The oldest ready pods stand for those that remain.
        let ranked = active.sorted { left, right in
            guard left.isServing == right.isServing else { return left.isServing }
            return (left.created, left.uid) < (right.created, right.uid)
        }
        let extra = Set(ranked.dropFirst(wanted).map(\.uid))
        if !extra.isEmpty {
            seen.cluster.workload?.pods.removeAll { extra.contains($0.uid) }
        }
    }

    /// One ready pod of each application that loses a pod to a drain of a working node.
    public var evictedPods: [Application: PodObservation] {
        let working = seen.machines(where: \.isWorking).union(returning)
        let drained = plan.targets(of: .drainNode).intersection(working)
        let evicted = pods.filter { drained.contains($0.node ?? "") && !isExempt($0) }.guarded
        return evicted.filter { !$0.key.isDaemonSet }.compactMapValues(\.first)
    }

    /// Confines an application to the node that its pod template names.
    public mutating func pin(_ application: Application, to node: String) {
        let observed = seen.cluster.nodes.first { $0.name == node }
        guard let label = observed?.labels[Destinations.hostnameLabel] else { return }
        pinned.insert(application)
        for (index, pod) in (seen.cluster.workload?.pods ?? []).enumerated() where pod.node == node && pod.application == application {
            // Without the scheduler, no taint keeps a pod away.
            seen.cluster.workload?.pods[index].traits?.placement = PodPlacement(
                tolerations: pod.placement.tolerations + [.init(operator: "Exists", effect: "NoSchedule")],
                nodeSelector: [Destinations.hostnameLabel: label])
        }
    }

    /// The pods that have or need a node.
    var pods: [PodObservation] { (seen.cluster.workload?.pods ?? []).filter { !$0.isFinished && !$0.isEnding } }

    /// The machines that the plan creates or resizes, with their new types.
    var changedMachines: [DesiredMachine] { (plan.newMachines + plan.resizedMachines(of: state)).filter(\.role.isNodeRole) }

    /// A running node of each pool and instance type.
    var samples: [String: [String: NodeObservation]] {
        let types = Dictionary(seen.cloud.machines.map { ($0.name, $0.instanceType) }, uniquingKeysWith: { first, _ in first })
        var samples: [String: [String: NodeObservation]] = [:]
        for node in seen.cluster.nodes {
            // A node that is being resized in place is cordoned, and may still report its former size.
            guard node.takesPods, let pool = state.machines[node.name]?.pool, let type = types[node.name] else { continue }
            samples[pool, default: [:]][type] = node
        }
        return samples
    }

    func isExempt(_ pod: PodObservation) -> Bool { pod.traits?.allowsDowntime == true || pod.application.map(exempt.contains) == true }

    var availabilities: [Application: Availability] { seen.cluster.workload?.availabilities(known: needs) ?? [:] }
}

/// What a quota means for an application whose pod is evicted.
public enum QuotaLimit: Sendable, Equatable {
    /// A new pod is accepted only once an old one is gone.
    case noSecondPod
    /// No new pod is accepted at all. The reason is the API server's.
    case noReplacement(reason: String)
}
