import ClusterModel

/// The number of extra and missing machines that a pool may have during a rolling update.
struct RollBudget: Equatable {
    /// The resolved value of `maxSurge`: the replacements that may exist beside their old machines.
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
        let isInPlace = update.strategy == .inPlace
        let maxSurge = update.maxSurge.count(of: count, roundingUp: true)
        let maxUnavailable = update.maxUnavailable.count(of: count, roundingUp: false)

        let usefulSurge = max(count, 1)
        // In-place updates create no extra machines.
        surge = isInPlace ? 0 : min(maxSurge, usefulSurge)

        allowed = min(maxUnavailable, count)
        if surge == 0, allowed == 0 {
            allowed = 1
        }

        let guaranteed = isInPlace ? 1 : 0
        unavailable = max(guaranteed, allowed - unhealthy)

        let isStuck = surge == 0 && unavailable == 0
        guard isStuck else { return }
        throw SlipwayError(
            .refused, at: Address(.cluster, cluster), doing: "planning to roll pool '\(pool)'",
            cause: "\(unhealthy) of its machines are not healthy, and no more than \(allowed) may be missing (maxUnavailable)",
            hint: "fix them first: \(slipway: "validate cluster \(cluster)"); or allow a surge: spec.pools[\(pool)].update.maxSurge")
    }

    /// Returns whether a machine is removed before or after its replacement is created. The styles repeat in proportion to the budget:
    /// `surge` machines get their replacements first, then `unavailable` machines are removed first, and so on.
    /// - Parameter position: The machine's place in the order of the roll, from zero.
    func style(_ position: Int) -> Swap.Style {
        let cycleLength = surge + unavailable
        let placeInCycle = position % cycleLength
        return placeInCycle < surge ? .surge : .unavailable
    }
}
