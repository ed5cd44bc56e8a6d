import ClusterModel
import PlanAudit
import Planning

/// A plan that may be applied, with what its guards need. Only this file can create one, and `OpenCluster.run` accepts nothing else.
struct ReviewedPlan: Sendable {
    let plan: Plan
    /// The admitted observation that the plan was based on. Nil for a delete, which reads only the cloud.
    let seen: Observation?
    let consents: Consents
    /// The baseline that the run is held to.
    var baseline: Baseline?
    /// The workers that a later stage of the command deletes.
    var leaving: Set<String> = []
    /// The workers that an earlier stage has started, and that have failed.
    var failedStarts: Set<String> = []

    fileprivate init(_ audited: AuditedPlan, of planned: Planned) {
        plan = audited.plan
        seen = planned.seen
        consents = planned.consents
    }

    /// Reviews a plan that only tidies up after another. The audit suffices, because it drains nothing that serves.
    init(cleanup planned: Planned, permissions: Permissions, baseline: Baseline?) throws {
        let audited = try AuditedPlan(planned.plan, state: planned.state, observation: planned.seen, permissions: permissions)
        self.init(audited, of: planned)
        self.baseline = baseline
    }

    /// Reviews the deletion of the whole cluster, whose store `observeForDelete` has admitted.
    init(deletion plan: Plan, state: ClusterState?, seen: CloudObservation) throws {
        let permissions = CommandKind.delete.permissions
        self.plan = try AuditedPlan(plan, state: state, observation: Observation(cloud: seen), permissions: permissions).plan
        self.seen = nil
        consents = Consents()
    }
}

/// A stage of a command that has passed the review. Storing a spec, taking an upgrade's backup and a command's own preparations all
/// require one, and only this file can create one.
struct ReviewedStage: Sendable {
    let planned: Planned
    let reviewed: ReviewedPlan
    /// Whether the stage gives a machine a release that none has yet.
    let introducesRelease: Bool

    fileprivate init(_ planned: Planned, permissions: Permissions) throws {
        let audited = try planned.audited(with: permissions)
        self.planned = planned
        reviewed = ReviewedPlan(audited, of: planned)
        introducesRelease = audited.newRelease != nil
    }
}

/// The review of a command as a whole. A preview and a run get the same one.
struct CommandReview {
    let findings: PlanChecks.Findings
    private let first: ReviewedStage

    init(of command: CommandPlan, run: PlanRun, open: OpenCluster, isPreview: Bool) async throws {
        first = try ReviewedStage(command.first, permissions: run.command.permissions)
        let checks = PlanChecks(
            open: open, run: run, planned: command.whole, next: command.first.plan, installsRelease: command.installsRelease,
            isPreview: isPreview)
        findings = try await checks.findings()
    }

    /// - Throws: the error of the first check that refuses the command or lacks a consent.
    func firstStage() throws -> ReviewedStage {
        if let objection = findings.firstObjection {
            throw objection
        }
        return first
    }
}

extension ReviewedStage {
    /// Reviews a later stage, which was planned from a new observation, and holds it to what the command has shown.
    /// - Parameter installsRelease: whether the command's checks of a new release have to be repeated for this stage.
    init(later planned: Planned, within bounds: RunBounds, run: PlanRun, open: OpenCluster, installsRelease: Bool) async throws {
        try self.init(planned, permissions: run.command.permissions)
        let checks = PlanChecks(
            open: open, run: run, planned: planned, next: planned.plan, installsRelease: installsRelease, isPreview: false)
        if let objection = try await checks.findings().firstObjection {
            throw objection
        }
        try bounds.check(planned)
    }
}

extension Planned {
    func audited(with permissions: Permissions) throws -> AuditedPlan {
        try AuditedPlan(plan, state: state, desired: desired, observation: seen, permissions: permissions)
    }
}
