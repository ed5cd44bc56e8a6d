import ClusterModel

/// Rules for pools whose size cluster-autoscaler decides.
extension SpecRules {
    mutating func checkScaling(of pool: PoolSpec, at path: FieldPath) {
        let (minPath, maxPath) = (path.field("min"), path.field("max"))
        guard let maximum = pool.maximum else {
            if pool.minimum != nil { error(minPath, "a pool without max does not scale", "add max, or write count") }
            return
        }
        if !cloud.makesMachines {
            error(maxPath, "pools of hosts do not scale", "leave out min and max, and change count", related: [.provider])
        } else if let minimum = pool.minimum, minimum != pool.count {
            error(path.field("count"), "a pool that scales has min in the place of count", "leave out count", related: [minPath])
        } else if maximum < max(1, pool.count) {
            error(
                maxPath, "max is \(maximum), and the pool has at least \(pool.count)", "\(max(1, pool.count)) or more", related: [minPath])
        } else if spec.pools.allSatisfy({ $0.count == 0 }) {
            // Add-ons are placed by the spec, and would be made for a cluster without workers.
            error(maxPath, "all pools may be empty at once, and add-ons need a worker", "min: 1 in one of them", related: [minPath])
        } else if pool.zones.count > 1 {
            warning(maxPath, "cluster-autoscaler takes all nodes of a pool as alike, and cannot choose a zone", "one pool for each zone")
        }
    }
}
