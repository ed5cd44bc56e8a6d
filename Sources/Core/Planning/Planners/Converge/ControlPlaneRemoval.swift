import ClusterModel

/// Removes one control plane machine without losing quorum.
struct ControlPlaneRemoval {
    let fleet: FleetSituation
    let builder: PlanBuilder

    /// Removes a member whose etcd isn't running. Returns the step after which it has left etcd.
    func removeDead(_ machine: Retirement, after: [String]) -> String {
        let left = leaveEtcd(machine.entry.name, after: after, reason: machine.reason)
        var before = [left]
        if machine.method == .drain {
            before = drain(machine, after: before)
        }
        delete(machine, after: before)
        return left
    }

    /// Removes a node from the API endpoint and from etcd, then deletes its machine. Returns the last step.
    func retire(_ machine: Retirement, after: [String]) -> String {
        var before = after
        if machine.method == .drain {
            before = drain(machine, after: before)
            before = stopControlPlaneServices(on: machine, after: before)
        }
        // A stopped member still counts, so in a cluster of two the other one would lose its quorum.
        let left = leaveEtcd(machine.entry.name, after: before, reason: machine.reason)
        return delete(machine, after: [left])
    }

    /// Stops the services above etcd, if any can be stopped.
    private func stopControlPlaneServices(on machine: Retirement, after: [String]) -> [String] {
        let services = fleet.stoppable([.apiAddress, .apiserver, .controllerManager, .scheduler], on: machine)
        guard !services.isEmpty else { return after }
        let stopped = builder.add(
            Address(.service, "\(machine.entry.name)/control-plane"), .machine(.stopServices(services: services)),
            after: after, guards: [.etcdQuorum], reason: Reason("services", old: "active", new: "others continue"))
        return [stopped]
    }

    func leaveEtcd(_ name: String, after: [String], reason: Reason) -> String {
        builder.add(Address(.etcd, name), .etcd(.leaveEtcd), after: after, tokens: [.etcdMembership], guards: [.etcdQuorum], reason: reason)
    }

    /// Cordons and drains the machine's node, if it has one.
    private func drain(_ machine: Retirement, after: [String]) -> [String] {
        let node = Address(.node, machine.entry.name)
        guard fleet.input.seen.nodes[node.name] != nil else { return after }
        let reopened = builder.reopenForMove(machine, of: fleet, after: [])
        let cordoned = builder.add(node, .cluster(.cordonNode), after: after + reopened, reason: machine.reason)
        let options = fleet.input.drainOptions(removing: machine, from: nil)
        return [builder.add(node, .cluster(.drainNode(options: options)), after: [cordoned], reason: machine.reason)]
    }

    @discardableResult
    private func delete(_ machine: Retirement, after: [String]) -> String {
        let name = machine.entry.name
        let reason = machine.reason
        let stopped: [String] =
            switch machine.method {
            case .drain: [builder.stopKubelet(of: machine, after: after)]
            case .stop: [builder.add(Address(.machine, name), .cloud(.stopMachine), after: after, reason: reason)]
            case .unlist: after
            }
        let unlisted = builder.add(Address(.node, name), .cluster(.deleteNode), after: stopped, reason: reason)
        return builder.removeMachine(machine.entry, of: fleet, after: [unlisted], reason: reason)
    }
}
