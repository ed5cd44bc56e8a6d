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
    func drainOptions(removing machine: Retirement, from pool: PoolSpec?) -> DrainOptions {
        var options = consents.options(removingFrom: pool)
        if keepsVolumes(of: machine.entry) { options.deletesVolumes = true }
        if movesVolumes(of: machine) { options.movesVolumes = true }
        return options
    }

    /// Returns whether the machine's drain copies its volumes elsewhere. That takes a login, and a kubelet that can stop their pods.
    func movesVolumes(of machine: Retirement) -> Bool {
        consents.movesVolumes == true && desired.spec.cloud.provider.traits.movesVolumes && machine.condition.isWorking
            && !keepsVolumes(of: machine.entry)
    }
}

extension PlanningInput {
    var usesExistingHosts: Bool { desired.spec.cloud.provider.traits.usesExistingHosts }

    /// The addresses of hosts that are in use as machines, or about to be.
    var takenHosts: Set<IPv4Address> {
        let taken = state.machines.values.filter { !$0.isLost(seen: seen.machines[$0.name]) || hostCondition(of: $0.name)?.hasData == true }
        return Set(taken.compactMap { $0.host?.address })
    }

    func hostCondition(of machine: String) -> HostCondition? { observation.cloud.hostConditions?[machine] }

    /// Returns how to continue without the machine's host, if that doesn't respond.
    func adviceIfSilent(_ machine: MachineEntry) -> Advice? {
        guard seen.machines[machine.name]?.isSilent == true else { return nil }
        return state.adviceForSilentHost(of: machine, among: observation.cloud.silentMachines)
    }

    /// Returns whether the machine's host is due for release and isn't in service, because setup never finished or removal has begun. Plans
    /// that remove nothing skip such a machine, to avoid claiming an unlisted host or installing on a half-cleaned one.
    func isAbandoned(_ entry: MachineEntry) -> Bool {
        guard entry.host != nil else { return false }
        guard entry.providerID == nil || knowsWorkload && seen.nodes[entry.name] == nil else { return false }
        if PoolHosts(entry.pool, of: desired.spec)?.lists(entry.definition) != true { return true }
        return state.machines.values.contains { $0.definition.replaces == entry.name }
    }
}

extension Reason {
    /// Returns the reason for deleting a machine whose host its pool no longer lists.
    static func unlisted(_ machine: MachineEntry) -> Reason {
        Reason("hosts", old: "\(machine.host.map { "\($0.address)" } ?? "its host") is no longer listed as it was")
    }
}
