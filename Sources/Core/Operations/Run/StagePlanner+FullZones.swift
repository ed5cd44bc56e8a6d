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
        let areAllRetryable = errors.allSatisfy { $0.lacksCapacity || [.failed, .unreachable].contains($0.code) }
        guard !open.context.interrupt.isRequested, areAllRetryable else { return false }

        let names = Set(errors.filter(\.lacksCapacity).compactMap { $0.address?.name })
        let refused = plan.newMachines.filter { names.contains($0.name) && $0.market == .spot }
        // A machine's recorded intent may predate its pool's `spot: false`. Its successor needs no spot capacity, so the zone isn't full.
        let onDemand = Set(desired.spec.pools.filter { !$0.spot }.map(\.name))
        for machine in refused where !onDemand.contains(machine.pool) {
            fullZones[machine.pool, default: []].insert(machine.zone)
        }

        var hasAbandonedAny = false
        for machine in refused {
            guard let alternative = alternative(to: machine) else { continue }
            open.context.say("no capacity for \(machine.name) in \(machine.zone): \(alternative)")
            let state = try await open.session.known()
            if state.machines[machine.name] != nil {
                try await open.session.record(.machineGone(name: machine.name))
            }
            hasAbandonedAny = true
        }
        return hasAbandonedAny
    }

    /// Describes what the next plan does instead of creating this spot machine. Returns nil if its pool has no other option.
    private func alternative(to machine: DesiredMachine) -> String? {
        guard let pool = desired.spec.pools.first(where: { $0.name == machine.pool }) else { return nil }
        guard pool.isExhausted(by: fullZones) else {
            return pool.spot ? "planning a machine in another zone" : "planning an on-demand machine"
        }
        guard pool.fallsBack(from: fullZones) else { return nil }
        return "pool \(pool.name) uses on-demand machines until its next rolling update"
    }
}
