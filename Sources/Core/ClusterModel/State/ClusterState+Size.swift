extension PoolSpec {
    /// Whether cluster-autoscaler controls the pool's size.
    public var scales: Bool { maximum != nil }
    public var largestSize: Int { maximum ?? count }
}

extension ClusterState {
    /// Returns the desired number of machines. For an autoscaled pool that is its current size, clamped to its limits. A machine and its
    /// replacement count as one.
    public func size(of pool: PoolSpec) -> Int {
        guard let maximum = pool.maximum else { return pool.count }
        let members = machines.values.filter { $0.pool == pool.name }
        let replaced = Set(members.compactMap { $0.definition.replaces })
        let present: Int = members.count { !replaced.contains($0.definition.name) }
        return max(pool.count, min(present, maximum))
    }
}
