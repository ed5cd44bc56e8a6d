extension PoolSpec {
    /// Whether cluster-autoscaler decides its size.
    public var scales: Bool { maximum != nil }
    public var largestSize: Int { maximum ?? count }
}

extension ClusterState {
    /// How many machines a pool should have. One that scales should have those that it has, within its limits. A machine and its
    /// successor count as one.
    public func size(of pool: PoolSpec) -> Int {
        guard let maximum = pool.maximum else { return pool.count }
        let members = machines.values.filter { $0.pool == pool.name }
        let replaced = Set(members.compactMap { $0.design.replaces })
        let present: Int = members.count { !replaced.contains($0.design.name) }
        return max(pool.count, min(present, maximum))
    }
}
