public import ClusterModel

extension Planner {
    /// Plans deleting the stale nodes, and nothing else.
    public static func deleteStaleNodes(_ input: PlanningInput) -> Plan {
        let builder = PlanBuilder()
        builder.deleteStaleNodes(input, after: [])
        return Plan(intent: .repair, cluster: input.state.identity, steps: builder.steps)
    }
}

extension PlanBuilder {
    func deleteStaleNodes(_ input: PlanningInput, after: [String]) {
        for name in input.observation.staleNodes(of: input.state) {
            add(Address(.node, name), .cluster(.deleteNode), after: after, reason: Reason("node", old: "its machine is gone"))
        }
    }
}

extension Observation {
    /// Returns Slipway's nodes whose machines are in neither the state nor the cloud. A backup may have brought them back, or an older or
    /// rebuilt state may lack their lost machines. Manually joined nodes are never stale.
    public func staleNodes(of state: ClusterState) -> [String] {
        // Until a node is admitted, the startup taint is the only sign that it is Slipway's.
        let unlisted = cluster.nodes.filter { node in
            state.machines[node.name] == nil && (node.annotations[DesiredNode.labelsAnnotation] != nil || !node.isAdmitted)
        }
        guard !unlisted.isEmpty else { return [] }
        // A removed host that has come back is cleaned first, or its kubelet would register again.
        let returned = (cloud.hostConditions ?? [:]).filter(\.value.responds).keys
        let existing = Set(cloud.machines.filter { $0.status != .terminated }.map(\.name)).union(returned)
        return unlisted.map(\.name).filter { !existing.contains($0) }
    }
}
