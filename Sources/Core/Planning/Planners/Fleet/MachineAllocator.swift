import ClusterModel

/// Assigns names, zones and pod ranges to the new machines of a pool or the control plane.
struct MachineAllocator {
    private let cluster: String
    private let pool: String
    private let role: MachineRole
    private let zones: [String]
    /// The zones that get no new machine, unless that leaves none.
    private let fullZones: Set<String>
    private let instanceType: String
    private let market: MachineMarket?
    /// A pool whose surplus machines wait for a rolling update, so that lowering its count frees no pod range.
    private var waitingPool: String?
    private var lastOrdinal: Int
    private var zoneSizes: [String: Int]
    /// The hosts available for new machines, or nil if the cloud creates machines.
    private var hosts: ArraySlice<HostSpec>?

    /// - Parameter occupied: the zones of the machines that stay.
    init(
        _ pool: String, role: MachineRole, zones: [String], instanceType: String, market: MachineMarket? = nil, input: PlanningInput,
        occupied: [String]
    ) {
        cluster = input.state.name
        self.pool = pool
        self.role = role
        self.zones = zones
        self.instanceType = instanceType
        self.market = market
        // A zone without spot capacity is still open to on-demand machines.
        if market == nil {
            fullZones = input.avoidedZones
        } else {
            fullZones = input.fullZones[pool] ?? []
        }

        let recordedOrdinal = input.state.highWater[pool] ?? 0
        let tag = input.observation.cloud.network?.tags[Tag.highWaterPrefix + pool]
        let taggedOrdinal = tag.flatMap { Int($0) } ?? 0
        lastOrdinal = max(recordedOrdinal, taggedOrdinal)

        zoneSizes = Dictionary(zones.map { ($0, 0) }, uniquingKeysWith: { first, _ in first })
        for zone in occupied {
            zoneSizes[zone]? += 1
        }

        hosts = input.spares(of: pool)?[...]
        if role == .controlPlane {
            waitingPool = Self.poolWaitingForRoll(input)
        }
    }

    /// Returns the first pool that has more machines of a former instance type than its count.
    private static func poolWaitingForRoll(_ input: PlanningInput) -> String? {
        var typesByPool: [String: [String]] = [:]
        for (_, entry) in input.state.machines {
            typesByPool[entry.pool, default: []].append(entry.instanceType)
        }

        let waiting = input.desired.spec.pools.first { spec in
            let wanted = spec.instanceTypes
            let withFormerType = typesByPool[spec.name, default: []].count { !wanted.contains($0) }
            return withFormerType > spec.count
        }
        return waiting?.name
    }

    /// The number of machines that can still be added. A host that moves to this pool isn't free until its old machine is deleted.
    var room: Int { hosts?.count ?? .max }

    /// Offers a host to the machines that are planned after this call.
    mutating func release(_ host: HostSpec) { hosts?.append(host) }

    /// Returns the zone for a machine's replacement: the same one, or nil for the emptiest. The replacement moves if the zone is no longer
    /// in the spec, or if moving balances the zones and no volume ties its pods to the old one.
    mutating func zone(replacing machine: MachineEntry, input: PlanningInput) -> String? {
        guard let size = zoneSizes[machine.zone] else { return nil }

        let openZones = zoneSizes.filter { !fullZones.contains($0.key) }
        let smallestSize = openZones.values.min() ?? size
        let movingBalancesZones = hosts == nil && size > smallestSize + 1
        guard movingBalancesZones, !input.seen.boundMachines.contains(machine.name) else { return machine.zone }

        zoneSizes[machine.zone] = size - 1
        return nil
    }

    /// - Parameters:
    ///   - zone: The zone to use. If it is nil or full, the emptiest zone is used, with ties going to the first in the spec.
    ///   - predecessors: The machines whose pod range the new one may wait for.
    mutating func next(
        zone: String? = nil, after predecessors: PodRanges.Predecessors = .lost, ranges: inout PodRanges
    ) throws -> DesiredMachine {
        guard room > 0 else {
            throw SlipwayError(
                .refused, doing: "planning pool '\(pool)'", cause: "all of its hosts are taken", hint: "list another host in the spec")
        }

        let host = hosts?.popFirst()
        let requested: String? = zone.flatMap { fullZones.contains($0) ? nil : $0 }
        guard let chosen = host?.zoneName ?? requested ?? emptiestZone else {
            throw SlipwayError(.bug, doing: "planning pool '\(pool)'", cause: "the pool has no zones")
        }
        if requested == nil {
            zoneSizes[chosen, default: 0] += 1
        }

        lastOrdinal += 1
        let name = MachineName.text(cluster: cluster, pool: pool, zone: chosen, ordinal: lastOrdinal)
        let range = try ranges.take(after: predecessors, remedy: remedy(predecessors))
        var definition = DesiredMachine(
            name: name, pool: pool, zone: chosen, role: role, ordinal: lastOrdinal, instanceType: instanceType, market: market,
            podCIDR: range)
        definition.host = host
        return definition
    }

    private var emptiestZone: String? {
        let openZones = zones.filter { !fullZones.contains($0) }
        let candidates = openZones.isEmpty ? zones : openZones
        return candidates.min { zoneSizes[$0, default: 0] < zoneSizes[$1, default: 0] }
    }

    /// Returns the hint for an exhausted pod range, which can't be enlarged.
    private func remedy(_ predecessors: PodRanges.Predecessors) -> Advice {
        switch (role, predecessors) {
        case (.worker, .replaced):
            "delete old machines before creating new ones: spec.pools[\(pool)].update.maxSurge: 0"
        case (.controlPlane, .replaced):
            if let waitingPool {
                "set spec.pools[\(waitingPool)].instanceType back, run \(slipway: "update cluster \(cluster)"), then change it again"
            } else {
                "free a pod range first: lower spec.pools[].count, then run \(slipway: "update cluster \(cluster)")"
            }
        default:
            "old machines keep their pod ranges until the new ones are ready: change spec.pools[].count in several steps"
        }
    }
}

/// Builds names of the form `CLUSTER-POOL-ZONE-ORDINAL`, omitting the zone's region: `demo-nodes-a-3` for zone `local-a`.
enum MachineName {
    static func text(cluster: String, pool: String, zone: String, ordinal: Int) -> String {
        let short = zone.split(separator: "-").last.map(String.init) ?? zone
        return "\(cluster)-\(pool)-\(short)-\(ordinal)"
    }
}
