import ClusterModel
import Engine
import Planning
import StateStore

/// The zones that had no capacity for any of a pool's instance types, by pool. Not persisted, so the next command tries every zone again.
actor FullZones {
    private(set) var byPool: [String: Set<String>] = [:]

    func track(_ machines: [DesiredMachine]) {
        for machine in machines { byPool[machine.pool, default: []].insert(machine.zone) }
    }
}

extension ClusterSession {
    /// Abandons the machines that the cloud had no capacity for, if their pool has another zone or may fall back to on-demand machines.
    /// The next plan creates machines with new names in their place, and repeats the steps that failed for other reasons.
    /// - Returns: whether to plan again. Replanning terminates, because no round asks for spot capacity in a zone known to be full.
    func leaveFullZones(after failure: RunFailure, of plan: Plan, towards desired: Cluster) async throws -> Bool {
        let errors = failure.report.errors
        // A refusal or a lost lock must end the run.
        guard !context.interrupt.isRequested, errors.allSatisfy({ $0.lacksCapacity || [.failed, .unreachable].contains($0.code) }) else {
            return false
        }
        let names = Set(errors.filter(\.lacksCapacity).compactMap { $0.address?.name })
        let refused = plan.newMachines.filter { names.contains($0.name) && $0.market == .spot }
        // A machine's recorded intent may predate its pool's `spot: false`. Its successor needs no spot capacity, so the zone isn't full.
        let onDemand = Set(desired.spec.pools.filter { !$0.spot }.map(\.name))
        await fullZones.track(refused.filter { !onDemand.contains($0.pool) })
        let full = await fullZones.byPool
        var isAnyLeft = false
        for machine in refused {
            guard let pool = desired.spec.pools.first(where: { $0.name == machine.pool }) else { continue }
            let isExhausted = pool.isExhausted(by: full)
            guard !isExhausted || pool.fallsBack(from: full) && machine.market == .spot else { continue }
            let next =
                isExhausted
                ? "pool \(pool.name) uses on-demand machines until its next rolling update"
                : pool.spot ? "planning a machine in another zone" : "planning an on-demand machine"
            context.say("no capacity for \(machine.name) in \(machine.zone): \(next)")
            if try await session.known().machines[machine.name] != nil { try await session.record(.machineGone(name: machine.name)) }
            isAnyLeft = true
        }
        return isAnyLeft
    }
}

extension Cluster {
    /// Returns the cluster with the pools that have fallen back as on-demand pools, so that the plan's price includes them.
    func fallingBack(from fullZones: [String: Set<String>]) -> Cluster {
        var cluster = self
        for (index, pool) in spec.pools.enumerated() where pool.fallsBack(from: fullZones) { cluster.spec.pools[index].spot = false }
        return cluster
    }
}
