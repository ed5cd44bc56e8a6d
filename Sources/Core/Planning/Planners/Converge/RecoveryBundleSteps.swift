import ClusterModel

/// Gives each new control plane machine its recovery bundle. No step waits for this, and it restarts nothing.
struct RecoveryBundleSteps {
    let fleet: FleetSituation
    let builder: PlanBuilder

    /// - Parameter updatesOutdated: Whether the other machines get the current bundle too.
    func plan(network: NetworkSteps, nodes: NodeSteps, updatesOutdated: Bool) {
        for machine in fleet.controlPlane where machine.facts?.recoveryDigest != fleet.input.content.recoveryDigest {
            guard updatesOutdated || machine.awaitsFirstBundle else { continue }
            let old = machine.existsWithoutFacts ? Reason.unknownValue : machine.facts?.recoveryDigest.map(\.abbreviated)
            // Run as soon as the login works and the other content is delivered.
            let after = contentOrLoginStep(of: machine).map { [$0] } ?? nodes.prepared.steps(of: machine, or: network.prerequisites)
            keep(on: machine.definition.name, old: old, after: after)
        }
    }

    private func contentOrLoginStep(of machine: MachineSituation) -> String? {
        let host = Address(.host, machine.definition.name)
        return [Step.id(host, .installContent), Step.id(host, .connect)].first(where: builder.contains)
    }

    func keep(on machine: String, old: String?, after: [String]) {
        builder.add(
            Address(.host, machine), .machine(.storeRecoveryBundle(digest: fleet.input.content.recoveryDigest)), after: after,
            reason: Reason("recovery kit", old: old, new: fleet.input.content.recoveryDigest.abbreviated))
    }
}

extension MachineSituation {
    /// No step waits for a bundle, so a failed run may have put the machine in service without one.
    fileprivate var awaitsFirstBundle: Bool {
        let isNew = needsCreation || entry?.isNew == true
        let reportsNoBundle = !lacksFacts && facts?.recoveryDigest == nil
        return isNew || reportsNoBundle
    }
}
