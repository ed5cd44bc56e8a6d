import ClusterModel
import Drivers
import Planning

/// The probes that a run consults: after it has changed a machine, and before it drains one.
struct RollChecks: Sendable {
    private let prober: Prober
    private let broken: Set<String>
    /// The name of each machine's successor.
    private let successors: [String: String]

    /// - Parameter broken: the machines that were broken when the plan was created.
    init(_ prober: Prober, plan: Plan, state: ClusterState, broken: Set<String>) {
        self.prober = prober
        self.broken = broken
        let desiredMachines = state.machines.values.map(\.definition) + plan.newMachines
        var successors = Dictionary(
            desiredMachines.compactMap { definition in definition.replaces.map { ($0, definition.name) } }, uniquingKeysWith: { $1 })
        // A rerun may remove another machine than the one for which the earlier run created a replacement.
        let drained = plan.targets(of: .drainNode)
        let earlier = state.machines.values.filter {
            state.machines[$0.replaces ?? ""] != nil && !drained.contains($0.name) && !broken.contains($0.name)
        }
        let byPool = Dictionary(earlier.map { ($0.pool, $0.name) }, uniquingKeysWith: max)
        for name in drained where successors[name] == nil { successors[name] = state.machines[name].flatMap { byPool[$0.pool] } }
        self.successors = successors
    }

    /// Returns the problems that would keep pods from working on a machine.
    func problems(of machine: String, state: ClusterState) async throws -> [ValidationReport.Problem] {
        let probes = try await prober.probe(state, machine: machine, excluding: broken, includesScheduling: false)
        return ProbeRules(state: state, probes: probes).problems(of: machine)
    }

    /// Returns the reasons why a node's workloads wouldn't come back if it were drained now. A test that can't run doesn't block the drain.
    func blockers(toDraining machine: String, state: ClusterState) async throws -> [ValidationReport.Problem] {
        // A broken machine may be the cause of the problems, and then its replacement is the cure.
        guard let role = state.machines[machine]?.role, state.desired.spec.runsWorkloads(on: role), !broken.contains(machine) else {
            return []
        }
        let access = try await prober.clients.api.access(state)
        guard try await access.node(machine)?.isServing == true else { return [] }
        // Without a surge, the successor comes after the drain.
        let successor = successors[machine].flatMap { state.machines[$0] }.flatMap { $0.address != nil && $0.isNew != true ? $0.name : nil }
        let probes = try await prober.probe(state, machine: successor, excluding: broken, includesScheduling: true)
        let rules = ProbeRules(state: state, probes: probes)
        guard let successor else { return rules.schedulingProblems }
        return rules.schedulingProblems + rules.problems(of: successor)
            + (try await missingDaemons(on: successor, comparedWith: machine, state: state, access))
    }

    /// Reports DaemonSet pods that are ready on the old machine but not on its successor. One that fails everywhere doesn't stop a roll.
    private func missingDaemons(
        on successor: String, comparedWith old: String, state: ClusterState, _ access: any ClusterAccess
    ) async throws -> [ValidationReport.Problem] {
        func daemonSet(of pod: PodObservation) -> String? {
            pod.controller.flatMap { $0.kind == "DaemonSet" ? "\(pod.namespace)/\($0.name)" : nil }
        }
        let working = Set(try await access.pods(onNode: old).filter(\.isReady).compactMap(daemonSet))
        guard !working.isEmpty else { return [] }
        // List unscheduled pods first, so that a pod that is scheduled in between appears in one of the lists.
        let unscheduled = try await access.pods(onNode: "").filter { $0.details?.targetNode == successor }
        let pods = unscheduled + (try await access.pods(onNode: successor))
        return pods.filter { !$0.isReady && !$0.isEnding && daemonSet(of: $0).map(working.contains) == true }.map { pod in
            let reason = pod.waiting ?? pod.details?.unschedulable
            return ValidationReport.Problem(
                Address(.pod, pod.title), "this DaemonSet pod isn't ready on \(successor)\(reason.map { ": \($0)" } ?? "")",
                "see why: \(command: "\(state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)")")
        }
    }
}
