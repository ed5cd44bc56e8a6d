import ClusterModel

/// Planning that only applies to existing hosts that the user provides.
extension Converge {
    static func warning(onSilent machine: MachineSituation, in state: ClusterState) -> String {
        let effect = machine.design.role == .worker ? " and is left as it is" : ", which blocks changes to the control plane"
        let advice = machine.entry.flatMap(state.adviceForSilentHost).map { "; \($0)" } ?? ""
        return "\(machine.design.name) does not answer\(effect) (\(machine.unreachable ?? "not checked"))\(advice)"
    }

    /// Returns whether the machine has served, and its host doesn't respond although a control plane host does. It isn't worth waiting for.
    func isHostDown(_ machine: MachineSituation) -> Bool {
        machine.condition.isSilentHost && isSilent(machine)
    }

    /// Hosts that were removed while unreachable and are listed again. They still identify as machines of the cluster.
    private var returnedHosts: [MachineRecord] {
        guard input.usesExistingHosts else { return [] }
        let members = ControlPlaneRules.memberNames(input)
        return input.observation.cloud.machines.filter { machine in
            // Never wipe a host that etcd may depend on, whatever the state says.
            let mayVote = members?.contains(machine.name) ?? machine.name.hasPrefix("\(name)-\(MachineRole.controlPlanePool)-")
            return input.state.machines[machine.name] == nil && !mayVote
        }
    }

    /// Cleans returned hosts before anything else, because a new machine may be about to use the same host.
    /// - Returns: The IDs of the steps.
    mutating func planReturnedHosts() -> [String] {
        returnedHosts.map { machine in
            builder.add(
                Address(.machine, machine.name), .cloud(.deleteMachine), guards: [.ownership],
                reason: Reason("machine", old: "removed while its host did not answer"))
        }
    }

    /// Deletes the Node objects that the kubelets of returned hosts registered again.
    mutating func planNodesOfReturnedHosts() {
        for machine in returnedHosts where input.seen.nodes[machine.name] != nil {
            builder.add(
                Address(.node, machine.name), .cluster(.deleteNode),
                after: apiReady + [Step.id(Address(.machine, machine.name), .deleteMachine)],
                reason: Reason("node", old: "its machine is gone"))
        }
    }
}

extension PlanningInput {
    var usesExistingHosts: Bool { desired.spec.cloud.provider.traits.usesExistingHosts }

    /// The addresses of hosts that are in use as machines, or about to be.
    var takenHosts: Set<IPv4Address> {
        Set(state.machines.values.filter { !$0.isLost(seen: seen.machines[$0.name]) }.compactMap { $0.host?.address })
    }

    /// Returns whether the machine's host is due for release and isn't in service, because setup never finished or removal has begun. Plans
    /// that remove nothing skip such a machine, to avoid claiming an unlisted host or installing on a half-cleaned one.
    func isAbandoned(_ entry: MachineEntry) -> Bool {
        guard entry.host != nil else { return false }
        guard entry.providerID == nil || knowsWorkload && seen.nodes[entry.name] == nil else { return false }
        if PoolHosts(entry.pool, of: desired.spec)?.lists(entry.design) != true { return true }
        return state.machines.values.contains { $0.design.replaces == entry.name }
    }
}

extension Reason {
    /// Returns the reason for deleting a machine whose host its pool no longer lists.
    static func unlisted(_ machine: MachineEntry) -> Reason {
        Reason("hosts", old: "\(machine.host.map { "\($0.address)" } ?? "its host") is no longer listed as it was")
    }
}
