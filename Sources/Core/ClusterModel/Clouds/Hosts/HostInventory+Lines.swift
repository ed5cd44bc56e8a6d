/// Matches machines to the host entries of a spec. A login address can change, so it is the weakest evidence of a match.
extension HostInventory {
    /// Returns each member's spec entry, keyed by the member's current login address. Members without an entry are omitted.
    ///
    /// A wrong match can't harm a host: every login checks the host key, and every script checks the claim file.
    public func lines(among lines: [IPv4Address: HostSpec]) -> [IPv4Address: HostSpec] {
        let all = members.values.sorted { $0.definition.name < $1.definition.name }
        let keys = Set(all.compactMap(\.hostKey))
        var found: [IPv4Address: HostSpec] = [:]
        var free = lines
        func match(_ choose: (Member) -> HostSpec?) {
            for member in all where found[member.host.address] == nil {
                guard let line = choose(member), free.removeValue(forKey: line.address) != nil else { continue }
                found[member.host.address] = line
            }
        }
        match { member in
            guard let line = lines[member.host.address], line.clusterAddress == member.host.clusterAddress else { return nil }
            let namesAnother = line.hostKey.map { $0 != member.hostKey && keys.contains($0) } ?? false
            return namesAnother ? nil : line
        }
        let changed = free.values.sorted { $0.address < $1.address }
        let byKey = Dictionary(changed.compactMap { line in line.hostKey.map { ($0, line) } }) { first, _ in first }
        match { $0.hostKey.flatMap { byKey[$0] } }
        let byClusterAddress = Dictionary(changed.filter { $0.hostKey == nil }.map { ($0.clusterAddress ?? $0.address, $0) }) { first, _ in
            first
        }
        match { $0.address.flatMap { byClusterAddress[$0] } }
        match { lines[$0.host.address] }
        return found
    }

    /// Adopts the new login addresses that `lines` give to members, and ignores all other differences.
    public mutating func followLogins(in lines: [IPv4Address: HostSpec]) {
        let moved = self.lines(among: lines).filter { $0.key != $0.value.address }
        for address in moved.keys { listed[address] = nil }
        for line in moved.values { listed[line.address] = line }
        for (name, member) in members {
            if let line = moved[member.host.address] { members[name]?.host = line }
        }
    }
}

extension HostInventory.Member {
    /// Returns nil if the machine is not an existing host.
    init?(_ entry: MachineEntry) {
        guard let host = entry.host else { return nil }
        self.init(definition: entry.definition, host: host, address: entry.address, hostKey: host.hostKey ?? entry.hostKeyFingerprint)
    }
}

extension HostSpec {
    /// Whether this entry leaves the host's cluster address unchanged.
    public func keeps(clusterAddress current: IPv4Address, network: IPv4CIDR?) -> Bool {
        if let clusterAddress { return clusterAddress == current }
        guard let network, !network.contains(address) else { return address == current }
        return network.contains(current)
    }
}

extension ClusterState {
    /// Returns a copy in which each machine has the login address and the name that `spec` gives its host.
    public func followingHosts(of spec: ClusterSpec) -> ClusterState {
        guard let settings = spec.cloud.hosts else { return self }
        var known = HostInventory()
        known.members = machines.compactMapValues { HostInventory.Member($0) }
        let lines = known.lines(among: spec.listedHosts)
        let taken = Set(lines.values.map(\.address))
        var state = self
        for (name, entry) in machines {
            guard var host = entry.host else { continue }
            if let line = lines[host.address] {
                if line.name != host.name {
                    host.name = line.name
                    state.machines[name]?.host = host
                }
                guard line.address != host.address || line.clusterAddress != host.clusterAddress else { continue }
                if entry.address.map({ line.keeps(clusterAddress: $0, network: settings.network) }) ?? (line.address != host.address) {
                    host.clusterAddress = line.clusterAddress
                } else if line.address != host.address {
                    // Keep the old cluster address. It differs from the spec entry, which makes the host leave and join again.
                    host.clusterAddress = entry.address
                }
                host.address = line.address
            } else if taken.contains(host.address), let address = entry.address, !taken.contains(address) {
                // The host's entry was removed, and its login address now belongs to another machine.
                host.address = address
            }
            state.machines[name]?.host = host
            if let address = entry.address, host.address != entry.host?.address {
                state.machines[name]?.accessAddress = host.address == address ? nil : host.address
            }
        }
        return state
    }
}
