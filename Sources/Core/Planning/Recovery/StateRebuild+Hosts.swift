import ClusterModel

/// A cloud's tags are out of a worker's reach, but an existing host describes itself.
extension StateRebuild {
    /// Compares each worker's description of itself with the spec, the other machines and its node.
    /// - Throws: `.refused`, naming the host, if they contradict it.
    public func checkWorkers() throws {
        let spec = state.desired.spec
        guard spec.cloud.provider.traits.listsHosts else { return }
        let entries = state.machines.values.filter { $0.host != nil }.sorted { $0.name < $1.name }
        let byRange = Dictionary(grouping: entries, by: \.podCIDR)
        let byAddress = Dictionary(grouping: entries, by: \.address)
        let byName = nodes.keyed(by: \.name)
        var pools: [IPv4Address: String] = [:]
        for pool in spec.poolNames { for host in spec.hosts(of: pool) ?? [] { pools[host.address] = pool } }

        func contradiction(_ entry: MachineEntry, on host: IPv4Address) -> String? {
            if entry.pool == MachineRole.controlPlanePool { return "the spec doesn't list it under controlPlane.hosts" }
            if Self.pool(inName: entry.name, cluster: state.name) != entry.pool { return "its pool doesn't match that name" }
            if entry.podCIDR.prefix != NetworkSpec.machinePodPrefix || !spec.network.podCIDR.contains(entry.podCIDR) {
                return "\(entry.podCIDR) is not a machine's share of the pod range"
            }
            let sharing = byRange[entry.podCIDR, default: []] + byAddress[entry.address, default: []]
            if let other = sharing.first(where: { $0.name != entry.name }) {
                return "\(other.name) on \(other.host?.address ?? host) has the same address or pod range"
            }
            guard let node = byName[entry.name] else {
                return pools[host].flatMap { $0 == entry.pool ? nil : "the spec lists it in the pool \($0)" }
            }
            let hasAddress = node.addresses.isEmpty || node.addresses.contains { IPv4Address($0) == entry.address }
            let hasRange = node.podCIDR == nil || node.podCIDR == "\(entry.podCIDR)"
            return hasAddress && hasRange ? nil : "that node has another address or pod range"
        }

        for entry in entries where entry.role == .worker {
            guard let host = entry.host?.address, let cause = contradiction(entry, on: host) else { continue }
            throw SlipwayError(
                .refused, at: Address(.host, "\(host)"), doing: "rebuilding the state",
                cause: "it reports that it is \(entry.name), but \(cause)",
                hint: "pass the spec that lists each host in the pool that it has now; if a host's report is false, "
                    + "turn that host off and leave it out of the file for -f")
        }
    }
}
