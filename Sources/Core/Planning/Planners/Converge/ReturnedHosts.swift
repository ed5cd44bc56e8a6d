public import ClusterModel

/// Cleans the hosts that were removed while unreachable, and respond again.
struct ReturnedHosts {
    let input: PlanningInput
    let builder: PlanBuilder

    /// The hosts' addresses, by the name of their former machine. One that an older Slipway removed is found only if it is listed again.
    var all: [String: String] {
        guard input.usesExistingHosts else { return [:] }
        var found: [String: String] = [:]
        for machine in input.observation.cloud.machines where input.state.machines[machine.name] == nil {
            found[machine.name] = "its host"
        }
        for record in input.state.removedHosts where input.hostCondition(of: record.machine.name)?.responds == true {
            found[record.machine.name] = record.address
        }
        return found
    }

    /// Returns whether etcd may depend on the machine, whatever the state says. Such a host is never wiped.
    func mayVote(_ machine: String) -> Bool {
        guard input.hostCondition(of: machine) != .wiped else { return false }
        if let members = ControlPlaneRules.memberNames(input) {
            return members.contains(machine)
        }
        // The members are unknown, so any control plane machine may be one.
        return machine.hasPrefix("\(input.state.name)-\(MachineRole.controlPlanePool)-")
    }

    private var cleanable: [String] { all.keys.filter { !mayVote($0) }.sorted() }

    /// Cleans them before anything else, because a new machine may be about to use the same host.
    /// - Returns: The IDs of the steps.
    func clean(only names: [String]? = nil) -> [String] {
        let hosts = all
        return (names ?? cleanable).map { name in
            builder.add(
                Address(.machine, name), .cloud(.deleteMachine), guards: [.ownership],
                reason: Reason("machine", old: "removed while \(hosts[name] ?? "its host") did not answer"))
        }
    }

    /// Deletes the Node objects that their kubelets registered again.
    func deleteNodes(only names: [String]? = nil, after apiReady: [String]) {
        for name in names ?? cleanable where input.seen.nodes[name] != nil {
            builder.add(
                Address(.node, name), .cluster(.deleteNode), after: apiReady + [Step.id(Address(.machine, name), .deleteMachine)],
                reason: Reason("node", old: "its machine is gone"))
        }
    }
}

extension Planner {
    /// Plans cleaning the host of these removed machines, and nothing else.
    /// - Throws: `.unreachable` if the host doesn't respond, or `.refused` if etcd may depend on it.
    public static func cleanHost(_ input: PlanningInput, at address: String, machines: [String]) throws -> Plan {
        try refuseDeleting(input.state)
        let builder = PlanBuilder()
        let cluster = input.state.name
        let returned = ReturnedHosts(input: input, builder: builder)
        for name in machines {
            guard returned.all[name] != nil else {
                let isLocked = input.hostCondition(of: name) == .locked
                throw SlipwayError(
                    .unreachable, at: Address(.host, address), doing: "cleaning it",
                    cause: isLocked ? "it refuses the login or sudo" : "it doesn't answer, or has another host key now",
                    hint: "bring it back, and run the same command again; or \(input.state.adviceToCleanByHand(address))")
            }
            guard !returned.mayVote(name) else {
                throw SlipwayError(
                    .refused, at: Address(.host, address), doing: "cleaning it",
                    cause: "the cluster's etcd has no leader or still lists \(name), so the host's data may be needed",
                    hint: "repair the control plane first: \(slipway: "validate cluster \(cluster)")")
            }
        }

        _ = returned.clean(only: machines)
        returned.deleteNodes(only: machines, after: [])
        return Plan(intent: .update, cluster: input.state.identity, steps: builder.steps, givesHostsBack: true)
    }
}
