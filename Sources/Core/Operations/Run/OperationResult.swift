public import ClusterModel
public import Engine

/// An operation's plan, and the result of applying it.
public struct OperationResult: Sendable {
    public var plan: Plan
    /// The run's report, or nil if nothing was applied.
    public var report: RunReport?
    /// Whether machines differ from the spec, even if the plan is empty. Only meaningful for a preview.
    public var differsFromSpec = false
    /// Whether `--yes` would repair something in the store, even if the plan is empty. Only meaningful for a preview.
    var repairsStore = false
    /// Whether `--yes` would change something that no step of the plan shows.
    public var hasChangesWithoutSteps: Bool { repairsStore || plan.editedManifests != nil }
    /// Whether the stored spec has changes that the command leaves to an update.
    public var leavesStoredChanges = false
    /// The machines that the command created, resized and deleted. Only the last stage's result has them.
    public var machines = MachineTotals()
    /// The error with which the same command would be refused. Only meaningful for a preview.
    public var objection: SlipwayError?
    /// The flags without which the plan would be refused. Only meaningful for a preview.
    public var missingConsents: [Plan.Consent] = []

    public init(plan: Plan, report: RunReport?) {
        self.plan = plan
        self.report = report
        differsFromSpec = report == nil && plan.needsRoll == true
    }
}
