public import ClusterModel

extension Planner {
    /// Plans the cleanup after a failed rolling update: uncordons the nodes and deletes the machines in `made`, which never entered
    /// service.
    public static func giveUp(_ input: PlanningInput, made: [String]) -> Plan {
        let builder = PlanBuilder()
        let going = Set(made).intersection(input.state.machines.keys)
        for node in input.observation.cluster.nodes.sorted(by: { $0.name < $1.name })
        where (node.isMarkedByRoll || node.isExcludedFromLoadBalancers) && !going.contains(node.name) {
            builder.add(
                Address(.node, node.name), .cluster(.uncordonNode), reason: Reason("spec.unschedulable", old: "set", new: "reverted"))
        }
        for name in going.sorted() {
            guard let entry = input.state.machines[name] else { continue }
            let reason = Reason("new machine", old: "the machine never served")
            let isRunning = input.observation.cloud.machines.first { $0.name == name }?.status == .running
            // Remove the member from etcd, because a stopped one would count against the quorum.
            let left =
                entry.role == .controlPlane
                ? builder.add(
                    Address(.etcd, name), .etcd(.leaveEtcd), tokens: [.etcdMembership], guards: [.etcdQuorum], reason: reason) : nil
            let stopped = isRunning ? builder.add(Address(.machine, name), .cloud(.stopMachine), after: [left], reason: reason) : nil
            let unlisted = builder.add(Address(.node, name), .cluster(.deleteNode), after: [left, stopped], reason: reason)
            let routeless = builder.add(
                Address(.route, name), .cloud(.deleteRoute(podCIDR: entry.podCIDR)), after: [unlisted], reason: reason)
            builder.add(Address(.machine, name), .cloud(.deleteMachine), after: [routeless], guards: [.ownership], reason: reason)
        }
        return Plan(
            intent: .repair, cluster: input.state.identity, steps: builder.steps, tokens: [TokenGrant(.etcdMembership, count: 1)],
            givesHostsBack: input.usesExistingHosts)
    }
}
