public import ClusterModel

extension ForecastInput {
    /// Combines the consecutive plans of one command. Returns nil if there are none.
    /// - Parameter returning: machines that are down, and that are started or replaced before the last plan. Their pods count as ready.
    public init?(
        stages plans: [Plan], returning: Set<String>, seen: Observation, state: ClusterState, spec: ClusterSpec, consents: Consents
    ) {
        guard var whole = plans.last else { return nil }
        let deleted = whole.targets(of: .deleteMachine)
        // A machine that is admitted only to be deleted is no destination, and the drain of one that is down ends no ready pod.
        let earlier = plans.dropLast().flatMap(\.steps).filter { step in
            guard !deleted.contains(step.machineName) else { return false }
            let drainsDownMachine = step.action.name == .drainNode && returning.contains(step.machineName)
            return !drainsDownMachine
        }
        whole.steps = earlier + whole.steps
        self.init(whole, seen: seen.reviving(returning, of: state), state: state, spec: spec, consents: consents)
        self.returning = returning
    }
}

extension Observation {
    /// Returns the observation as if these machines and their pods were running. The records have a placeholder for an address.
    fileprivate func reviving(_ names: Set<String>, of state: ClusterState) -> Observation {
        var seen = self
        seen.cloud.machines.removeAll { names.contains($0.name) }
        for name in names.sorted() {
            guard let definition = state.machines[name]?.definition else { continue }
            seen.cloud.machines.append(
                MachineRecord(
                    name: name, providerID: name, zone: definition.zone, role: definition.role, instanceType: definition.instanceType,
                    address: IPv4Address(rawValue: 0), status: .running, tags: [:]))
        }

        for (index, node) in cluster.nodes.enumerated() where names.contains(node.name) {
            seen.cluster.nodes[index].conditions = [NodeObservation.Condition(type: "Ready", status: "True")]
        }
        for (index, pod) in (cluster.workload?.pods ?? []).enumerated() where names.contains(pod.node ?? "") && pod.crash == nil {
            seen.cluster.workload?.pods[index].isReady = true
            // Other controllers have already replaced a terminating pod. A StatefulSet does so only once the pod is gone.
            if pod.controller?.kind == "StatefulSet" {
                seen.cluster.workload?.pods[index].isEnding = false
            }
        }
        return seen
    }
}
