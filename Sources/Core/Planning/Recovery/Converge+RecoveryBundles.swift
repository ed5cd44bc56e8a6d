import ClusterModel

extension Converge {
    /// Updates the recovery bundle on each control plane machine. No step waits for this, and it restarts nothing.
    mutating func planRecoveryBundles() {
        for machine in controlPlane where machine.facts?.recoveryKit != input.content.recoveryDigest {
            let host = Address(.host, machine.design.name)
            // Run as soon as the login works and the other content is delivered.
            let last = [Action.Name.installContent, .connect].map { Step.id(host, $0) }.first { builder.contains($0) }
            let after = last.map { [$0] } ?? prepared[machine.design.name] ?? prerequisites
            let unseen = machine.lacksFacts && machine.entry?.providerID != nil
            keepRecoveryKit(on: machine.design.name, old: unseen ? "not known" : machine.facts?.recoveryKit.map(short), after: after)
        }
    }

    mutating func keepRecoveryKit(on machine: String, old: String?, after: [String]) {
        builder.add(
            Address(.host, machine), .machine(.keepRecoveryKit(digest: input.content.recoveryDigest)), after: after,
            reason: Reason("recovery kit", old: old, new: short(input.content.recoveryDigest)))
    }
}
