import ClusterModel
import Engine
import Planning
import StateStore

extension StagePlanner {
    /// Abandons the machines that the cloud had no capacity for, if their pool has another zone or may fall back to on-demand machines.
    /// The next plan creates machines with new names in their place, and repeats the steps that failed for other reasons.
    /// - Returns: whether to plan again. Replanning terminates, because no round asks for spot capacity in a zone known to be full.
    mutating func leaveFullZones(after failure: RunFailure, of plan: Plan) async throws -> Bool {
        let errors = failure.report.errors
        // A refusal or a lost lock must end the run.
        guard !open.context.interrupt.isRequested, errors.allSatisfy({ $0.lacksCapacity || [.failed, .unreachable].contains($0.code) })
        else {
            return false
        }
        let names = Set(errors.filter(\.lacksCapacity).compactMap { $0.address?.name })
        let refused = plan.newMachines.filter { names.contains($0.name) && $0.market == .spot }
        // A machine's recorded intent may predate its pool's `spot: false`. Its successor needs no spot capacity, so the zone isn't full.
        let onDemand = Set(desired.spec.pools.filter { !$0.spot }.map(\.name))
        for machine in refused where !onDemand.contains(machine.pool) { fullZones[machine.pool, default: []].insert(machine.zone) }
        let full = fullZones
        var isAnyLeft = false
        for machine in refused {
            guard let pool = desired.spec.pools.first(where: { $0.name == machine.pool }) else { continue }
            let isExhausted = pool.isExhausted(by: full)
            guard !isExhausted || pool.fallsBack(from: full) && machine.market == .spot else { continue }
            let next =
                isExhausted
                ? "pool \(pool.name) uses on-demand machines until its next rolling update"
                : pool.spot ? "planning a machine in another zone" : "planning an on-demand machine"
            open.context.say("no capacity for \(machine.name) in \(machine.zone): \(next)")
            if try await open.session.known().machines[machine.name] != nil {
                try await open.session.record(.machineGone(name: machine.name))
            }
            isAnyLeft = true
        }
        return isAnyLeft
    }
}
