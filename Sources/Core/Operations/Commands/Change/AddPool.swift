public import ClusterModel
import SpecFormat

/// Adds a pool of workers, and leaves all other pending changes for the next update.
public struct AddPool: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameters:
    ///   - spec: `basis` with the pool.
    ///   - basis: the stored spec, as the caller read it.
    /// - Throws: `.tryAgain` if the stored spec is no longer `basis`; `.refused` if the pool depends on a pending change; any error from
    ///   planning or the run.
    public func callAsFunction(
        _ pool: String, in spec: Cluster, basis: Cluster, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let address = Address(.cluster, spec.name)
        var amendment = Amendment { stored in
            guard stored == basis else {
                throw SlipwayError(
                    .tryAgain, at: address, doing: "changing the spec", cause: "another command has just changed it",
                    hint: "run the same command again")
            }
            stored = try spec.merged(with: basis)
        } copy: { edited, applied in
            let before = applied
            let added = edited.spec.pools.filter { $0.name == pool }
            // A rerun finds the pool in both specs.
            if !applied.spec.poolNames.contains(pool) { applied.spec.pools += added }
            guard added.allSatisfy(applied.spec.pools.contains), (try? SpecValidation.check(applied, since: before)) != nil else {
                throw SlipwayError(
                    .refused, at: address, doing: "adding the pool", cause: "it depends on changes that are stored, but not applied yet",
                    hint: "review and apply them first: \(slipway: "update cluster \(spec.name)", isPreparation: true)")
            }
        }
        amendment.pools = [pool]
        return try await context.execute(PlanRun(amendment), on: spec.name, yes: yes, preview: preview).finalResult
    }
}
