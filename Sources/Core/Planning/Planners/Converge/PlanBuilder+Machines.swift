import ClusterModel

/// Steps that several stages add.
extension PlanBuilder {
    /// Returns the step that admits the machine's node, which is its last, or nil if the plan has none so far.
    func admission(of machine: String) -> String? {
        let id = Step.id(Address(.node, machine), .admitNode)
        return contains(id) ? id : nil
    }

    /// Adds a step that starts the inactive services. Returns nil if there are none.
    @discardableResult
    func start(_ services: [NodeService], part: String, on machine: MachineSituation, of fleet: FleetSituation, after: [String]) -> String?
    {
        // This machine is stopped through the cloud anyway, and all its services are started afterwards.
        guard machine.unreachable == nil || !fleet.changedInPlace.contains(machine.definition.name) else { return nil }

        let startsAll = machine.needsStart || machine.lacksFacts
        let missing = startsAll ? services : services.filter { !machine.isActive($0) }
        guard !missing.isEmpty else { return nil }
        return add(
            Address(.service, "\(machine.definition.name)/\(part)"), .machine(.startServices(services: missing)), after: after,
            reason: Reason("services", old: machine.facts.map { statuses(missing, $0) }, new: "active"))
    }

    /// Returns the services' statuses, collapsed to one word if they are all the same.
    private func statuses(_ services: [NodeService], _ facts: HostFacts) -> String {
        let each = services.map { facts.services[$0]?.rawValue ?? "absent" }
        return Set(each).count == 1 ? each[0] : each.joined(separator: ", ")
    }

    /// Uncordons a node that an interrupted run was draining, if its volumes move. A stopped pod then runs again until its next turn.
    /// - Returns: the step, if there is one.
    func reopenForMove(_ machine: Retirement, of fleet: FleetSituation, after: [String]) -> [String] {
        let name = machine.entry.name
        guard fleet.input.movesVolumes(of: machine) else { return [] }
        let isCordonedByEarlierRun = fleet.input.seen.nodes[name]?.annotations[DesiredNode.cordonAnnotation] != nil
        guard isCordonedByEarlierRun else { return [] }

        let reason = Reason("spec.unschedulable", old: "set by a run that did not reach its end", new: "reverted until its volumes move")
        return [add(Address(.node, name), .cluster(.uncordonNode), after: after, reason: reason)]
    }

    /// Stops a drained machine's kubelet before its node is deleted.
    func stopKubelet(of machine: Retirement, after: [String]) -> String {
        let name = machine.entry.name
        guard !machine.condition.stopsThroughCloud else {
            let obstacle = machine.isReached ? "not ready" : "nobody can log in to stop it"
            return add(
                Address(.machine, name), .cloud(.stopMachine), after: after,
                reason: Reason("kubelet", old: obstacle, new: "stopped with its machine"))
        }
        return add(
            Address(.service, "\(name)/node"), .machine(.stopServices(services: [.kubelet])), after: after,
            reason: Reason("services", old: "active", new: "its node is removed"))
    }

    /// Deletes the route and then the machine, so that no traffic goes to a deleted machine. Does so even if the route wasn't observed,
    /// because a cloud may keep but hide a route to a lost machine.
    @discardableResult
    func removeMachine(
        _ entry: MachineEntry, of fleet: FleetSituation, after: [String], takes: [Token] = [], gives: [Token] = [], reason: Reason
    ) -> String {
        var before = after
        // If the state is an older copy, the range may now belong to another machine.
        if fleet.input.otherMachine(at: entry.podCIDR, than: entry.name) == nil {
            before = [add(Address(.route, entry.name), .cloud(.deleteRoute(podCIDR: entry.podCIDR)), after: before, reason: reason)]
        }
        return add(
            Address(.machine, entry.name), .cloud(.deleteMachine), after: before, takes: takes, gives: gives, guards: [.ownership],
            reason: reason)
    }
}

extension String {
    /// The start of a digest, as plans show it.
    var abbreviated: String { String(prefix(12)) }
}
