public import ClusterModel

/// The facts from which the effect of a plan on applications is predicted.
public struct ForecastInput: Sendable {
    let plan: Plan
    var seen: Observation
    let state: ClusterState
    let spec: ClusterSpec
    let drain: DrainOverrides
    /// The caller adds the hardware of `unknownTypes`.
    public var hardware: [String: Hardware] = [:]
    /// The rules of the applications whose controllers were read. For the others, the current pod count is the desired one.
    public var needs: [Application: Availability] = [:]
    /// The applications whose controllers have `Application.exemptionAnnotation`.
    public var exempt: Set<Application> = []

    /// - Parameter spec: the spec that the plan leads to.
    public init(_ plan: Plan, seen: Observation, state: ClusterState, spec: ClusterSpec, drain: DrainOverrides) {
        (self.plan, self.seen, self.state, self.spec, self.drain) = (plan, seen, state, spec, drain)
    }

    /// The instance types that the plan moves pods to, and that no node of the pool has yet.
    public var unknownTypes: Set<String> {
        guard !plan.targets(of: .drainNode).isEmpty else { return [] }
        let known = samples
        return Set(changedMachines.filter { $0.host == nil && known[$0.pool]?[$0.instanceType] == nil }.map(\.instanceType))
    }

    /// The applications that lose a pod to a drain while another one isn't ready. Only their controllers tell what they need.
    public var degradedApplications: [Application] {
        let drained = plan.targets(of: .drainNode)
        guard !drained.isEmpty else { return [] }
        return pods.byApplication.filter { application, pods in
            !application.isDaemonSet && pods.contains { !$0.isReady } && pods.contains { $0.isServing && drained.contains($0.node ?? "") }
        }.keys.sorted()
    }

    /// The pods that have or need a node.
    var pods: [PodObservation] { (seen.cluster.workload?.pods ?? []).filter { !$0.isFinished && !$0.isEnding } }

    /// The machines that the plan creates or resizes, with their new types.
    var changedMachines: [DesiredMachine] { (plan.newMachines + plan.resizedMachines(of: state)).filter(\.role.isNodeRole) }

    /// A running node of each pool and instance type.
    var samples: [String: [String: NodeObservation]] {
        let types = Dictionary(seen.cloud.machines.map { ($0.name, $0.instanceType) }, uniquingKeysWith: { first, _ in first })
        return seen.cluster.nodes.reduce(into: [:]) { samples, node in
            // A node that is being resized in place is cordoned, and may still report its former size.
            guard node.takesPods, let pool = state.machines[node.name]?.pool, let type = types[node.name] else { return }
            samples[pool, default: [:]][type] = node
        }
    }

    func isExempt(_ pod: PodObservation) -> Bool { pod.traits?.allowsDowntime == true || pod.application.map(exempt.contains) == true }

    /// The availability rules of every application.
    var availabilities: [Application: Availability] {
        let budgets = seen.cluster.workload?.allowedDisruptions ?? [:]
        let counts = Dictionary(pods.compactMap(\.application).map { ($0, 1) }, uniquingKeysWith: +)
        return counts.reduce(into: [:]) { all, item in
            all[item.key] = needs[item.key] ?? Availability(of: item.key, wanted: item.value)
            all[item.key]?.allowedDisruptions = budgets[item.key]
        }
    }
}
