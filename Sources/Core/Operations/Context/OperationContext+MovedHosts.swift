public import ClusterModel

/// Recognizes hosts with a new login address when the spec alone can't distinguish them from new hosts.
extension OperationContext {
    /// Returns the spec with a `hostKey` added to each host entry that can only be matched to its machine by key.
    func identifyingMovedHosts(in cluster: Cluster, state: ClusterState) async throws -> Cluster {
        guard cluster.spec.cloud.provider.traits.listsHosts else { return cluster }
        return cluster.pinning(try await keysOfMovedHosts(in: cluster.spec.listedHosts, state: state)).keepingHostKeys(of: state)
    }

    /// Returns the stored cluster's location, with the new login addresses that another spec gives its hosts.
    func place(of state: ClusterState, following given: CloudLocation?) async throws -> CloudLocation {
        var place = state.place
        guard var lines = given?.inventory?.listed else { return place }
        for (address, key) in try await keysOfMovedHosts(in: lines, state: state) { lines[address]?.hostKey = key }
        place.inventory?.followLogins(in: lines)
        return place
    }

    /// Returns the keys of moved hosts. Connects only if a machine's entry was removed or changed, and another entry is new or changed.
    private func keysOfMovedHosts(in lines: [IPv4Address: HostSpec], state: ClusterState) async throws -> [IPv4Address: String] {
        var place = state.place
        guard place.provider.traits.listsHosts, var known = place.inventory else { return [:] }
        // A spec that was stored while its host was down has entries that the machines' records don't reflect yet.
        for name in known.members.keys { if let host = state.machines[name]?.host { known.members[name]?.host = host } }
        func isIntact(_ member: HostInventory.Member) -> Bool {
            lines[member.host.address].map { $0.clusterAddress == member.host.clusterAddress } ?? false
        }
        let sought = known.members.values.filter { $0.address != nil && $0.hostKey != nil && !isIntact($0) }
        let settled = Set(known.members.values.filter(isIntact).map(\.host.address))
        let candidates = lines.values.filter { $0.hostKey == nil && !settled.contains($0.address) }
        place.inventory = known
        guard !sought.isEmpty, !candidates.isEmpty, let cloud = try infrastructure(place).hostChecking else { return [:] }
        let keys = try await RunContext.waiting { try await cloud.identify(candidates, among: sought) }
        let matched = known.lines(among: lines)
        return keys.filter { address, key in !sought.contains { $0.hostKey == key && matched[$0.host.address]?.address == address } }
    }
}

extension Cluster {
    /// Adds the stored spec's host keys for existing machines. Otherwise a file without them would always count as a change.
    public func keepingHostKeys(of state: ClusterState) -> Cluster {
        let claimed = Set(state.machines.values.compactMap(\.hostKeyFingerprint))
        let listed = spec.listedHosts
        let keys = state.desired.spec.listedHosts.compactMapValues { stored -> String? in
            guard let key = stored.hostKey, claimed.contains(key), let line = listed[stored.address] else { return nil }
            return line.clusterAddress == stored.clusterAddress ? key : nil
        }
        return pinning(keys)
    }

    /// Gives each entry without a host key the key for its address, unless another entry already has that key.
    fileprivate func pinning(_ keys: [IPv4Address: String]) -> Cluster {
        let named = Set(spec.listedHosts.values.compactMap(\.hostKey))
        func pinned(_ lines: [HostSpec]?) -> [HostSpec]? {
            lines?.map { line in
                var line = line
                if line.hostKey == nil, let key = keys[line.address], !named.contains(key) { line.hostKey = key }
                return line
            }
        }
        var identified = self
        identified.spec.controlPlane.hosts = pinned(spec.controlPlane.hosts)
        for (index, pool) in spec.pools.enumerated() { identified.spec.pools[index].hosts = pinned(pool.hosts) }
        return identified
    }
}
