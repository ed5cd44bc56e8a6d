import ClusterModel

/// Gives each new control plane machine its recovery bundle. No step waits for this, and it restarts nothing.
struct RecoveryBundleSteps {
    let fleet: FleetSituation
    let builder: PlanBuilder

    /// - Parameter updatesOutdated: Whether the other machines get the current bundle too.
    func plan(network: NetworkSteps, nodes: NodeSteps, updatesOutdated: Bool) {
        for machine in fleet.controlPlane where machine.facts?.recoveryKit != fleet.input.content.recoveryDigest {
            guard updatesOutdated || machine.awaitsFirstBundle else { continue }
            let host = Address(.host, machine.design.name)
            // Run as soon as the login works and the other content is delivered.
            let last = [Action.Name.installContent, .connect].map { Step.id(host, $0) }.first { builder.contains($0) }
            let after = last.map { [$0] } ?? nodes.prepared.steps(of: machine, or: network.prerequisites)
            let unseen = machine.lacksFacts && machine.entry?.providerID != nil
            keep(on: machine.design.name, old: unseen ? Reason.unknownValue : machine.facts?.recoveryKit.map(\.abbreviated), after: after)
        }
    }

    func keep(on machine: String, old: String?, after: [String]) {
        builder.add(
            Address(.host, machine), .machine(.keepRecoveryKit(digest: fleet.input.content.recoveryDigest)), after: after,
            reason: Reason("recovery kit", old: old, new: fleet.input.content.recoveryDigest.abbreviated))
    }
}

extension MachineSituation {
    /// No step waits for a bundle, so a failed run may have put the machine in service without one.
    fileprivate var awaitsFirstBundle: Bool { needsCreation || entry?.isNew == true || (!lacksFacts && facts?.recoveryKit == nil) }
}
