public import ClusterModel
import Planning
import StateStore

/// Everything at once that brings a cluster to its spec: repair, update, rolling update, each on a fresh look.
public struct ReconcileCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Without `yes` it shows one plan that has every machine which the command would disrupt.
    public func callAsFunction(
        _ name: String, options: RollCluster.Options = RollCluster.Options(), yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        let planners: [(PlanningInput) throws -> Plan] = [
            { try Planner.repair($0) }, { try Planner.converge($0, intent: .update) }, { try Planner.roll($0, options.selection) },
        ]
        let run = PlanRun(
            command: .reconcile,
            planners: planners.map { planner in { open, desired, _ in try await open.plan(desired, drain: options.drain, planner) } },
            drain: options.drain, consents: options.consents, laterRoll: .lastPhase)
        return try await context.execute(run, on: name, yes: yes, preview: preview)
    }
}
