import ClusterModel
import Engine
import PlanAudit
import Planning
import StateStore

/// Applies the stages of a reviewed command, and verifies the outcome.
struct CommandRun {
    private let run: PlanRun
    private let command: CommandPlan
    /// The spec to store, if the run has an amendment.
    private let amended: Cluster?
    private var planner: StagePlanner
    private var stages: Stages
    private var bounds: RunBounds
    private var applications: ApplicationWatch
    private var results: [OperationResult] = []
    private var hasUpgradeBackup = false
    private var wasStale = false
    /// The machines that were off, and that the command has set out to start.
    private var started: Set<String> = []
    /// The ones among them whose pods no stage has waited for.
    private var starting: Set<String> = []

    private var open: OpenCluster { planner.open }
    private var session: any StateSession { open.session }
    private var desired: Cluster { planner.desired }
    private var kind: CommandKind { run.command }
    private var runName: String { open.context.name(of: kind) }
    private var verification: Verification { Verification(open: open, command: kind, desired: desired, consents: run.consents) }

    init(_ command: CommandPlan, of run: PlanRun, planner: StagePlanner, bounds: RunBounds, amended: Cluster?) {
        self.run = run
        self.command = command
        self.amended = amended
        self.planner = planner
        self.bounds = bounds
        stages = command.stages
        applications = ApplicationWatch(open: planner.open, command: run.command, desired: planner.desired, consents: run.consents)
    }

    /// - Parameter show: called with each stage after the first.
    /// - Returns: the result of the first stage, and of each later one that had steps.
    mutating func apply(from first: ReviewedStage, show: (Plan) -> Void) async throws -> [OperationResult] {
        let formerURL = try await verification.exportedAPIURL()
        let isResumed = await !session.unfinishedSteps.isEmpty
        try await run.prepare?(open, first)

        var stage = first
        while true {
            try await takeBackups(before: stage)
            try await store(before: stage)
            try await run.announce?(stage)
            try await applySteps(of: stage)
            guard let next = try await reviewNextStage(show: show) else { break }
            stage = next
        }

        let seen = stage.planned.seen
        try await verification.verify(results, seen: seen, applications: &applications, isResumed: isResumed, formerURL: formerURL)
        results[results.count - 1].machines = MachineTotals(from: planner.initial, to: try await session.known())

        guard kind.appliesSpec else { return results }
        try await open.dropUnusedSecretFiles()
        try await verification.reportLastingWarnings(seen: seen)
        return results
    }

    // MARK: Before the steps

    /// Whether the current stage works with the command's spec. One that only starts the cluster doesn't.
    private var storesSpec: Bool { stages.current?.formerSpec == nil }

    /// Returns whether a backup would have data that no earlier one of this command has. No API server starts before etcd is marked as
    /// initialised.
    private func hasDataToBackUp(before planned: Planned) -> Bool {
        !hasUpgradeBackup && storesSpec && planned.state.etcd.isInitialised
    }

    /// An upgrade takes its backup as soon as etcd runs, so that the backup has the former spec if it can.
    private func needsUpgradeBackup(before planned: Planned, introducesRelease: Bool) -> Bool {
        guard hasDataToBackUp(before: planned) else { return false }
        let hasEtcd = ControlPlaneMembers.known(planned.seen) != nil
        return introducesRelease || (command.installsRelease && hasEtcd)
    }

    private mutating func takeBackups(before stage: ReviewedStage) async throws {
        let checks = ReleaseChecks(open: open, desired: desired)
        if needsUpgradeBackup(before: stage.planned, introducesRelease: stage.introducesRelease) {
            try await checks.prepareUpgrade()
            hasUpgradeBackup = true
        }
        if hasDataToBackUp(before: stage.planned) {
            try await checks.prepareEtcdUpgrade(for: stage.planned)
        }
    }

    /// Stores the command's spec, and whatever a rerun needs to know about the stage.
    private mutating func store(before stage: ReviewedStage) async throws {
        let plan = stage.planned.plan
        try await recordCreator(of: plan)
        guard storesSpec else { return }

        if let amended {
            try await AppliedSpec.amend(stored: amended, applied: desired, in: session, store: open.context.store)
        }
        if kind.appliesSpec {
            try await storeSpec()
        }
        if !plan.isEmpty, let request = kind.rollRequest {
            try await open.note(request)
        }
        if !plan.isEmpty, desired.spec.cloud.provider.traits.movesVolumes {
            try await open.note(.movesVolumes(run.consents.movesVolumes == true))
        }
        let state = try await session.known()
        if let change = kind.rollRecord(before: plan, in: state) {
            try await session.record(change)
        }
    }

    private func storeSpec() async throws {
        try await open.note(.specBegun(desired, planSpecDigest: run.savedPlan?.specDigest))
        if let digest = kind.planDigest {
            try await session.record(.planBegun(digest))
        }
        try await open.saveSecretFiles(of: desired)
        if try await session.known().desired != desired {
            try await session.record(.desired(desired))
        }
        let isFromSavedPlan = run.savedPlan.map { $0.desired != $0.stored } ?? false
        try await open.context.recordOrigin(in: session, isFromSavedPlan: isFromSavedPlan)
        // This comes last, so that a run that is killed before its spec is stored can start over.
        if let digest = kind.planDigest {
            try await open.note(.planStarted(digest: digest))
        }
    }

    /// Records who creates the plan's new machines.
    private mutating func recordCreator(of plan: Plan) async throws {
        let names = Set(plan.newMachines.map(\.name))
        bounds.created.formUnion(names)
        if bounds.file != nil, let digest = kind.planDigest {
            let progress = PlanProgress(digest: digest, created: bounds.created.sorted())
            return try await open.note(.planProgressed(progress))
        }

        // A saved plan that stopped early may have announced the names that this command now takes.
        let state = try await session.known()
        let taken = names.filter { state.machines[$0] == nil }
        if state.begunPlan != nil, !taken.isEmpty {
            try await open.note(.namesTaken(taken))
        }
    }

    // MARK: The steps

    /// Applies the stage, and moves on to the next. After a failure that another plan gets around, it stays at this one.
    private mutating func applySteps(of stage: ReviewedStage) async throws {
        let planned = stage.planned
        applications.track(planned.seen)
        if !planned.plan.targets(of: .startMachine).isEmpty {
            applications.startsMachines = true
        }
        started.formUnion(planned.plan.machinesStartedFromOff)
        starting.formUnion(planned.plan.machinesStartedFromOff)

        do {
            var report: RunReport?
            if planned.plan.isEmpty {
                try await recordSizes(seenBy: planned)
            } else {
                report = try await runSteps(of: stage)
            }
            if report != nil || results.isEmpty {
                results.append(OperationResult(plan: planned.plan, report: report))
            }
            if planned.plan.isDeferred {
                try await recordRoll(after: planned.plan)
            }
            try stages.advance(after: planned)
        } catch let failure as RunFailure {
            guard try await canPlanAgain(after: failure, of: planned.plan) else { throw failure }
            var done = planned.plan
            done.steps.removeAll { failure.report.outcomes[$0.id] == nil }
            try await recordRoll(after: done, left: planned.plan.changedInPlace.subtracting(done.changedInPlace))
            stages.retry(after: done)
        }
    }

    /// Addresses are read from the cloud at each login, but sizes are shown from the state.
    private func recordSizes(seenBy planned: Planned) async throws {
        let drift = try await session.known().drift(in: planned.seen.cloud)
        for change in drift {
            if case .machineResized = change {
                try await session.record(change)
            }
        }
    }

    private func recordRoll(after plan: Plan, left: Set<String> = []) async throws {
        let state = try await session.known()
        if let change = kind.rollRecord(after: plan, left: left, in: state) {
            try await session.record(change)
        }
    }

    private mutating func runSteps(of stage: ReviewedStage) async throws -> RunReport {
        let planned = stage.planned
        try await verification.recordUncheckedNodes(plannedWith: planned.seen)
        try await applications.recordBaseline(before: planned.plan, seen: planned.seen)

        var reviewed = stage.reviewed
        reviewed.baseline = applications.baseline
        reviewed.leaving = stages.skippable(in: planned)
        reviewed.failedStarts = stages.failed.intersection(started)
        do {
            return try await open.run(reviewed, operation: runName)
        } catch let failure as RunFailure {
            await cleanUp(after: failure, of: reviewed, planned: planned)
            throw await addingAdvice(to: failure, of: planned)
        }
    }

    private func addingAdvice(to failure: RunFailure, of planned: Planned) async -> RunFailure {
        let advised = await failure.addingLostQuorum(in: open, plannedWith: planned.seen)
            .namingCommandForFlags(run.commandAcceptingLosses(on: desired.name))
            .advisingToSkipAddons(after: planned.plan, of: desired)
        let state = await session.state ?? planned.state
        return advised.advisingToReplace(brokenIn: planned.seen, after: planned.plan, state: state)
    }

    private func cleanUp(after failure: RunFailure, of reviewed: ReviewedPlan, planned: Planned) async {
        let plan = planned.plan
        let cleanup = FailureCleanup(open: open, failed: reviewed, report: failure.report, operation: runName, initial: planner.initial)
        await cleanup.run(removesMachines: run.acceptedRisks.contains(.removeFailedMachines))

        // A rerun sets them aside again. If the API is down, `validate` reports them until a later command ends.
        let apiStep = Step.id(Address(.cluster, desired.name), .waitForAPI)
        let hadAPI = planned.seen.cluster.api.status == .ready || failure.report.outcomes[apiStep] != nil
        if plan.startsNodes, hadAPI {
            try? await WebhookReturn(open: open).putBack(in: session.known(), waits: false)
        }

        // A rerun soaks the applications that this run has moved, and only the baseline shows which those are.
        let soaks = SoakTimes(of: plan, state: planned.state, spec: desired.spec, seen: planned.seen, consents: planned.consents)
        if soaks.byMachine.isEmpty {
            await applications.dropBaselineIfUnharmed()
        }
    }

    /// Returns whether the steps failed only because a machine has recovered, a leaving worker is broken, or a zone is full.
    private mutating func canPlanAgain(after failure: RunFailure, of plan: Plan) async throws -> Bool {
        let errors = failure.report.errors
        guard !kind.hasFixedSteps, !open.context.interrupt.isRequested else { return false }
        if !wasStale, errors.allSatisfy(\.isStalePlan) {
            wasStale = true
            open.context.say("the cluster has changed since the plan was created: planning again")
            return true
        }

        let machines = Set(errors.map { $0.address?.machine ?? "" })
        let skippable = stages.leaving.subtracting(stages.failed).subtracting(plan.targets(of: .deleteMachine))
        let areAllSkippable = !machines.isEmpty && machines.isSubset(of: skippable)
        if areAllSkippable, errors.allSatisfy({ [.failed, .unreachable].contains($0.code) }) {
            stages.failed.formUnion(machines)
            open.context.say("going on without \(machines.sorted().joined(separator: ", ")), which this command removes")
            return true
        }
        return try await planner.leaveFullZones(after: failure, of: plan)
    }

    // MARK: The next stage

    /// Plans the next stage from a new observation. Returns nil if there is none.
    private mutating func reviewNextStage(show: (Plan) -> Void) async throws -> ReviewedStage? {
        guard stages.current != nil else { return nil }
        do {
            planner.protected = bounds.protectedMachines(in: try await session.known())
            guard let bare = try await planNextStage() else { return nil }
            let planned = try await planner.annotating(bare)
            let introducesRelease = try planned.audited(with: kind.permissions).newRelease != nil
            let installsRelease = needsUpgradeBackup(before: planned, introducesRelease: introducesRelease)
            let stage = try await ReviewedStage(later: planned, within: bounds, run: run, open: open, installsRelease: installsRelease)
            if !planned.plan.isEmpty {
                // The first stage counts even if it has left no result.
                let stagesDone = max(results.count, 1)
                show(planned.plan.continuing(command.whole.plan, asStage: stagesDone + 1))
            }
            return stage
        } catch let error as SlipwayError where error.code != .tryAgain {
            let state = try await session.known()
            throw error.after(progress(reaching: state))
        }
    }

    /// Only ready pods are protected, so a stage that can end pods is planned once those of the started machines are back.
    private mutating func planNextStage() async throws -> Planned? {
        guard let planned = try await stages.plan(with: planner) else { return nil }
        let awaited = starting.subtracting(stages.failed)
        let hasAPI = planned.seen.cluster.api.status == .ready
        guard !awaited.isEmpty, hasAPI, planned.plan.mayEndPods else { return planned }

        starting = []
        await applications.awaitStartingPods(on: awaited)
        return try await stages.plan(with: planner)
    }

    /// Describes what a command that stops between two stages has done and stored.
    private func progress(reaching state: ClusterState) -> String {
        let started = Set(results.flatMap { $0.plan.targets(of: .startMachine) }).sorted()
        var changes = MachineTotals(from: planner.initial, to: state).changes
        if !started.isEmpty {
            changes.insert((verb: "started", machines: started), at: 0)
        }
        let done = changes.map { verb, machines in "\(verb) \(TerminalText.listed(machines, atMost: 5))" }
        let work = done.isEmpty ? "the plan's first steps" : done.joined(separator: "; ")

        let spec = amended ?? desired
        let bringsSpec = kind.appliesSpec || amended != nil
        guard bringsSpec, spec != planner.initial.desired else { return work }
        let status = state.desired == spec ? "stored" : "not stored"
        return "\(work); the new spec is \(status)"
    }
}

extension Plan {
    /// Returns the plan of a later stage, without the warnings that were shown for the whole command.
    fileprivate func continuing(_ whole: Plan, asStage stage: Int) -> Plan {
        let shown = Set(whole.warnings.map(\.text))
        var plan = self
        plan.stage = stage
        plan.warnings.removeAll { shown.contains($0.text) }
        return plan
    }
}
