import ClusterModel

/// Removes one worker: stops its kubelet, then deletes its Node, its route and its machine, in that order.
struct WorkerRemoval {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let apiReady: [String]

    /// Returns the last step.
    @discardableResult
    func retire(
        _ machine: Retirement, changeSet: PoolChanges, isTainted: Bool = false, after: [String] = [],
        tainted: [String] = [], takes: [Token] = [], gives: [Token] = []
    ) -> String {
        let name = machine.entry.name
        let node = Address(.node, name)
        var takes = takes
        // Avoid a cycle: the API step waits for a new control plane node, which waits for this machine's pod range.
        let apiReady = fleet.control.added.contains { $0.podCIDR == machine.entry.podCIDR } ? [] : self.apiReady
        // The Node of a down machine doesn't wait for its turn. The machine does, so its disk stays until the replacement works.
        let isNodeFirst = machine.method != .drain && fleet.downMachines.contains(machine)
        var before = (isNodeFirst ? [] : after) + apiReady
        func taken() -> [Token] {
            guard !isNodeFirst else { return [] }
            defer { takes = [] }
            return takes
        }
        switch machine.method {
        case .drain:
            let reopened = builder.reopenForMove(machine, of: fleet, after: apiReady)
            before += reopened
            if isTainted {
                before.append(builder.add(node, .cluster(.taintNode), after: tainted + reopened, reason: machine.reason))
            }
            let pool = fleet.spec.pools.first { $0.name == changeSet.pool }
            let cordoned = builder.add(
                node, .cluster(.cordonNode), after: before, takes: taken(),
                guards: pool == nil ? [] : [.poolAvailable(pool: changeSet.pool, least: changeSet.least)], reason: machine.reason)
            let options = fleet.input.drainOptions(removing: machine, from: pool)
            let drained = builder.add(node, .cluster(.drainNode(options: options)), after: [cordoned], reason: machine.reason)
            before = [builder.stopKubelet(of: machine, after: [drained])]
        case .stop:
            before = [builder.add(Address(.machine, name), .cloud(.stopMachine), after: before, takes: taken(), reason: machine.reason)]
        case .unlist: break
        }
        let unlisted = builder.add(node, .cluster(.deleteNode), after: before + apiReady, takes: taken(), reason: machine.reason)
        return builder.removeMachine(
            machine.entry, of: fleet, after: [unlisted] + (isNodeFirst ? after : []), takes: takes, gives: gives, reason: machine.reason)
    }
}
