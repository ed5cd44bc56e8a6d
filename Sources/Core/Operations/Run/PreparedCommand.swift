import ClusterModel
import Planning

/// A command that has been planned and reviewed. Its preview, its plan file and its run all come from this.
struct PreparedCommand {
    let target: RunTarget
    let planner: StagePlanner
    let command: CommandPlan
    let bounds: RunBounds
    let review: CommandReview
    /// The plan that users see.
    let shown: Plan

    init(_ run: PlanRun, towards desired: Cluster, target: RunTarget, open: OpenCluster, isPreview: Bool) async throws {
        self.target = target
        let initial = try await open.session.known()
        var planner = StagePlanner(
            open: open, initial: initial, desired: desired, consents: run.consents, helmTurn: run.command.helmTurn,
            isReconciling: run.command.reconciles)
        var saved: SavedPlanRun?
        if let file = run.savedPlan {
            saved = try await SavedPlanRun(file, planner: planner)
        }
        planner.protected = saved?.bounds?.protectedMachines(in: planner.initial) ?? []
        self.planner = planner

        let planned = try await CommandPlanner(run: run, planner: planner, isPreview: isPreview).plan()
        command = try saved?.hold(planned) ?? planned
        bounds = saved?.bounds ?? RunBounds(limits: command.limits)
        review = try await CommandReview(of: command, run: run, open: open, isPreview: isPreview)

        let location = await open.location(of: target.state, region: desired.spec.cloud.place.region)
        var shown = command.shown.located(on: location)
        let notes = review.findings.notes + (shown.notes ?? [])
        shown.notes = notes.isEmpty ? nil : notes.uniqued(by: \.text)
        if let warning = target.applied?.warning(for: command.whole.plan) {
            shown.warnings.append(warning)
        }
        self.shown = shown
    }
}
