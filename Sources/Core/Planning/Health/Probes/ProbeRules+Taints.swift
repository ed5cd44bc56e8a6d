import Bootstrap
import ClusterModel

/// The taints that keep pods off nodes which are ready and not cordoned.
extension ProbeRules {
    /// The taints that Kubernetes adds while a condition is true.
    private static let conditionTaints = [
        "node.kubernetes.io/memory-pressure": "MemoryPressure", "node.kubernetes.io/disk-pressure": "DiskPressure",
        "node.kubernetes.io/pid-pressure": "PIDPressure", "node.kubernetes.io/network-unavailable": "NetworkUnavailable",
    ]
    /// The taints that controllers remove a few seconds after a node has started.
    private static let startupTaints: Set = [
        "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable", "node.kubernetes.io/unschedulable",
        "node.cloudprovider.kubernetes.io/uninitialized", "node.cloudprovider.kubernetes.io/shutdown",
    ]
    private static let autoscalerTaint = "ToBeDeletedByClusterAutoscaler"
    /// The seconds after which the autoscaler has removed a node or given up. By default it waits ten minutes for the node's pods.
    private static let scaleDownTime = 20 * 60

    /// One problem for each pool in which no node takes pods.
    var closedPools: [Problem] {
        let spec = state.desired.spec
        let members = Dictionary(grouping: nodes) { state.machines[$0.name]?.pool ?? "" }
        let pools = spec.pools.map(\.name) + (spec.runsWorkloads(on: .controlPlane) ? [MachineRole.controlPlanePool] : [])
        return pools.compactMap { pool in
            let closed = (members[pool] ?? []).filter(\.takesPods).map { (node: $0.name, taints: closingTaints(of: $0)) }
            guard !closed.isEmpty, closed.allSatisfy({ !$0.taints.isEmpty }) else { return nil }
            let taints = closed.flatMap(\.taints).uniqued(by: \.removal)
            let commands = taints.map { taint -> Advice in
                // kubectl fails for a node that lacks the taint.
                let names = closed.filter { $0.taints.contains { $0.removal == taint.removal } }.map(\.node).sorted()
                let targets = names.count == members[pool]?.count ? ["--selector", "\(DesiredNodes.poolLabel)=\(pool)"] : names
                return "\(command: "\(state.kubectl) taint nodes \(words: targets) \(taint.removal)")"
            }
            let names = TerminalText.listed(taints.map(\.description), atMost: 3)
            let isUsers = !taints.contains { NodeObservation.isOfKubernetes(taint: $0.key) }
            return Problem(
                cluster, "no node of pool \(pool) takes pods: all have taints that aren't in the spec (\(names))",
                "\(isUsers ? "add the taint to the pool's spec, or run" : "run"): \(commands.joined(separator: "; then: "))"
            ).marked(.closedPool)
        }
    }

    /// Users may taint some nodes on purpose, but a taint in Kubernetes' name on a working node was left behind.
    var taintedNodes: [Warning] {
        let closed = nodes.filter(\.takesPods).map { (node: $0.name, taints: closingTaints(of: $0)) }
        let openPools = Set(closed.filter(\.taints.isEmpty).map { state.machines[$0.node]?.pool })
        return closed.filter { openPools.contains(state.machines[$0.node]?.pool) }.sorted { $0.node < $1.node }.flatMap { node, taints in
            taints.filter { NodeObservation.isOfKubernetes(taint: $0.key) }.map { taint in
                warning(
                    .taintedNode, at: Address(.node, node), "\(node) is ready, but takes no pods because of the taint \(taint)",
                    "remove it: \(command: "\(state.kubectl) taint nodes \(node) \(taint.removal)")")
            }
        }
    }

    /// Returns the taints that keep pods off a node, and that neither the spec nor the node's present state explains.
    private func closingTaints(of node: NodeObservation) -> [Taint] {
        guard !node.taints.isEmpty, let machine = state.machines[node.name] else { return [] }
        let pool = state.desired.spec.pools.first { $0.name == machine.pool }
        guard pool != nil || state.desired.spec.runsWorkloads(on: machine.role) else { return [] }
        let own = Set(node.items(of: DesiredNode.taintsAnnotation) + (pool?.taints ?? []).map(\.description))
        let isStarting = hasJustStarted(node.name)
        return node.taints.filter { taint in
            guard taint.effect != .preferNoSchedule, !own.contains(taint.description) else { return false }
            if let condition = Self.conditionTaints[taint.key] { return node.status(of: condition) != "True" }
            if Self.startupTaints.contains(taint.key) { return !isStarting }
            // Its value is the time at which the scale-down began.
            guard taint.key == Self.autoscalerTaint, pool?.scales == true, let now, let since = Int(taint.value ?? "") else { return true }
            return since < now - Self.scaleDownTime
        }
    }
}

extension Taint {
    /// The argument with which `kubectl taint` removes it.
    fileprivate var removal: String { "\(key):\(effect.rawValue)-" }
}
