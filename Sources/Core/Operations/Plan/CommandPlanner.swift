import ClusterModel
import Drivers
import PlanAudit
import Planning

/// Plans a whole command from one observation: the first stage exactly, and each later one against a `Prediction`.
struct CommandPlanner {
    let run: PlanRun
    let planner: StagePlanner
    let isPreview: Bool

    private var open: OpenCluster { planner.open }
    private var desired: Cluster { planner.desired }

    /// The later stages of a command.
    private struct Outlook {
        var plans: [Plan] = []
        /// The intent of the command's own planner.
        var intent: Plan.Intent?
        var introducesRelease = false
        /// Why the stages after `plans` can't be planned.
        var obstacle: SlipwayError?
    }

    func plan() async throws -> CommandPlan {
        var (first, stages) = try await firstStage()
        if try await awaitRestartedApplications(before: first) { (first, stages) = try await firstStage() }
        var outlook = try await predict(after: first, in: stages)
        stages.leaving = leavingWorkers(in: outlook, after: first)
        if !stages.unrepaired(in: first).isEmpty, let again = try await stages.plan(with: planner(reusing: first)) {
            first = again
            outlook = try await predict(after: first, in: stages)
        }
        first.plan.warnings += try await permissionWarnings(for: first)
        let annotated = try await planner.annotating(first, isPreview: isPreview)
        let whole = outlook.plans.isEmpty ? annotated : try await combine(first, annotated: annotated.plan, with: outlook)
        let introducesRelease = try annotated.audited(with: run.command.permissions).newRelease != nil || outlook.introducesRelease
        return CommandPlan(
            first: annotated, whole: whole, stages: stages, limits: PlanLimits(allowing: whole, ofWhichExact: annotated.plan),
            unknown: unknown(after: first, outlook: outlook), installsRelease: introducesRelease || run.command == .upgrade)
    }

    private func planner(reusing planned: Planned) -> StagePlanner {
        var planner = planner
        planner.observation = planned.seen
        return planner
    }

    // MARK: The first stage

    /// Plans the first stage, and returns it with the stages that the command needs in the cluster's present condition.
    private func firstStage() async throws -> (Planned, Stages) {
        var stages = Stages([Stages.Stage(planner: run.planner, command: run.command)])
        if let opening = run.opening, let opened = try await opened(by: opening, before: stages, with: planner) { return opened }
        var planner = planner
        // Observing first keeps its errors apart from the planner's refusals.
        if run.command.reconciles { planner.observation = try await open.observeWithoutWorkload() }
        let planned: Planned
        do {
            planned = try await run.planner(planner)
        } catch let error as SlipwayError where run.command.reconciles && [.refused, .unreachable].contains(error.code) {
            // A roll includes every repair, but it may need more healthy machines before it can begin.
            guard let repaired = try await opened(by: Self.repair, before: stages, with: planner) else { throw error }
            return repaired
        }
        guard try await startsWithStoredSpec(planned) else {
            if run.command.appliesSpec, run.command != .restore {
                try await ReleaseChecks(open: open, desired: desired).refuseEtcdUpgradeWhileStopped(planned.state, seen: planned.seen)
            }
            return (planned, stages)
        }
        stages.prepend(Stages.Stage(planner: Self.start, command: run.command, formerSpec: planned.state.desired))
        return (try await stages.plan(with: self.planner(reusing: planned)) ?? planned, stages)
    }

    /// Only ready pods are protected, so a plan that can end pods waits for those that an interrupted start has left starting.
    /// - Returns: whether there were any.
    private func awaitRestartedApplications(before first: Planned) async throws -> Bool {
        guard run.command.awaitsApplications, first.plan.mayEndPods, first.seen.cluster.api.status == .ready else { return false }
        let running = first.seen.machines(where: \.runsPods)
        let pods = (first.seen.cluster.workload?.pods ?? []).filter { running.contains($0.node ?? "") }.byApplication
        let starting = pods.filter { !$0.value.contains(where: \.isServing) && $0.value.contains(where: \.isStarting) }
        guard !starting.isEmpty, let stopped = try await open.notes().stoppedApplications else { return false }
        let awaited = stopped.filter { starting[$0] != nil }
        guard !awaited.isEmpty else { return false }
        let names = TerminalText.listed(awaited.map(\.description), atMost: 3)
        open.context.say("waiting for applications that ran before the cluster was stopped: \(names)")
        let nodes = Set(awaited.flatMap { starting[$0] ?? [] }.compactMap(\.node))
        await ApplicationWatch(open: open, command: run.command, desired: desired, consents: run.consents).awaitStartingPods(on: nodes)
        return true
    }

    /// Returns nil if the opening stage has nothing to do.
    private func opened(by opening: @escaping PlanRun.PlanMaker, before rest: Stages, with planner: StagePlanner) async throws -> (
        Planned, Stages
    )? {
        var stages = rest
        stages.prepend(Stages.Stage(planner: opening, command: run.command))
        guard let planned = try await stages.plan(with: planner), !planned.plan.isEmpty || planned.plan.isDeferred else { return nil }
        return (planned, stages)
    }

    private static func repair(_ stage: StagePlanner) async throws -> Planned {
        try await stage.plan { try Planner.repair($0).withoutRollAdvice }
    }

    /// Its warnings are about what a start alone leaves undone, and the next stage does that.
    private static func start(_ stage: StagePlanner) async throws -> Planned {
        var planned = try await stage.plan { try Planner.start($0) }
        planned.plan.warnings = []
        return planned
    }

    /// Returns whether a stopped cluster is started as it was. The new spec can then be reviewed against its pods before it is stored.
    private func startsWithStoredSpec(_ planned: Planned) async throws -> Bool {
        let state = planned.state
        guard run.command.mayStartWithStoredSpec, planned.isStopped, planned.plan.isDeferred, state.desired != desired else { return false }
        // In these cases, the cluster may start only with the new spec.
        let changesAccess = desired.spec.access != state.desired.spec.access || state.place(towards: desired) != state.place
        guard !changesAccess, !planned.plan.isDeferred(by: .controlPlaneResize), state.restoring == nil else { return false }
        let applied = try await AppliedSpec.read(for: state, in: open.context.store)
        return applied.cluster == state.desired && !applied.isUnfinished
    }

    private func permissionWarnings(for first: Planned) async throws -> [Advice] {
        guard first.state.network == nil, first.state.machines.isEmpty, !first.plan.newMachines.isEmpty else { return [] }
        return try await open.cloud.checks.checkPermissions(toCreate: desired, as: first.state.identity).map(Advice.init(text:))
    }

    // MARK: The later stages

    /// Plans each later stage against what the earlier ones leave.
    /// - Throws: the refusal of a later stage, if the observation leaves no doubt about it.
    private func predict(after first: Planned, in all: Stages) async throws -> Outlook {
        var stages = all
        if let laterRun = run.laterRun { stages.append(laterRun) }
        var outlook = Outlook()
        let continues = !stages.isAtLastStage || first.plan.isDeferred && !run.command.hasFixedSteps
        guard continues else { return outlook }
        var planner = planner
        var prediction = Prediction(state: first.state, seen: try await planner.addingWorkload(to: first.seen))
        var planned = first
        do {
            while let stage = stages.current {
                try prediction.apply(planned.plan, of: stage, towards: desired)
                try stages.advance(after: planned)
                planner.prediction = prediction
                guard let next = try await stages.plan(with: planner), let command = stages.current?.command else { break }
                if try next.audited(with: command.permissions).newRelease != nil { outlook.introducesRelease = true }
                if !all.isAtLastStage, stages.isAtLastStage, run.laterRun == nil { outlook.intent = outlook.intent ?? next.plan.intent }
                outlook.plans.append(next.plan)
                planned = next
            }
        } catch let error as SlipwayError where ![.invalidSpec, .tryAgain].contains(error.code) && !first.knowsLaterStages {
            // The prediction assumes that everything starts, so the run would refuse too. The stored spec can still start the cluster.
            if error.code == .refused, run.command != .restore, first.isStopped, first.state.desired != desired { throw error }
            // A wrong assumption must not block the repair of a cluster that is down.
            outlook.obstacle = error
        }
        return outlook
    }

    private func leavingWorkers(in outlook: Outlook, after first: Planned) -> Set<String> {
        let deleted = Set(outlook.plans.flatMap { $0.targets(of: .deleteMachine) })
        let workers = deleted.filter { first.state.machines[$0]?.role == .worker }
        // Until a later run replaces a worker that serves, it needs what this run delivers.
        return run.laterRun == nil ? workers : workers.subtracting(first.seen.machines(where: \.runsPods))
    }

    private func combine(_ first: Planned, annotated: Plan, with outlook: Outlook) async throws -> Planned {
        var seen = try await planner.addingWorkload(to: first.seen)
        // A backup has other pods.
        if first.plan.takesClusterDown { seen.cluster.workload = nil }
        let loaded = try await open.clients.objects.loading(into: desired)
        var plan = first.plan.followed(by: outlook.plans, areCertain: first.knowsLaterStages)
        plan.intent = outlook.intent ?? plan.intent
        if plan.needsRoll != true { plan = plan.withoutRollAdvice }
        var whole = Planned(plan: plan, desired: loaded, state: first.state, seen: seen, facts: first.facts, consents: first.consents)
        whole.plan = try await planner.annotator(for: whole, isPreview: isPreview).annotate(plan, combining: [annotated] + outlook.plans)
        return whole
    }

    private func unknown(after first: Planned, outlook: Outlook) -> [String] {
        var unknown: [String] = []
        let continues = !outlook.plans.isEmpty || outlook.obstacle != nil
        if continues, !first.knowsLaterStages, run.command != .restore {
            let deferrals = first.plan.deferrals ?? []
            let isAPIDown = first.seen.cluster.api.status != .ready
            unknown = (isAPIDown && !deferrals.contains(.bastion) ? [.apiDown] : deferrals).map(\.explanation)
        }
        if let error = outlook.obstacle, run.command != .restore {
            unknown.append("the rest isn't possible yet: \(error.cause)\(error.hint.map { "; \($0.text)" } ?? "")")
        }
        if run.command == .restore, continues { unknown.append(Deferral.restore.explanation) }
        return (unknown + run.unplanned).uniqued()
    }
}

extension Planned {
    /// Whether all control plane machines are stopped.
    fileprivate var isStopped: Bool {
        let controlPlane = Set(state.machines.controlPlane.map(\.name))
        return !controlPlane.isEmpty && seen.machines { $0.power == .stopped }.isSuperset(of: controlPlane)
    }

    /// Whether enough was observed to plan the later stages without assumptions. A cluster that doesn't exist yet has nothing to observe.
    var knowsLaterStages: Bool {
        state.machines.isEmpty && !state.etcd.isInitialised || Prediction.isCertain(from: seen) && !plan.takesClusterDown
    }
}

extension Prediction {
    /// Applies a stage's plan, with what the run records before and after it.
    fileprivate mutating func apply(_ plan: Plan, of stage: Stages.Stage, towards desired: Cluster) throws {
        if stage.formerSpec == nil {
            if state.desired != desired { record(.desired(desired)) }
            if let change = stage.command.rollRecord(before: plan, in: state) { record(change) }
        }
        try apply(plan)
        if let change = stage.command.rollRecord(after: plan, in: state) { record(change) }
    }
}
