import ClusterModel

/// Cleans the hosts that were removed while unreachable and are listed again. They still identify as machines of the cluster.
struct ReturnedHosts {
    let fleet: FleetSituation
    let builder: PlanBuilder

    private var hosts: [MachineRecord] {
        guard fleet.input.usesExistingHosts else { return [] }
        let members = ControlPlaneRules.memberNames(fleet.input)
        return fleet.input.observation.cloud.machines.filter { machine in
            // Never wipe a host that etcd may depend on, whatever the state says.
            let mayVote = members?.contains(machine.name) ?? machine.name.hasPrefix("\(fleet.name)-\(MachineRole.controlPlanePool)-")
            return fleet.input.state.machines[machine.name] == nil && !mayVote
        }
    }

    /// Cleans them before anything else, because a new machine may be about to use the same host.
    /// - Returns: The IDs of the steps.
    func clean() -> [String] {
        hosts.map { machine in
            builder.add(
                Address(.machine, machine.name), .cloud(.deleteMachine), guards: [.ownership],
                reason: Reason("machine", old: "removed while its host did not answer"))
        }
    }

    /// Deletes the Node objects that their kubelets registered again.
    func deleteNodes(after apiReady: [String]) {
        for machine in hosts where fleet.input.seen.nodes[machine.name] != nil {
            builder.add(
                Address(.node, machine.name), .cluster(.deleteNode),
                after: apiReady + [Step.id(Address(.machine, machine.name), .deleteMachine)],
                reason: Reason("node", old: "its machine is gone"))
        }
    }
}
