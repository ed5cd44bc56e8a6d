import ClusterModel

extension Inspect {
    public struct HostSummary: Codable, Sendable, Equatable {
        public var address: String
        /// A `HostRecord.Status`, or `spare` for a listed host that has never been used.
        public var status: String
        /// The pool that the spec lists it in, or nil if there is none.
        public var pool: String?
        /// The machine that it is, or was last.
        public var machine: String?
    }

    /// Returns the hosts that the cluster has, has had or may claim, by address. It contacts none of them.
    public func hosts(_ name: String) async throws -> [HostSummary] {
        let state = try await context.recoveredState(of: name)
        let spec = state.desired.spec
        var pools: [IPv4Address: String] = [:]
        for pool in spec.poolNames { for host in spec.hosts(of: pool) ?? [] { pools[host.address] = pool } }
        let current = state.machines.values.map { HostRecord($0, .inUse) } + state.removedHosts
        var records = Dictionary(grouping: current) { $0.machine.host?.address }
        for record in state.formerHosts ?? [] where records[record.machine.host?.address] == nil {
            records[record.machine.host?.address] = [record]
        }
        return Set(pools.keys).union(records.keys.compactMap(\.self)).sorted().flatMap { address in
            records[address]?.map {
                HostSummary(address: "\(address)", status: $0.status.rawValue, pool: pools[address], machine: $0.machine.name)
            } ?? [HostSummary(address: "\(address)", status: "spare", pool: pools[address])]
        }
    }
}
