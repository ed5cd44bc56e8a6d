public import ClusterModel
public import Engine

/// An operation's plan, and the result of applying it.
public struct OperationResult: Sendable {
    public var plan: Plan
    /// The run's report, or nil if nothing was applied.
    public var report: RunReport?

    public init(plan: Plan, report: RunReport?) {
        self.plan = plan
        self.report = report
    }
}
