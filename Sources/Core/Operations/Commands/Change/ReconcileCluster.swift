public import ClusterModel
import Planning

/// Makes a cluster match its spec with a repair, an update and a rolling update, each planned from a fresh observation.
public struct ReconcileCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Without `yes`, shows one plan with every machine that the command would disrupt.
    /// - Parameters:
    ///   - spec: the spec to store and apply, or nil for the stored one.
    ///   - opensToWorld: whether `spec` may open the cluster to the whole internet.
    public func callAsFunction(
        _ name: String, spec: Cluster? = nil, opensToWorld: Bool = false, options: RollCluster.Options = RollCluster.Options(), yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        let planners: [(PlanningInput) throws -> Plan] = [
            { try Planner.repair($0).withoutRollAdvice }, { try Planner.converge($0, intent: .update).withoutRollAdvice },
            { try Planner.roll($0, options.selection) },
        ]
        let run = PlanRun(
            command: .reconcile,
            planners: planners.map { planner in { open, desired, _ in try await open.plan(desired, drain: options.drain, planner) } },
            desired: { try spec?.merged(with: $0.desired) ?? $0.desired }, drain: options.drain,
            acceptedRisks: options.acceptedRisks.union(opensToWorld ? [.openToWorld] : []), laterRoll: .lastPhase)
        return try await context.execute(run, on: name, spec: spec, yes: yes, preview: preview)
    }
}
