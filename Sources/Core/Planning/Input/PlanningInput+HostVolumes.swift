import ClusterModel

extension PlanningInput {
    /// Returns whether the machine has volumes, and its host is certain to join again and get them all back. In a pool with spares,
    /// another host may take its place.
    func keepsVolumes(of machine: MachineEntry) -> Bool {
        guard let address = machine.host?.address, seen.volumeMachines.contains(machine.name),
            !seen.fixedVolumeMachines.contains(machine.name)
        else { return false }
        let spec = desired.spec
        let groups = [(spec.controlPlane.hosts, spec.controlPlane.count)] + spec.pools.filter { !$0.scales }.map { ($0.hosts, $0.count) }
        return groups.contains { hosts, count in
            guard let hosts, hosts.count <= count else { return false }
            return hosts.contains { $0.address == address && machine.hasKey(of: $0) }
        }
    }

    /// Returns the options for the drain of a machine that is deleted afterwards.
    func drainOptions(removing machine: MachineEntry, from pool: PoolSpec?) -> DrainOptions {
        var options = drain.options(removingFrom: pool)
        if keepsVolumes(of: machine) { options.deletesVolumes = true }
        return options
    }
}
