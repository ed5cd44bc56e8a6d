import Bootstrap
import ClusterModel

/// Delivers the binaries, files and certificates of one machine.
struct Delivery {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let network: NetworkSteps

    /// Adds steps for binaries, files and certificates that differ. Returns nil if none do.
    /// - Parameters:
    ///   - turn: The steps that must finish before anything restarts on this machine.
    ///   - prepared: The steps of the other machines so far.
    func deliver(to machine: MachineSituation, digest: String, after: [String], turn: [String] = [], prepared: StepsByMachine) throws
        -> [String]?
    {
        let name = machine.design.name
        let host = Address(.host, name)
        let facts = machine.facts
        let version = machine.design.version ?? fleet.version
        let companions = try fleet.companionBinaries(for: machine.design.role, version)
        let needsBinaries = facts?.binaries != version || facts?.companions ?? [] != companions
        let differs = facts?.specDigest != digest
        let damaged = facts?.damagedFiles ?? []
        let renewal = CertificateRenewal.reason(for: facts, now: fleet.input.now)
        guard needsBinaries || differs || !damaged.isEmpty || renewal != nil else { return nil }
        // If the machine is just starting or is unreachable, the steps inspect it again when they run.
        let unseen = machine.lacksFacts && machine.entry?.providerID != nil
        let connected = builder.add(
            host, .machine(.connect), after: after + network.bastions, guards: fleet.isHostDown(machine) ? [.hostResponds] : [],
            reason: machine.unreachable.map { Reason("login", old: $0, new: "verified") } ?? Reason("login", new: "verified"))
        var done = [connected]
        // On a new machine, files and binaries can be installed in parallel.
        let isNew = machine.needsCreation || facts.map { $0.binaries == nil && $0.specDigest == nil } ?? false
        if needsBinaries {
            done.append(
                builder.add(
                    host, .machine(.installBinaries(version: version)), after: [connected] + uploads(before: machine, among: prepared),
                    reason: facts?.binaries == version
                        ? Reason(binaries: facts?.companions ?? [], changingTo: companions)
                        : Reason(
                            "kubernetesVersion", old: unseen ? Reason.unknownValue : facts?.binaries.map { "\($0)" }, new: "\(version)")))
        }
        if differs || !damaged.isEmpty || renewal != nil {
            let reruns = !damaged.isEmpty && NodeSettings(of: machine.design, in: fleet.spec).rerunsSetupScript(after: damaged)
            let rerun = reruns ? "; runs setupScript" : ""
            let reason =
                damaged.isEmpty
                ? !differs && renewal != nil
                    ? renewal ?? Reason("certificates")
                    : Reason("content", old: unseen ? Reason.unknownValue : facts?.specDigest.map(\.abbreviated), new: digest.abbreviated)
                : Reason("content", old: "missing or \(Reason.damage): \(damaged.joined(separator: ", "))\(rerun)", new: digest.abbreviated)
            done.append(
                builder.add(
                    host, .machine(.installContent(specDigest: digest)), after: (isNew ? [connected] : done) + turn,
                    // This restarts services, so only one control plane node changes at a time and the API stays up.
                    tokens: fleet.mark.isInitialised && machine.design.role == .controlPlane
                        ? [.unavailable(pool: machine.design.pool)] : [],
                    reason: fleet.settingsChange(of: machine)?.reason ?? reason))
        }
        return done
    }

    /// Returns the steps that a machine's upload yields to. Uploads share one link, so a new control plane gets it first, and starts while
    /// the workers receive their binaries.
    private func uploads(before machine: MachineSituation, among prepared: StepsByMachine) -> [String] {
        guard !fleet.mark.isInitialised, machine.design.role == .worker, fleet.spec.assets.isFolder,
            !fleet.spec.cloud.provider.traits.sharesHost
        else {
            return []
        }
        return prepared.steps(of: fleet.controlPlane)
    }
}

extension Reason {
    /// Creates a reason that names only the components whose versions differ.
    fileprivate init(binaries old: [String], changingTo new: [String]) {
        let removed = old.filter { !new.contains($0) }
        let added = new.filter { !old.contains($0) }
        self.init(
            "binaries", old: removed.isEmpty ? nil : removed.joined(separator: ", "),
            new: added.isEmpty ? nil : added.joined(separator: ", "))
    }
}
