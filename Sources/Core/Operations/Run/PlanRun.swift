import ClusterModel
import Planning
import StateStore

/// A command's part of a run: its planners, its desired spec and the user's consents. `OperationContext.execute` does the rest in the same
/// way for every command.
struct PlanRun {
    /// Observes the cluster and plans towards the spec.
    /// - Parameter before: the part of the plan that was just applied, or nil for the first part.
    typealias PlanMaker = (_ open: ClusterSession, _ desired: Cluster, _ before: Plan?) async throws -> Plan

    /// A risk that the user has accepted with a flag.
    enum Risk { case openToWorld, breakClients, removeFailedMachines }

    /// Specifies where a command plans the machines that it disrupts after its first plan.
    enum LaterRoll {
        case lastPhase
        /// In a separate run, which this planner predicts.
        case separateRun(CommandKind, PlanMaker)
    }

    var command: CommandKind
    /// One planner per phase. If there are several, empty plans are skipped, and the last phase does whatever the others left undone.
    var planners: [PlanMaker]
    /// Derives the spec from the state. For a narrow command, that state has the applied spec instead of the stored one.
    var desired: (ClusterState) throws -> Cluster = { $0.desired }
    var drain = DrainOverrides()
    var acceptedRisks: Set<Risk> = []
    var laterRoll: LaterRoll?
    /// Later work that a preview can't plan, each with the reason.
    var unplanned: [String] = []
    /// Whether the store must have the archives of the images that the spec names.
    var needsImages = true
    var savedPlan: PlanFile?
    var amendment: Amendment?
}

extension OperationContext {
    /// Locks an existing cluster and executes the run.
    /// - Parameter spec: the spec that a recovery falls back on if no machine has one.
    /// - Returns: the result of each plan.
    func execute(
        _ run: PlanRun, on name: String, spec: Cluster? = nil, yes: Bool, preview: (Plan) -> Void
    ) async throws -> [OperationResult] {
        _ = try await recoveredState(of: name, spec: spec)
        return try await locked(name, run.command.name) { try await execute(run, in: $0, yes: yes, preview: preview) }
    }

    /// Previews the run on a locked cluster, and with `yes` applies it.
    /// - Throws: `.invalidSpec` for a spec that opens the cluster to everyone and `.refused` if pods would be lost, unless the user
    ///   allowed it; and the errors of planning and applying.
    func execute(
        _ run: PlanRun, in locked: any StateSession, yes: Bool, preview: (Plan) -> Void
    ) async throws -> [OperationResult] {
        let command = run.command
        let stored = try await locked.known()
        let target = try await RunTarget(of: run, in: locked, context: self)
        let (session, state) = (target.session, target.state)
        var desired = target.desired
        // A saved plan has its own component versions.
        if command.appliesSpec, command.checksCloud, run.savedPlan == nil {
            desired = try await readingMirrorVersions(of: desired, state: state)
            desired = try await identifyingMovedHosts(in: desired, state: state)
            if recovery != nil { desired = try await keepingRecoveredHosts(in: desired, state: state) }
        }
        try OpenToWorld.check(desired, stored: state.desired, allowed: run.acceptedRisks.contains(.openToWorld))
        if command.checksCloud { try checkKeeper(of: desired) }
        if run.needsImages { try await ImageStore(state.name, in: store).check(desired, stored: state.desired) }
        if yes, command.updatesAllMachines { try await replaceUnusedFutureCAs(in: session) }
        return try await ClusterSession.open(self, session, place: state.place(towards: desired)) { open in
            var open = open
            (open.helmTurn, open.isPreview) = (command.helmTurn, !yes)
            if command.checksCloud {
                // A restore has to go on with whatever spec the store has.
                try await open.preflight(desired, from: state, appliesSpec: command.appliesSpec && command != .restore)
                if yes { try await open.cloud.checks.prepare() }
            }
            if let file = run.savedPlan { try await open.adopt(file) }
            let phases = Phases(run: run, open: open, desired: desired, amended: target.amended)
            let location = await open.location(of: state, region: desired.spec.cloud.place.region)
            func show(_ plan: Plan) {
                var shown = plan.located(on: location)
                if let warning = target.applied?.warning(for: plan) { shown.warnings.append(warning) }
                preview(shown)
            }
            var results = if yes { try await phases.apply(show: show) } else { try await phases.preview(show: show) }
            for index in results.indices { results[index].leavesStoredChanges = target.leavesStoredChanges }
            if command.appliesSpec { try await phases.reportLastingWarnings() }
            if yes { return results }
            let current = await open.memory.observation.map { stored.refreshed(by: $0.cloud) } ?? stored
            var differs = (command.appliesSpec ? current.showing(desired) : current).awaitsRoll
            if !differs, !command.appliesSpec { differs = try await PendingWork(self).isUnapplied(stored) }
            for index in results.indices where differs { results[index].differsFromSpec = true }
            return results
        }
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
