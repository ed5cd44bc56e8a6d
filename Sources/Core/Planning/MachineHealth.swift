public import ClusterModel

/// The condition of one machine, from its cloud, its login and its node.
enum MachineHealth {
    /// It was never created, or its cloud no longer has it.
    case absent
    case stopped
    /// It accepts logins, and its node hasn't been admitted or can't be read.
    case joining
    case healthy
    /// It accepts logins, but its node isn't ready, or its etcd or API server doesn't run.
    case failing
    /// Its node is ready, but logins fail.
    case unreachable
    /// Logins fail, and its node doesn't serve.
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

    /// Whether the machine has served before and doesn't fully work now. Its repair may never succeed, so no other machine waits for it.
    func isBroken(node: NodeObservation?) -> Bool { node?.isAdmitted == true && [.failing, .unreachable, .hung].contains(self) }
}

extension Observation {
    /// The machines that have served before and don't fully work now.
    public func brokenMachines(of state: ClusterState) -> Set<String> {
        let seen = ObservationIndex(self)
        let broken = state.machines.filter { name, machine in
            let node = seen.nodes[name]
            return MachineHealth(role: machine.role, record: seen.machines[name], host: hosts[name], node: node).isBroken(node: node)
        }
        return Set(broken.map(\.key))
    }
}
