import ClusterModel
import Planning

/// The checks of a command's plan after its audit. The first that objects decides the exit code.
enum PlanCheck: CaseIterable {
    case objects, volumes, pods, outages, loadBalancers, kubeletPolicy, cloud, newMachines, release, assets
}

/// The result of one `PlanCheck`.
enum Verdict {
    /// The command stops, and so does its preview.
    case refuses(SlipwayError)
    /// The command stops unless it is given these flags. Its preview shows the plan, and names them.
    case needsConsent([Plan.Consent], SlipwayError)
    /// The plan may go ahead, and has this note.
    case informs(String)
}

/// Runs the checks on one plan, which may combine all stages of a command.
struct PlanChecks {
    struct Findings {
        var notes: [Advice] = []
        /// The flags that the command lacks.
        var missingConsents: [Plan.Consent] = []
        /// The error that stops a preview too.
        var refusal: SlipwayError?
        /// The error that a run stops with.
        var firstObjection: SlipwayError?
    }

    let open: OpenCluster
    let run: PlanRun
    let planned: Planned
    /// The stage that runs next. The other steps of `planned` are predicted.
    let next: Plan
    let installsRelease: Bool
    let isPreview: Bool

    private var plan: Plan { planned.plan }
    private var state: ClusterState { planned.state }
    private var command: CommandKind { run.command }
    /// A repair or a restore must go on without an add-on or a setting. Their steps are refused instead.
    private var deliversSpec: Bool { command.appliesSpec && command != .restore }

    func findings() async throws -> Findings {
        var findings = Findings()
        for check in PlanCheck.allCases {
            switch try await verdict(of: check) {
            case .refuses(let error):
                findings.refusal = error
                findings.firstObjection = findings.firstObjection ?? error
                return findings
            case .needsConsent(let consents, let error):
                findings.missingConsents += consents
                findings.firstObjection = findings.firstObjection ?? error
                // A preview goes on, so that it can name all flags at once.
                if !isPreview {
                    return findings
                }
            case .informs(let note): findings.notes.insert("\(note)", at: 0)
            case nil: break
            }
        }
        return findings
    }

    /// Returns nil if the check has nothing to say.
    private func verdict(of check: PlanCheck) async throws -> Verdict? {
        let losses = LossChecks(
            plan: plan, state: state, seen: planned.seen, consents: planned.consents, accepting: run.commandAcceptingLosses(on: state.name))
        switch check {
        case .objects: return deliversSpec ? losses.objects : nil
        case .volumes: return losses.volumes
        case .pods: return losses.pods
        case .outages: return losses.outages
        case .loadBalancers:
            return try await LoadBalancerCheck(planned: planned, cloud: open.cloud, accepting: losses.accepting).verdict()
        case .kubeletPolicy: return deliversSpec ? kubeletPolicy : nil
        case .cloud: return try await cloud()
        case .newMachines: return try await refusal { try await checkNewMachines() }
        case .release: return try await release()
        case .assets: return try await assets()
        }
    }

    private var kubeletPolicy: Verdict? {
        let drained = plan.targets(of: .drainNode)
        let withoutKubelet = planned.seen.machines(where: \.lacksKubelet)
        let step = plan.steps.first { step in
            step.reason.needsDrain == true && !drained.contains(step.machineName) && !withoutKubelet.contains(step.machineName)
        }
        guard let step else { return nil }
        let error = SlipwayError(
            .refused, at: step.address, doing: "planning the new settings", cause: "a kubelet policy can't change on a node that runs pods",
            hint: "drain and renew each machine: \(slipway: "rolling-update cluster \(state.name) --all --yes")")
        return .needsConsent([], error)
    }

    private func cloud() async throws -> Verdict? {
        let concernsCloud = command.checksCloud || command == .create(isNew: true)
        guard concernsCloud, open.cloud.provider.traits.runsChecks(isPreview: isPreview) else { return nil }
        let review = CloudReview(plan: plan, state: state, desired: planned.desired, seen: planned.seen.cloud, cloud: open.cloud)
        return try await review.verdict()
    }

    private func checkNewMachines() async throws {
        // A preview checks only the hosts that an existing cluster claims, so that it doesn't promise what the run would refuse.
        let claimsHosts = open.cloud.provider.traits.usesExistingHosts && !state.machines.isEmpty
        guard command.checksCloud, claimsHosts || !isPreview else { return }

        // A host that an earlier stage releases can only be checked afterwards.
        let inUse = Set(state.machines.values.compactMap { $0.host?.address })
        let checkable = plan.newMachines.filter { machine in
            guard let host = machine.host else { return true }
            return !inUse.contains(host.address)
        }
        let machines = (next.newMachines + checkable).uniqued { machine -> String in
            guard let host = machine.host else { return machine.name }
            return "\(host.address)"
        }
        try await open.cloud.checks.checkNewMachines(machines, of: planned.desired)
    }

    private func release() async throws -> Verdict? {
        guard installsRelease else { return nil }
        let checks = ReleaseChecks(open: open, desired: planned.desired)
        if !run.acceptedRisks.contains(.breakClients), let refusal = try await checks.removedAPIs(state, seen: planned.seen) {
            return .refuses(refusal)
        }
        return .informs("a backup is taken before the first machine gets the new release")
    }

    private func assets() async throws -> Verdict? {
        let check = AssetCheck(open: open, planned: planned, desired: planned.desired)
        guard isPreview else { return try await refusal { try await check.verify(plan) } }
        if installsRelease, let verdict = try await refusal(from: check.findRelease) {
            return verdict
        }
        do {
            // The plan is still worth reviewing, because completing the mirror doesn't change it.
            return try await check.missingAddonImage(of: plan).map { .needsConsent([], $0) }
        } catch  where !(error is CancellationError) {
            return .informs("the add-ons' images couldn't be looked up in the mirror; the run does that before it changes anything")
        }
    }

    private func refusal(from check: () async throws -> Void) async throws -> Verdict? {
        do {
            try await check()
            return nil
        } catch let error as SlipwayError {
            return .refuses(error)
        }
    }
}
