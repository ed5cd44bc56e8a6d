public import ClusterModel
import Planning

extension Inspect {
    public struct PoolSummary: Codable, Sendable, Equatable {
        public var name: String
        public var count: Int
        public var machines: Int
        public var instanceType: String
        /// The pricing market, or nil for on-demand.
        public var market: MachineMarket?
        public var zones: [String]
        /// The limits of an autoscaled pool. Nil for a pool of fixed size.
        public var min: Int?
        public var max: Int?
        /// How many of its machines a rolling update would replace or change.
        public var toRoll = 0
        public var rollReasons: [String] = []
        @Transient public var changesInstanceType: Bool?
    }

    public func pools(_ name: String) async throws -> [PoolSummary] { Self.pools(of: try await context.recoveredState(of: name)) }

    static func pools(of state: ClusterState) -> [PoolSummary] {
        let spec = state.desired.spec
        let members = Dictionary(grouping: state.machines.values, by: \.definition.pool)
        let rollReasons = state.rollReasons
        func summary(_ name: String, count: Int, instanceType: String, zones: [String]) -> PoolSummary {
            let machines = members[name] ?? []
            let reasons = machines.compactMap { rollReasons[$0.name] }
            return PoolSummary(
                name: name, count: count, machines: machines.count, instanceType: instanceType, zones: zones, toRoll: reasons.count,
                rollReasons: Set(reasons.map(\.description)).sorted(), changesInstanceType: reasons.contains { $0.field == "instanceType" })
        }
        let control = spec.controlPlane
        var pools = [summary(MachineRole.controlPlanePool, count: control.count, instanceType: control.instanceType, zones: control.zones)]
        if let type = spec.cloud.settings.bastionType {
            pools.append(summary(MachineRole.bastionPool, count: 1, instanceType: type, zones: control.zones))
        }
        for pool in spec.pools {
            var workers = summary(pool.name, count: state.size(of: pool), instanceType: pool.instanceType, zones: pool.zones)
            workers.market = pool.market
            workers.min = pool.scales ? pool.count : nil
            workers.max = pool.maximum
            pools.append(workers)
        }
        return pools
    }
}
