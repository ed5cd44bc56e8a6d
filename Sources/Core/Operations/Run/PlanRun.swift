import ClusterModel
import Planning
import StateStore

/// A command's part of a run: its planner, its desired spec and the user's consents. `OperationContext.execute` does the rest in the same
/// way for every command.
struct PlanRun {
    /// Plans one stage. It is also called with predictions and before the review, so it must change nothing.
    typealias PlanMaker = (StagePlanner) async throws -> Planned

    /// A risk that the user has accepted with a flag.
    enum Risk { case openToWorld, breakClients, removeFailedMachines }

    var command: CommandKind
    /// It is called again for as long as its plans are deferred.
    var planner: PlanMaker
    /// Derives the spec from the state. For a narrow command, that state has the applied spec instead of the stored one.
    var desired: (ClusterState) throws -> Cluster = { $0.desired }
    var consents = Consents()
    var acceptedRisks: Set<Risk> = []
    /// Plans a stage that comes before all others, unless it has no steps.
    var opening: PlanMaker?
    /// Makes the changes that a command needs before its spec is stored and its first steps run, even if there are none.
    var prepare: ((OpenCluster, ReviewedStage) async throws -> Void)?
    /// Called before the steps of every stage.
    var announce: ((ReviewedStage) async throws -> Void)?
    /// A separate run that the command goes on with. This one shows and reviews it too.
    var laterRun: Stages.Stage?
    /// Later work that a preview can't plan, each with the reason.
    var unplanned: [String] = []
    /// Whether the store must have the archives of the images that the spec names.
    var needsImages = true
    var savedPlan: PlanFile?
    var amendment: Amendment?
    /// The command with which a user does this run's work, if its kind doesn't determine that.
    var manualCommand: ShellCommand?

    /// Returns the command that accepts the flags which allow losses, or nil if this one accepts them itself.
    func commandAcceptingLosses(on cluster: String) -> ShellCommand? {
        savedPlan?.planCommand ?? manualCommand ?? command.commandAcceptingLosses(on: cluster)
    }
}

extension OperationContext {
    /// Locks an existing cluster and executes the run.
    /// - Parameter spec: the spec that a recovery falls back on if no machine has one.
    /// - Returns: the result of each plan.
    func execute(
        _ run: PlanRun, on name: String, spec: Cluster? = nil, yes: Bool, preview: (Plan) -> Void
    ) async throws -> [OperationResult] {
        _ = try await recoveredState(of: name, spec: spec)
        return try await locked(name, for: run.command) { try await execute(run, in: $0, yes: yes, preview: preview) }
    }

    /// Plans, reviews and shows the run on a locked cluster, and with `yes` applies it.
    /// - Parameter preview: called with the plan of the whole command, and then with each later stage that runs.
    /// - Throws: `.invalidSpec` for a spec that opens the cluster to everyone and `.refused` if pods would be lost, unless the user
    ///   allowed it; and the errors of planning and applying.
    func execute(
        _ run: PlanRun, in locked: any StateSession, yes: Bool, preview: (Plan) -> Void
    ) async throws -> [OperationResult] {
        let stored = try await locked.known()
        return try await withPlan(of: run, in: locked, yes: yes) { prepared in
            let review = prepared.review
            if !yes, let refusal = review.findings.refusal {
                throw refusal
            }

            let shown = prepared.shown
            let hasNothingToShow = shown.isEmpty && shown.warnings.isEmpty && shown.forecast == nil
            // These commands say in their own words that there is nothing to do.
            let isSilent = run.command.reconciles && hasNothingToShow
            if !isSilent {
                preview(shown)
            }

            var results: [OperationResult]
            if yes {
                var running = CommandRun(
                    prepared.command, of: run, planner: prepared.planner, bounds: prepared.bounds, amended: prepared.target.amended)
                results = try await running.apply(from: review.firstStage(), show: preview)
            } else {
                results = [try await previewResult(of: prepared, run: run, stored: stored)]
            }
            for index in results.indices {
                results[index].leavesStoredChanges = prepared.target.leavesStoredChanges
            }
            return isSilent ? [] : results
        }
    }

    /// Plans and reviews the run, and hands it to `work` while the cluster's connections are open.
    func withPlan<Result: Sendable>(
        of run: PlanRun, in locked: any StateSession, yes: Bool, _ work: (PreparedCommand) async throws -> Result
    ) async throws -> Result {
        let command = run.command
        let target = try await RunTarget(of: run, in: locked, context: self)
        let state = target.state
        let desired = try await completedSpec(of: target, for: run)
        try await check(desired, replacing: state, for: run)
        if yes, command.updatesAllMachines {
            try await replaceUnusedFutureCAs(in: target.session)
        }

        return try await OpenCluster.open(self, target.session, place: state.place(towards: desired)) { open in
            if command.checksCloud {
                // A restore has to go on with whatever spec the store has.
                let checksSpec = command.appliesSpec && command != .restore
                try await open.preflight(desired, from: state, appliesSpec: checksSpec, isPreview: !yes)
                if yes {
                    try await open.cloud.checks.prepare()
                }
            }
            if yes {
                let known = try await open.session.known()
                try await Admission(self).takeOverIfRecovering(known, in: open.cloud)
            }

            let prepared = try await PreparedCommand(run, towards: desired, target: target, open: open, isPreview: !yes)
            let result = try await work(prepared)
            // A run reports them itself, because its steps may resolve some.
            if !yes, command.appliesSpec {
                let verification = Verification(open: open, command: command, desired: desired, consents: run.consents)
                try await verification.reportLastingWarnings(seen: prepared.command.first.seen)
            }
            return result
        }
    }

    /// Returns the target's spec with the facts that only the mirror and the hosts have.
    private func completedSpec(of target: RunTarget, for run: PlanRun) async throws -> Cluster {
        // A saved plan has its own component versions.
        guard run.command.appliesSpec, run.command.checksCloud, run.savedPlan == nil else { return target.desired }
        var desired = try await readingMirrorVersions(of: target.desired, state: target.state)
        desired = try await identifyingMovedHosts(in: desired, state: target.state)
        if recovery != nil {
            desired = try await keepingRecoveredHosts(in: desired, state: target.state)
        }
        return desired
    }

    /// Runs the checks of the spec that come before the cluster is opened.
    private func check(_ desired: Cluster, replacing state: ClusterState, for run: PlanRun) async throws {
        try OpenToWorld.check(desired, stored: state.desired, allowed: run.acceptedRisks.contains(.openToWorld))
        if run.command.checksCloud {
            try checkKeeper(of: desired)
        }
        if run.needsImages {
            try await ImageStore(state.name, in: store).check(desired, stored: state.desired)
        }
    }

    private func previewResult(of prepared: PreparedCommand, run: PlanRun, stored: ClusterState) async throws -> OperationResult {
        let desired = prepared.planner.desired
        let seen = prepared.command.first.seen
        var result = OperationResult(plan: prepared.shown, report: nil)
        result.missingConsents = prepared.review.findings.missingConsents
        result.objection = prepared.review.findings.firstObjection

        let current = stored.refreshed(by: seen.cloud)
        let differs =
            if run.command.appliesSpec {
                current.showing(desired).awaitsRoll
            } else if current.awaitsRoll {
                true
            } else {
                try await PendingWork(self).isUnapplied(stored)
            }
        if differs {
            result.differsFromSpec = true
        }
        return result
    }
}

extension [OperationResult] {
    /// The result that a command with one planner reports: that of its last plan.
    /// - Throws: `.bug` when there is none.
    var finalResult: OperationResult {
        get throws {
            guard let last else { throw SlipwayError(.bug, doing: "applying a plan", cause: "the run produced no result") }
            return last
        }
    }
}
