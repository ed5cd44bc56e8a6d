import Bootstrap
import ClusterModel

/// Creates, starts, replaces and deletes bastions.
struct BastionSteps {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let prerequisites: [String]

    /// Returns the steps that logins to nodes wait for.
    func plan() -> [String] {
        let changeSet = fleet.bastions
        for (entry, reason) in changeSet.leaving {
            builder.removeMachine(entry, of: fleet, after: prerequisites, reason: reason)
        }
        // Don't wait for an unreachable bastion that is being replaced anyway.
        if changeSet.comesFirst, changeSet.swap != nil {
            planSwap()
            return []
        }

        let added = changeSet.added.map { MachineSituation($0, input: fleet.input) }
        return (changeSet.kept + added).compactMap { machine in
            let login = planLogin(to: machine)
            deliverLogins(to: machine)
            return login
        }
    }

    private func planLogin(to machine: MachineSituation) -> String? {
        let name = machine.definition.name
        if machine.needsCreation {
            return bringUp(machine.definition, after: prerequisites)
        }
        if machine.needsStart {
            let started = builder.add(
                Address(.machine, name), .cloud(.startMachine), after: prerequisites,
                reason: Reason("status", old: "stopped", new: "running"))
            return connect(name, after: [started], reason: Reason("login", new: "verified"))
        }
        guard machine.facts == nil || !isKnownByItsOwnKey(machine) else { return nil }
        return connect(name, after: prerequisites, reason: Reason("login", old: machine.unreachable, new: "verified"))
    }

    /// Delivers the authorized keys, which are a bastion's only content. No step waits for this, because current logins keep working.
    private func deliverLogins(to machine: MachineSituation) {
        // Spec errors are reported when the nodes' content is planned.
        guard let digest = try? fleet.input.content.specDigest(machine.definition) else { return }
        let isDamaged = machine.facts?.damagedFiles.isEmpty == false
        guard machine.facts?.specDigest != digest || isDamaged else { return }

        let host = Address(.host, machine.definition.name)
        let connected = Step.id(host, .connect)
        builder.add(
            host, .machine(.installContent(specDigest: digest)),
            after: builder.contains(connected) ? [connected] : prerequisites,
            reason: Reason("logins", old: machine.facts?.specDigest.map(\.abbreviated), new: digest.abbreviated))
    }

    /// Replaces the bastion. The old one is deleted after all other steps.
    func planSwap() {
        guard fleet.bastions.replaced != nil || fleet.bastions.swap != nil else { return }
        let others = builder.steps.map(\.id)
        if let (entry, reason) = fleet.bastions.replaced {
            builder.removeMachine(entry, of: fleet, after: others, reason: reason)
        }

        guard let swap = fleet.bastions.swap else { return }
        let ready = bringUp(swap.new, after: prerequisites)
        deliverLogins(to: MachineSituation(swap.new, input: fleet.input))
        builder.removeMachine(swap.old, of: fleet, after: others + [ready], reason: swap.reason)
    }

    private func bringUp(_ definition: DesiredMachine, after: [String]) -> String {
        let created = builder.add(
            Address(.machine, definition.name), .cloud(.createMachine(definition: definition)), after: after,
            reason: Reason("bastion", new: definition.instanceType))
        return connect(definition.name, after: [created], reason: Reason("login", new: "verified"))
    }

    private func connect(_ machine: String, after: [String], reason: Reason) -> String {
        builder.add(Address(.host, machine), .machine(.connect), after: after, reason: reason)
    }

    /// Returns whether the bastion's initial host key has been replaced. This is the only setup that a crash can leave unfinished.
    private func isKnownByItsOwnKey(_ machine: MachineSituation) -> Bool {
        guard fleet.spec.cloud.provider.traits.hostKeysAreSeeds else { return true }
        guard let entry = machine.entry, let key = entry.hostKey else { return false }
        return HostKeyRenewal.fingerprint(of: key) == entry.hostKeyFingerprint
    }
}
