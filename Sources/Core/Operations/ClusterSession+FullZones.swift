import ClusterModel
import Engine
import StateStore

/// By pool, the zones that had none of its types to spare. Only one command remembers them: the next one asks each zone again.
actor FullZones {
    private(set) var byPool: [String: Set<String>] = [:]

    func note(_ machines: [MachineDesign]) {
        for machine in machines { byPool[machine.pool, default: []].insert(machine.zone) }
    }
}

extension ClusterSession {
    /// Gives up the machines that the cloud had no capacity for, where their pool has a zone left. A machine's name holds its zone,
    /// so the next plan makes others in their place.
    /// - Returns: whether to plan again. That ends: each time a machine leaves a full zone, and no new one comes to such a zone.
    func leaveFullZones(after failure: RunFailure, of plan: Plan, towards desired: Cluster) async throws -> Bool {
        let errors = failure.report.errors
        guard !context.interrupt.isRequested, errors.allSatisfy(\.lacksCapacity) else { return false }
        let names = Set(errors.compactMap { $0.address?.name })
        let refused = plan.newMachines.filter { names.contains($0.name) }
        // An intent may be older than its pool's `spot: false`. Its successor needs no spare capacity, so its zone is not full.
        let onDemand = Set(desired.spec.pools.filter { !$0.spot }.map(\.name))
        await fullZones.note(refused.filter { !onDemand.contains($0.pool) })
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
