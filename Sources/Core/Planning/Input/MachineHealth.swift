public import ClusterModel

/// The health of one machine, derived from its cloud status, login and node.
enum MachineHealth {
    /// The machine was never created, or the cloud no longer has it.
    case absent
    case stopped
    /// Logins work, but the node hasn't been admitted or can't be read.
    case joining
    case healthy
    /// Logins work, but the node isn't ready, or etcd or the API server isn't running.
    case failing
    /// The node is ready, but logins fail.
    case unreachable
    /// Logins fail, and the node isn't in service.
    case hung

    init(role: MachineRole, record: MachineRecord?, host: HostObservation?, node: NodeObservation?) {
        let isAdmitted = node?.isAdmitted == true
        // A worker's image may have an unused unit for etcd.
        let required: [NodeService] = role == .controlPlane ? [.etcd, .apiserver] : []
        let services = required.compactMap { host?.facts?.services[$0] }
        self =
            if record?.status != .running {
                record?.status == .stopped ? .stopped : .absent
            } else if case .unreachable = host {
                node?.isServing == true ? .unreachable : .hung
            } else if !isAdmitted {
                .joining
            } else {
                node?.isReady == true && services.allSatisfy { $0 == "active" } ? .healthy : .failing
            }
    }

    /// Returns whether the machine was in service and is now degraded. Its repair may never succeed, so no other machine waits for it.
    func isBroken(node: NodeObservation?) -> Bool { node?.isAdmitted == true && [.failing, .unreachable, .hung].contains(self) }
}

extension Observation {
    /// Returns the machines that were in service and are now degraded.
    public func brokenMachines(of state: ClusterState) -> Set<String> {
        let seen = ObservationIndex(self)
        let broken = state.machines.filter { name, machine in
            let node = seen.nodes[name]
            return MachineHealth(role: machine.role, record: seen.machines[name], host: hosts[name], node: node).isBroken(node: node)
        }
        return Set(broken.map(\.key))
    }
}
