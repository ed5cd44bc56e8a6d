import ClusterModel
import Planning
import SpecFormat

/// Holds a run to the plan file that it applies or resumes.
struct SavedPlanRun {
    private let file: PlanFile
    /// The record of earlier attempts, or nil on the first.
    private let started: StartedPlan?
    /// Whether an earlier run has applied the plan in full.
    private var isFinished: Bool
    /// Nil for a file without limits, whose steps are applied as they are.
    private(set) var bounds: RunBounds?

    /// - Throws: `.refused` if the file is out of date. Once a plan with limits has begun, only a change of the stored spec makes it so.
    init(_ file: PlanFile, planner: StagePlanner) async throws {
        let state = planner.initial
        let digest = try file.digest
        let notes = try await planner.open.notes()
        self.file = file
        started = notes.startedPlans?.first { $0.digest == digest }
        isFinished = started?.isFinished == true
        if let started { try await Self.checkRerun(of: file, started: started, state: state, open: planner.open) }
        guard let limits = file.plan.limits else { return }
        bounds = RunBounds(limits: limits, file: file)
        // The spec is stored before the first step, so a run that stopped earlier has changed nothing.
        guard state.begunPlan == digest, state.desired == file.desired else {
            let now = try await planner.plan(seen: planner.observe()) { _ in Plan(intent: .repair, cluster: state.identity, steps: []) }
            let changes = try file.changes(stored: state.desired, facts: now.facts)
            guard changes.isEmpty else { throw file.refusal(file.staleness(changes, stored: state.desired)) }
            return
        }
        guard let progress = notes.planProgress, progress.digest == digest else { return }
        bounds?.created = Set(progress.created)
        isFinished = isFinished || progress.isFinished
    }

    /// Returns the command to run, given what planning has just produced.
    /// - Throws: `.refused` if that isn't what the reviewer saw.
    func hold(_ command: CommandPlan) throws -> CommandPlan {
        guard let bounds else { return command.replacingOnlyStage(with: try reviewedSteps(matching: command.first)) }
        guard !command.whole.plan.isEmpty else { return command }
        guard !isFinished else { throw file.refusal("the plan has already been applied, and the cluster has changed since then") }
        // The later stages are checked when they are known.
        try bounds.check(command.first)
        return command
    }

    /// Returns the saved plan if planning again has given the same result, or what is left of it.
    private func reviewedSteps(matching planned: Planned) throws -> Plan {
        let state = planned.state
        let isBegun = try state.begunPlan == file.digest
        func refusal(_ cause: String) -> SlipwayError {
            var error = file.refusal(cause)
            if isBegun {
                let status = isFinished ? "" : "the plan was partly applied; "
                error.hint = "\(status)to make the cluster match its spec: \(slipway: "update cluster \(state.name) --yes")"
            }
            return error
        }
        if let rejection = planned.plan.rejection { throw rejection }
        if let cause = file.unreviewedLosses(of: planned.plan, seen: planned.seen) { throw refusal(cause) }
        if isBegun, file.isContinued(by: planned) { return planned.plan }
        let changes = try file.changes(stored: state.desired, facts: planned.facts)
        let steps = file.stepChanges(in: planned)
        guard changes.isEmpty, steps.isEmpty else {
            // Most of the differences would be the plan's own work.
            if let started { throw refusal("\(started.summary), and the cluster now needs steps that it doesn't have") }
            throw refusal(file.staleness(changes, steps: steps, stored: state.desired))
        }
        var plan = file.plan
        plan.outages = planned.plan.outages
        plan.volumeMoves = planned.plan.volumeMoves
        plan.pools = planned.plan.pools
        plan.consents = planned.plan.consents
        plan.startsFirst = planned.plan.startsFirst
        return plan
    }

    /// - Throws: `.refused` if running the plan again would undo what someone has done since it began.
    private static func checkRerun(of file: PlanFile, started: StartedPlan, state: ClusterState, open: OpenCluster) async throws {
        guard state.desired == file.desired else {
            let lines = SpecDiff.differences(old: file.desired, new: state.desired).map { "\n  \($0)" }
            throw file.refusal("\(started.summary), and the stored spec has changed since then:" + lines.joined())
        }
        guard state.begunPlan == started.digest else { throw file.refusal("\(started.summary), and another plan has begun since then") }
        guard started.wasStopped else { return }
        let seen = try await open.observe()
        let isStopped = seen.cloud.machines.contains { $0.status == .stopped }
        guard isStopped || !started.isFinished else { return }
        var error = file.refusal("\(started.summary), and the cluster was stopped after it began")
        if isStopped {
            error.hint = "when the cluster should run again, start it before you plan: \(slipway: "start cluster \(state.name) --yes")"
        }
        throw error
    }
}

extension CommandPlan {
    fileprivate func replacingOnlyStage(with plan: Plan) -> CommandPlan {
        var planned = first
        planned.plan = plan
        return CommandPlan(
            first: planned, whole: planned, stages: stages, limits: limits, unknown: unknown, installsRelease: installsRelease)
    }
}
