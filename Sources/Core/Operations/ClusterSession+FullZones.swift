import ClusterModel
import Engine
import StateStore

/// The zones that had no capacity for any of a pool's instance types, by pool. Not persisted, so the next command tries every zone again.
actor FullZones {
    private(set) var byPool: [String: Set<String>] = [:]

    func track(_ machines: [DesiredMachine]) {
        for machine in machines { byPool[machine.pool, default: []].insert(machine.zone) }
    }
}

extension ClusterSession {
    /// Abandons the machines that the cloud had no capacity for, if their pool has another zone. A machine's name includes its zone, so the
    /// next plan creates new machines in their place.
    /// - Returns: whether to plan again. Replanning terminates, because each round moves a machine out of a full zone and none into one.
    func leaveFullZones(after failure: RunFailure, of plan: Plan, towards desired: Cluster) async throws -> Bool {
        let errors = failure.report.errors
        guard !context.interrupt.isRequested, errors.allSatisfy(\.lacksCapacity) else { return false }
        let names = Set(errors.compactMap { $0.address?.name })
        let refused = plan.newMachines.filter { names.contains($0.name) }
        // A machine's recorded intent may predate its pool's `spot: false`. Its successor needs no spot capacity, so the zone isn't full.
        let onDemand = Set(desired.spec.pools.filter { !$0.spot }.map(\.name))
        await fullZones.track(refused.filter { !onDemand.contains($0.pool) })
        let full = await fullZones.byPool
        var isAnyLeft = false
        for machine in refused {
            let zones: [String] = desired.spec.pools.first { $0.name == machine.pool }?.zones ?? []
            guard !Set(zones).isSubset(of: full[machine.pool] ?? []) else { continue }
            let other = onDemand.contains(machine.pool) ? "an on-demand machine" : "a machine in another zone"
            context.say("no capacity for \(machine.name) in \(machine.zone): planning \(other)")
            if try await session.known().machines[machine.name] != nil { try await session.record(.machineGone(name: machine.name)) }
            isAnyLeft = true
        }
        return isAnyLeft
    }
}
