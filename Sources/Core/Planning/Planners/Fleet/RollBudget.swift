import ClusterModel

/// The number of extra and missing machines that a pool may have during a rolling update.
struct RollBudget: Equatable {
    var surge: Int
    /// The resolved value of `maxUnavailable`.
    var allowed: Int
    /// The part of `allowed` that remains after counting unhealthy machines.
    var unavailable: Int

    /// Resolves the budget. If both limits come to zero, one machine may be missing, so that progress is possible.
    /// - Parameter unhealthy: The number of machines that aren't being replaced but are out of service. They already count as missing.
    /// - Throws: `.refused` if those use up `maxUnavailable` and no surge is allowed. In-place updates never throw: they fix half-changed
    ///   machines first, and only take one out while enough others are in service.
    init(_ update: UpdateSpec, count: Int, unhealthy: Int, pool: String, cluster: String) throws {
        // In-place updates create no extra machines.
        surge = update.strategy == .inPlace ? 0 : min(update.maxSurge.count(of: count, roundingUp: true), max(count, 1))
        allowed = min(update.maxUnavailable.count(of: count, roundingUp: false), count)
        if surge == 0, allowed == 0 { allowed = 1 }
        unavailable = max(update.strategy == .inPlace ? 1 : 0, allowed - unhealthy)
        guard surge == 0, unavailable == 0 else { return }
        throw SlipwayError(
            .refused, at: Address(.cluster, cluster), doing: "planning to roll pool '\(pool)'",
            cause: "\(unhealthy) of its machines are not healthy, and no more than \(allowed) may be missing (maxUnavailable)",
            hint: "fix them first: \(slipway: "validate cluster \(cluster)"); or allow a surge: spec.pools[\(pool)].update.maxSurge")
    }

    /// Returns whether the n-th rolled machine is removed before or after its replacement is created, in proportion to the budget.
    func style(_ index: Int) -> Swap.Style { index % (surge + unavailable) < surge ? .surge : .unavailable }
}
