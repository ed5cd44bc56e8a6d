public import ClusterModel
import Planning

/// Makes a cluster match its spec with one plan that repairs, updates and rolls.
public struct ReconcileCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans, and with `yes` applies the plan.
    /// - Parameters:
    ///   - spec: the spec to store and apply, or nil for the stored one.
    ///   - opensToWorld: whether `spec` may open the cluster to the whole internet.
    public func callAsFunction(
        _ name: String, spec: Cluster? = nil, opensToWorld: Bool = false, options: RollCluster.Options = RollCluster.Options(), yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        let run = PlanRun(
            command: .reconcile, planner: { try await $0.plan(Planner.reconcile) },
            desired: { try spec?.merged(with: $0.desired) ?? $0.desired }, consents: options.consents,
            acceptedRisks: options.acceptedRisks.union(opensToWorld ? [.openToWorld] : []))
        return try await context.execute(run, on: name, spec: spec, yes: yes, preview: preview)
    }
}
