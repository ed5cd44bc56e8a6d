public import ClusterModel
public import Planning
import SpecFormat

/// Removes a pool of workers from the spec, and updates the cluster.
public struct DeletePool: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans an update without the pool, and with `yes` stores that spec and applies the plan.
    /// - Throws: `.notFound` for an unknown cluster or pool; any error from validation, planning or the run.
    public func callAsFunction(
        _ name: String, pool: String, yes: Bool, drain: DrainOverrides, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let run = PlanRun.update(drain: drain) { try Self.spec(of: $0, without: pool) }
        return try await context.execute(run, on: name, yes: yes, preview: preview).finalResult
    }

    private static func spec(of state: ClusterState, without pool: String) throws -> Cluster {
        // After an interrupted run, only the machines are left of the pool.
        let hasMachines = state.machines.values.contains { $0.role == .worker && $0.pool == pool }
        guard hasMachines || state.desired.spec.pools.contains(where: { $0.name == pool }) else {
            throw SlipwayError(
                .notFound, at: Address(.cluster, state.name), doing: "removing the pool",
                cause: "it has no pool of workers named \(TerminalText.quoted(pool))",
                hint: "list the pools: slipway get pools \(state.name)")
        }
        var changed = state.desired
        changed.spec.pools.removeAll { $0.name == pool }
        _ = try SpecValidation.check(changed)
        return changed.resolved(as: state.desired)
    }
}
