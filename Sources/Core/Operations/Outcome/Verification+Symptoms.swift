import ClusterModel
import Planning

/// The checks that what a command has set up also works.
extension Verification {
    private var prober: Prober { Prober(clients: open.clients, run: open.context.run) }

    /// Warns if several hosts hold the floating address, which shows only once they all run. The cluster works, so the command succeeds.
    func warnOfAddressConflict(after plans: [Plan]) async throws {
        guard desired.spec.cloud.hosts?.floatingAddress != nil, command.appliesSpec, !plans.allSatisfy(\.isEmpty) else { return }
        let state = try await open.session.known()
        guard state.machines.controlPlane.count > 1, let problem = await prober.lastingAddressConflict(in: state) else { return }
        open.context.say("warning: \(problem.cause); \(problem.remedy)")
    }

    /// Waits after a reset of DNS until names resolve, because its pods stay ready while they give wrong answers. An empty plan waits too,
    /// as it may resume a reset that was interrupted here.
    /// - Throws: `.failed` if they don't.
    func verifyDNSReset() async throws {
        guard consents.resetsAddons?.contains(AddonSpec.dns) == true else { return }
        let state = try await open.session.known()
        let failures = try await open.context.observeUntilNone(on: open.cloud.provider) { [open, prober] () -> [String] in
            let seen = try await open.clients.observe(state, .health)
            let probes = try await prober.probe(state, observation: seen)
            let rules = ProbeRules(state: state, probes: probes, pods: seen.cluster.workload?.pods ?? [])
            guard let names = seen.cluster.names, names.status != .ready else { return rules.dnsFailures.map(\.cause) }
            return [(["no name can be looked up"] + names.details).joined(separator: ": ")]
        }
        guard let failure = failures.first else { return }
        throw SlipwayError(
            .failed, at: Address(.addon, AddonSpec.dns), doing: "waiting for DNS to work after the reset", cause: failure,
            hint: "the edits are gone, so look for another cause: \(slipway: "validate cluster \(state.name)")")
    }
}
