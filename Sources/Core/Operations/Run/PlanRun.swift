import ClusterModel
import Engine
import PlanAudit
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
        }
        try OpenToWorld.check(desired, stored: state.desired, allowed: run.acceptedRisks.contains(.openToWorld))
        if command.checksCloud { try checkKeeper(of: desired) }
        if run.needsImages { try await ImageStore(state.name, in: store).check(desired, stored: state.desired) }
        if yes, command.updatesAllMachines { try await replaceUnusedFutureCAs(in: session) }
        return try await ClusterSession.open(self, session, place: state.place(towards: desired)) { open in
            if command.checksCloud {
                try await open.preflight(desired, from: state, isRequired: yes || open.cloud.provider.traits.isCheckedInPreview)
                if yes { try await open.cloud.prepare() }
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
            if yes { return results }
            let current = await open.memory.observation.map { stored.refreshed(by: $0.cloud) } ?? stored
            var differs = (command.appliesSpec ? current.showing(desired) : current).awaitsRoll
            if !differs, !command.appliesSpec { differs = try await PendingWork(self).isUnapplied(stored) }
            for index in results.indices where differs { results[index].differsFromSpec = true }
            return results
        }
    }
}

/// The phases of one run on an open cluster.
struct Phases {
    let run: PlanRun
    let open: ClusterSession
    let desired: Cluster
    /// The spec to store, if the run has an amendment.
    var amended: Cluster?

    private var session: any StateSession { open.session }
    private var command: CommandKind { run.command }
    private var commandAcceptingLosses: String? { run.savedPlan?.planCommand ?? command.commandAcceptingLosses(on: desired.name) }

    func apply(show: (Plan) -> Void) async throws -> [OperationResult] {
        try await Admission(open.context).takeOverIfRecovering(try await session.known(), in: open.cloud)
        if command == .upgrade { try await open.prepareUpgrade(to: desired, for: try await checkLaterRoll()?.plan, run: run) }
        // Whatever would refuse the roll of a saved plan has to do so before its update has changed anything.
        if run.savedPlan != nil, let roll = try await checkLaterRoll(), roll.newRelease != nil {
            try await open.prepareUpgrade(to: desired, for: roll.plan, run: run)
        }
        let formerURL = try await exportedAPIURL()
        let isResumed = await !session.unfinishedSteps.isEmpty
        var results: [OperationResult] = []
        for (index, planner) in run.planners.enumerated() {
            guard var plan = try await firstPlan(ofPhase: index, isFirstShown: results.isEmpty) else { continue }
            show(plan)
            results.append(try await applyReplanning(&plan, planner: planner, show: show))
            // A bastion, then etcd, then the API: each reveals more. A host may have to leave before it joins again.
            for _ in 1...4 + 2 * desired.spec.listedHosts.count where plan.isDeferred {
                plan = try await planner(open, desired, plan)
                guard !plan.isEmpty else { continue }
                show(plan)
                results.append(try await applyReplanning(&plan, planner: planner, show: show))
            }
            if let reason = plan.deferrals?.first {
                throw SlipwayError(
                    .unreachable, at: Address(.cluster, desired.name), doing: "planning the rest of the command", cause: reason.explanation,
                    hint: "run the same command again to resume")
            }
        }
        // A spec that takes no step still replaces the stored one, which may have pending changes.
        if results.isEmpty, try await session.known().desired != desired { try await storeSpec() }
        // These come before the run's marks are cleared, so that a rerun after an interrupt doesn't roll or restore again.
        try await deleteStaleNodes()
        try await verifyOutcome(of: results)
        if command.rollsAll, try await session.known().rolling != nil { try await session.record(.rolling(nil)) }
        if command.appliesSpec { try await open.note(.specFinished) }
        if command.finishesRestore { try await open.finishRestore() }
        if command.permissions.contains(.introduceRelease) { try await open.finishUpgrade() }
        if command.awaitsApplications {
            try await verifyBaseline()
            try await awaitApplications(after: results.map(\.plan), isResumed: isResumed)
            await warnOfRemainingHarm()
        } else {
            await dropBaselineIfUnharmed()
        }
        try await reportNewAPIURL(replacing: formerURL)
        if let digest = command.planDigest, try await session.known().begunPlan == digest {
            try await open.note(.planFinished(digest: digest))
        }
        try await verifyDNSReset()
        try await warnOfAddressConflict(after: results.map(\.plan))
        if command.appliesSpec { try await open.dropUnusedSecretFiles() }
        return results
    }

    private func awaitApplications(after plans: [Plan], isResumed: Bool) async throws {
        let stopped = command == .start ? Set(try await open.notes().stoppedApplications ?? []) : []
        await open.awaitUnwatchedApplications(after: plans, stopped: stopped, isResumed: isResumed)
        try await open.verifyApplications(after: plans, stopped: stopped)
        // Applying a spec starts a stopped cluster too.
        let hasStarted = (command.updatesAllMachines || command == .amend) && plans.contains { !$0.targets(of: .startMachine).isEmpty }
        if !stopped.isEmpty || hasStarted { try await open.note(.started) }
    }

    /// Returns the first plan of a phase, or nil if the phase is skipped.
    func firstPlan(ofPhase index: Int, isFirstShown: Bool) async throws -> Plan? {
        var plan = try await run.planners[index](open, desired, nil)
        let state = try await session.known()
        // A restore begins with a backup, and the members that it replaces may be unable to start.
        if index == 0, command.appliesSpec, command != .restore { try await open.refuseEtcdUpgradeWhileStopped(to: desired) }
        if index == 0, state.network == nil, state.machines.isEmpty, !plan.newMachines.isEmpty {
            plan.warnings += try await open.cloud.checkPermissions(toCreate: desired, as: state.identity)
        }
        guard run.planners.count > 1 else { return plan }
        let isLast = index == run.planners.count - 1
        if plan.isEmpty, !plan.isDeferred {
            // If no plan was shown at all, the user would miss the warning about a machine that is left as it is.
            return isLast && isFirstShown && !plan.warnings.isEmpty ? plan : nil
        }
        guard !isLast, case .lastPhase = run.laterRoll else { return plan }
        // The roll may drain the very machines that an update can't change.
        if plan.needsRollOfAll, !plan.isDeferred { return nil }
        return try await mayBlockRoll(plan) ? nil : plan
    }

    /// Returns whether the plan waits for a broken machine. A failure there would block the roll that replaces or resizes it.
    private func mayBlockRoll(_ plan: Plan) async throws -> Bool {
        let seen = try await open.lastObservation()
        guard seen.cluster.api.status == .ready else {
            return (try? await run.planners.last?(open, desired, nil))?.isDeferred(by: .controlPlaneResize) == true
        }
        let broken = seen.machines(of: try await session.known(), where: \.isBroken)
        return !plan.isDeferred
            && plan.steps.contains { [.connect, .startServices, .admitNode].contains($0.action.name) && broken.contains($0.machineName) }
    }

    /// Applies a plan. If it fails only because a zone is full or a machine has recovered, another plan takes its place.
    private func applyReplanning(_ plan: inout Plan, planner: PlanRun.PlanMaker, show: (Plan) -> Void) async throws -> OperationResult {
        var wasStale = false
        while true {
            do {
                return try await apply(plan)
            } catch let failure as RunFailure where !command.hasFixedSteps {
                if !wasStale, !open.context.interrupt.isRequested, failure.report.errors.allSatisfy(\.isStalePlan) {
                    wasStale = true
                    open.context.say("the cluster has changed since the plan was created: planning again")
                } else if try await !open.leaveFullZones(after: failure, of: plan, towards: desired) {
                    throw failure
                }
                // The next plan depends on what was done, not on what was intended.
                let intended = plan.changedInPlace
                plan.steps.removeAll { failure.report.outcomes[$0.id] == nil }
                if command.rollsAll { try await recordPoolsChangedInPlace(by: plan, left: intended.subtracting(plan.changedInPlace)) }
            }
            plan = try await planner(open, desired, plan)
            if !plan.isEmpty { show(plan) }
        }
    }

    private func apply(_ plan: Plan) async throws -> OperationResult {
        let audited = try await open.audit(plan, towards: desired, permissions: command.permissions)
        try await open.refuseLosses(plan, accepting: commandAcceptingLosses)
        if command.checksCloud {
            let resized = plan.resizedMachines(of: try await session.known())
            try await open.cloud.preflight(plan.newMachines + resized, of: desired)
        }
        if audited.newRelease != nil { try await open.prepareUpgrade(to: desired, for: plan, run: run) }
        try await open.prepareEtcdUpgrade(to: desired, for: plan)
        try await open.recordCreator(of: plan)
        try await storeSpec()
        let state = try await session.known()
        if !plan.isEmpty { try await recordRollRequest() }
        if command.rollsAll, !plan.isEmpty, state.rolling == nil { try await session.record(.rolling(state.highWater)) }
        // Applying a spec in any other way abandons an interrupted roll of all machines. Stopping and starting doesn't.
        if command.updatesAllMachines, !command.rollsAll || plan.isEmpty, state.rolling != nil { try await session.record(.rolling(nil)) }
        guard !plan.isEmpty else {
            // Addresses are read from the cloud at each login, but sizes are shown from the state.
            for change in state.drift(in: try await open.lastObservation().cloud) {
                if case .machineResized = change { try await session.record(change) }
            }
            return OperationResult(plan: plan, report: nil)
        }
        let name = run.planners.count > 1 ? "\(command.name)-\(plan.intent.rawValue)" : command.name
        let seen = try await open.lastObservation()
        try await recordUncheckedNodes(plannedWith: seen)
        try await recordBaseline(before: plan, seen: seen)
        let report: RunReport
        do {
            report = try await open.runCleaningUpOnFailure(
                audited, operation: name, removes: run.acceptedRisks.contains(.removeFailedMachines))
        } catch let failure as RunFailure {
            await dropBaselineIfUnharmed()
            throw await open.addingLostQuorum(to: failure, plannedWith: seen)
                .namingCommandForFlags(commandAcceptingLosses)
                .advisingToSkipAddons(after: plan, of: desired)
                .advisingToReplace(brokenIn: seen, after: plan, state: await session.state ?? state)
        }
        if command.rollsAll, plan.isDeferred { try await recordPoolsChangedInPlace(by: plan) }
        return OperationResult(plan: plan, report: report)
    }

    /// Makes the command's spec the stored one, if the command applies or amends a spec.
    private func storeSpec() async throws {
        if let amended { try await AppliedSpec.amend(stored: amended, applied: desired, in: session, store: open.context.store) }
        guard command.appliesSpec else { return }
        try await open.note(.specBegun(desired, planSpecDigest: run.savedPlan?.specDigest))
        if let digest = command.planDigest { try await session.record(.planBegun(digest)) }
        try await open.saveSecretFiles(of: desired)
        if try await session.known().desired != desired { try await session.record(.desired(desired)) }
        // This comes last, so that a run that is killed before its spec is stored can start over.
        if let digest = command.planDigest {
            try await open.note(.planStarted(digest: digest))
        }
    }

    /// Records the request of a command that is logged as a rolling update.
    private func recordRollRequest() async throws {
        if case .roll(let selection) = command { try await open.note(.rollRequested(RollRequest(selection))) }
        if case .deleteMachine = command { try await open.note(.rollRequested(nil)) }
    }

    /// Records the pools that are finished. Machines changed in place keep their ordinals, so later plans would roll them again.
    /// - Parameter left: machines whose turn hasn't come. Their pools aren't done.
    private func recordPoolsChangedInPlace(by plan: Plan, left: Set<String> = []) async throws {
        let state = try await session.known()
        func pools(_ names: Set<String>) -> Set<String> { Set(names.compactMap { state.machines[$0]?.design.pool }) }
        let done = pools(plan.changedInPlace).subtracting(pools(left))
        guard !done.isEmpty, let rolling = state.rolling else { return }
        try await session.record(.rolling(rolling.filter { !done.contains($0.key) }))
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
