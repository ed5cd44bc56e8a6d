public import ClusterModel
public import Planning
import SpecFormat
import StateStore

/// Deletes a pool of workers, and leaves all other pending changes for the next update.
public struct DeletePool: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans, and with `yes` applies the plan. The pool stays in the stored spec until its machines are gone, so after a blocked drain
    /// it is still listed, and an update brings it back to its size.
    /// - Throws: `.notFound` for an unknown cluster or pool; any error from validation, planning or the run.
    public func callAsFunction(
        _ name: String, pool: String, yes: Bool, consents: Consents, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        _ = try await context.recoveredState(of: name)
        return try await context.locked(name, CommandKind.deletePool(pool).name) { session in
            let state = try await session.known()
            try Self.require(pool, in: state)
            let remaining = try Self.spec(state.desired, without: pool)
            let run = PlanRun(
                command: .deletePool(pool),
                planner: { stage in try await stage.plan { try Planner.remove($0, pool: pool) } },
                desired: { try Self.spec($0.desired, without: pool) }, consents: consents)
            let result = try await context.execute(run, in: session, yes: yes, preview: preview).finalResult
            guard yes else { return result }
            // The stored spec comes last, so that a rerun after a kill still finds the pool.
            try await session.note(.poolDeleted(pool), in: context.store)
            if remaining != state.desired { try await session.record(.desired(remaining)) }
            return result
        }
    }

    private static func require(_ pool: String, in state: ClusterState) throws {
        // The pool may have been edited out of the spec already.
        let hasMachines = state.machines.values.contains { $0.role == .worker && $0.pool == pool }
        guard hasMachines || state.desired.spec.pools.contains(where: { $0.name == pool }) else {
            throw SlipwayError(
                .notFound, at: Address(.cluster, state.name), doing: "removing the pool",
                cause: "it has no pool of workers named \(TerminalText.quoted(pool))",
                hint: "list the pools: \(slipway: "get pools \(state.name)")")
        }
    }

    private static func spec(_ cluster: Cluster, without pool: String) throws -> Cluster {
        var changed = cluster
        changed.spec.pools.removeAll { $0.name == pool }
        _ = try SpecValidation.check(changed, since: cluster)
        return try changed.merged(with: cluster)
    }
}
