import ClusterModel

/// What only hosts that people already have need of a plan.
extension Converge {
    static func warning(onSilent machine: MachineSituation) -> String {
        "\(machine.design.name) does not answer and is left as it is (\(machine.unreachable ?? "nobody asked it")); "
            + "if \(machine.design.host.map { "\($0.address)" } ?? "it") is gone for good, remove its line from the spec"
    }

    /// Hosts that were removed while they were silent, and are listed again. They still say that they are machines of the cluster.
    private var returnedHosts: [MachineRecord] {
        guard input.borrowsHosts else { return [] }
        let members = ControlPlaneRules.memberNames(input)
        return input.observation.cloud.machines.filter { machine in
            // Whatever the state says, nothing is wiped that etcd may count on.
            let mayVote = members?.contains(machine.name) ?? machine.name.hasPrefix("\(name)-\(MachineRole.controlPlanePool)-")
            return input.state.machines[machine.name] == nil && !mayVote
        }
    }

    /// They are cleaned before anything else, as a new machine may be about to get the same host.
    /// - Returns: the steps.
    mutating func planReturnedHosts() -> [String] {
        returnedHosts.map { machine in
            builder.add(
                Address(.machine, machine.name), .cloud(.deleteMachine), guards: [.ownership],
                reason: Reason("machine", old: "removed while its host did not answer"))
        }
    }

    /// Their kubelets have registered again.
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
    var borrowsHosts: Bool { desired.spec.cloud.provider.traits.borrowsHosts }

    /// The addresses of hosts that are machines, or about to be.
    var takenHosts: Set<IPv4Address> {
        Set(state.machines.values.filter { !$0.isLost(seen: seen.machines[$0.name]) }.compactMap { $0.host?.address })
    }

    /// Whether its host is to be given back, and it does not serve: it never came so far, or a run has begun to remove it. A plan that
    /// removes nothing leaves such a machine out. It would claim a host that is no longer listed, or install on one that is half clean.
    func isAbandoned(_ entry: MachineEntry) -> Bool {
        guard entry.host != nil else { return false }
        guard entry.providerID == nil || knowsWorkload && seen.nodes[entry.name] == nil else { return false }
        if PoolHosts(entry.pool, of: desired.spec)?.lists(entry.design) != true { return true }
        return state.machines.values.contains { $0.design.replaces == entry.name }
    }
}

extension Reason {
    /// Why a machine goes whose host its pool does not list any more.
    static func unlisted(_ machine: MachineEntry) -> Reason {
        Reason("hosts", old: "\(machine.host.map { "\($0.address)" } ?? "its host") is no longer listed as it was")
    }
}
