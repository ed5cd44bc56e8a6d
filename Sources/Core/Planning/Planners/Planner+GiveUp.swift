public import ClusterModel

extension Planner {
    /// Plans the cleanup after a failed rolling update: uncordons the nodes and deletes the machines in `made`, which never entered
    /// service.
    public static func giveUp(_ input: PlanningInput, made: [String]) -> Plan {
        let builder = PlanBuilder()
        let unused = Set(made).intersection(input.state.machines.keys)
        for node in input.observation.cluster.nodes.sorted(by: { $0.name < $1.name }) {
            let isMarked = node.isMarkedByRoll || node.isExcludedFromLoadBalancers
            guard isMarked, !unused.contains(node.name) else { continue }
            builder.add(
                Address(.node, node.name), .cluster(.uncordonNode), reason: Reason("spec.unschedulable", old: "set", new: "reverted"))
        }
        for name in unused.sorted() {
            deleteUnusedMachine(name, input, in: builder)
        }
        return Plan(
            intent: .repair, cluster: input.state.identity, steps: builder.steps, tokens: [TokenGrant(.etcdMembership, count: 1)],
            givesHostsBack: input.usesExistingHosts)
    }

    private static func deleteUnusedMachine(_ name: String, _ input: PlanningInput, in builder: PlanBuilder) {
        guard let entry = input.state.machines[name] else { return }
        let machine = Address(.machine, name)
        let reason = Reason("new machine", old: "the machine never served")

        var left: String?
        if entry.role == .controlPlane {
            // Remove the member from etcd, because a stopped one would count against the quorum.
            left = builder.add(Address(.etcd, name), .etcd(.leaveEtcd), tokens: [.etcdMembership], guards: [.etcdQuorum], reason: reason)
        }

        var stopped: String?
        let record = input.observation.cloud.machines.first { $0.name == name }
        if record?.status == .running {
            stopped = builder.add(machine, .cloud(.stopMachine), after: [left], reason: reason)
        }

        let unlisted = builder.add(Address(.node, name), .cluster(.deleteNode), after: [left, stopped], reason: reason)
        let routeless = builder.add(Address(.route, name), .cloud(.deleteRoute(podCIDR: entry.podCIDR)), after: [unlisted], reason: reason)
        builder.add(machine, .cloud(.deleteMachine), after: [routeless], guards: [.ownership], reason: reason)
    }
}
