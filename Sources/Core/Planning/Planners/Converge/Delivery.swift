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
        let host = Address(.host, machine.definition.name)
        let binariesReason = try reasonForBinaries(on: machine)
        let contentReason = reasonForContent(on: machine, digest: digest)
        guard binariesReason != nil || contentReason != nil else { return nil }

        // If the machine is just starting or is unreachable, the steps inspect it again when they run.
        let connected = builder.add(
            host, .machine(.connect), after: after + network.bastions,
            guards: fleet.isHostDown(machine) ? [.hostResponds] : [],
            reason: Reason("login", old: machine.unreachable, new: "verified"))
        var steps = [connected]

        if let binariesReason {
            let installed = builder.add(
                host, .machine(.installBinaries(version: version(for: machine))),
                after: [connected] + uploads(before: machine, among: prepared), reason: binariesReason)
            steps.append(installed)
        }

        if let contentReason {
            // On a new machine, files and binaries can be installed in parallel.
            let before = isNew(machine) ? [connected] : steps
            // This restarts services, so only one control plane node changes at a time and the API stays up.
            let takesTurns = fleet.mark.isInitialised && machine.definition.role == .controlPlane
            let installed = builder.add(
                host, .machine(.installContent(specDigest: digest)), after: before + turn,
                tokens: takesTurns ? [.unavailable(pool: machine.definition.pool)] : [],
                reason: fleet.settingsChange(of: machine)?.reason ?? contentReason)
            steps.append(installed)
        }
        return steps
    }

    private func version(for machine: MachineSituation) -> KubernetesVersion { machine.definition.version ?? fleet.version }

    /// Returns whether nothing has been installed on the machine yet.
    private func isNew(_ machine: MachineSituation) -> Bool {
        if machine.needsCreation {
            return true
        }
        guard let facts = machine.facts else { return false }
        return facts.binaries == nil && facts.specDigest == nil
    }

    /// Returns nil if the machine has the right binaries.
    private func reasonForBinaries(on machine: MachineSituation) throws -> Reason? {
        let facts = machine.facts
        let version = version(for: machine)
        let companions = try fleet.companionBinaries(for: machine.definition.role, version)
        guard facts?.binaries == version else {
            let old = machine.existsWithoutFacts ? Reason.unknownValue : facts?.binaries.map { "\($0)" }
            return Reason("kubernetesVersion", old: old, new: "\(version)")
        }

        let installed = facts?.companions ?? []
        return installed == companions ? nil : Reason(binaries: installed, changingTo: companions)
    }

    /// Returns nil if the machine's files are current and intact, and its certificates need no renewal.
    private func reasonForContent(on machine: MachineSituation, digest: String) -> Reason? {
        let facts = machine.facts
        if let damaged = facts?.damagedFiles, !damaged.isEmpty {
            var old = "missing or \(Reason.damage): \(damaged.joined(separator: ", "))"
            if NodeSettings(of: machine.definition, in: fleet.spec).rerunsSetupScript(after: damaged) {
                old += "; runs setupScript"
            }
            return Reason("content", old: old, new: digest.abbreviated)
        }
        if facts?.specDigest != digest {
            let old = machine.existsWithoutFacts ? Reason.unknownValue : facts?.specDigest.map(\.abbreviated)
            return Reason("content", old: old, new: digest.abbreviated)
        }
        return CertificateRenewal.reason(for: facts, now: fleet.input.now)
    }

    /// Returns the steps that a machine's upload yields to. Uploads share one link, so a new control plane gets it first, and starts while
    /// the workers receive their binaries.
    private func uploads(before machine: MachineSituation, among prepared: StepsByMachine) -> [String] {
        guard !fleet.mark.isInitialised, machine.definition.role == .worker else { return [] }
        let uploadsShareLink = fleet.spec.assets.isFolder && !fleet.spec.cloud.provider.traits.sharesHost
        return uploadsShareLink ? prepared.steps(of: fleet.controlPlane) : []
    }
}

extension MachineSituation {
    /// Whether the machine was created, but what is installed on it isn't known.
    var existsWithoutFacts: Bool { lacksFacts && entry?.providerID != nil }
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
