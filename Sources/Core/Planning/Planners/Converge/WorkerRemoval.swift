import ClusterModel

/// Removes one worker: stops its kubelet, then deletes its Node, its route and its machine, in that order.
struct WorkerRemoval {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let apiReady: [String]

    /// Returns the last step.
    /// - Parameters:
    ///   - after: The steps that the machine's turn waits for.
    ///   - taintedAfter: The steps that a drained node's taint waits for, or nil if it gets none.
    ///   - takes: The tokens that its turn starts with.
    ///   - gives: The tokens that are released once the machine is deleted.
    @discardableResult
    func retire(
        _ machine: Retirement, changeSet: PoolChanges, after: [String] = [], taintedAfter: [String]? = nil,
        takes: [Token] = [], gives: [Token] = []
    ) -> String {
        let turn = Turn(after: after, takes: takes)
        // The Node of a down machine doesn't wait for its turn. The machine does, so its disk stays until the replacement works.
        let isNodeFirst = machine.method != .drain && fleet.downMachines.contains(machine)
        let nodeTurn = isNodeFirst ? Turn() : turn
        let machineTurn = isNodeFirst ? turn : Turn()

        let nodeDeleted = removeNode(of: machine, changeSet: changeSet, turn: nodeTurn, taintedAfter: taintedAfter)
        return builder.removeMachine(
            machine.entry, of: fleet, after: [nodeDeleted] + machineTurn.after, takes: machineTurn.takes, gives: gives,
            reason: machine.reason)
    }

    /// The steps and tokens that a part of the removal waits for.
    private struct Turn {
        var after: [String] = []
        var takes: [Token] = []
    }

    /// Takes the machine out of service, and returns the step that deletes its Node.
    private func removeNode(of machine: Retirement, changeSet: PoolChanges, turn: Turn, taintedAfter: [String]?) -> String {
        let name = machine.entry.name
        let node = Address(.node, name)
        let reason = machine.reason
        // Avoid a cycle: the API step waits for a new control plane node, which waits for this machine's pod range.
        let controlPlaneNeedsRange = fleet.control.added.contains { $0.podCIDR == machine.entry.podCIDR }
        let apiReady = controlPlaneNeedsRange ? [] : self.apiReady
        var before = turn.after + apiReady

        let stopped: String
        switch machine.method {
        case .drain:
            let reopened = builder.reopenForMove(machine, of: fleet, after: apiReady)
            before += reopened
            if let taintedAfter {
                let tainted = builder.add(node, .cluster(.taintNode), after: taintedAfter + reopened, reason: reason)
                before.append(tainted)
            }
            let drained = drain(machine, changeSet: changeSet, after: before, takes: turn.takes)
            stopped = builder.stopKubelet(of: machine, after: [drained])
        case .stop:
            stopped = builder.add(Address(.machine, name), .cloud(.stopMachine), after: before, takes: turn.takes, reason: reason)
        case .unlist:
            return builder.add(node, .cluster(.deleteNode), after: before, takes: turn.takes, reason: reason)
        }
        return builder.add(node, .cluster(.deleteNode), after: [stopped] + apiReady, reason: reason)
    }

    /// Cordons and drains the node, and returns the drain.
    private func drain(_ machine: Retirement, changeSet: PoolChanges, after: [String], takes: [Token]) -> String {
        let node = Address(.node, machine.entry.name)
        let pool = fleet.spec.pools.first { $0.name == changeSet.pool }
        let guards: [Guard] = pool == nil ? [] : [.poolAvailable(pool: changeSet.pool, least: changeSet.minAvailable)]
        let cordoned = builder.add(node, .cluster(.cordonNode), after: after, takes: takes, guards: guards, reason: machine.reason)

        let options = fleet.input.drainOptions(removing: machine, from: pool)
        return builder.add(node, .cluster(.drainNode(options: options)), after: [cordoned], reason: machine.reason)
    }
}
