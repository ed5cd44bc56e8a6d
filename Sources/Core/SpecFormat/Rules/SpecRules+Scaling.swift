import ClusterModel

/// Rules for autoscaled pools.
extension SpecRules {
    mutating func checkScaling(of pool: PoolSpec, at path: FieldPath) {
        let minPath = path.field("min")
        let maxPath = path.field("max")
        guard let maximum = pool.maximum else {
            if pool.minimum != nil { error(minPath, "a pool without max does not scale", "add max, or write count") }
            return
        }
        if let hosts = pool.hosts, maximum > hosts.count {
            error(
                maxPath, "a max of \(maximum) is more than the \(TerminalText.counted(hosts.count, "host")) in the list",
                "list more hosts, or \(hosts.count) or less", related: [path.field("hosts")])
        } else if let minimum = pool.minimum, minimum != pool.count {
            error(path.field("count"), "a pool that scales uses min instead of count", "leave out count", related: [minPath])
        } else if maximum < max(1, pool.count) {
            error(
                maxPath, "max is \(maximum), and the pool has at least \(pool.count)", "\(max(1, pool.count)) or more", related: [minPath])
        } else if !cloud.createsMachines, pool.count == 0 {
            error(
                minPath, "a pool of hosts cannot grow from zero: only a node tells cluster-autoscaler how large they are", "min: 1",
                related: [maxPath])
        } else if spec.pools.allSatisfy({ $0.count == 0 }) {
            // Add-ons are placed according to the spec, and would be rendered for a cluster without workers.
            error(maxPath, "all pools may be empty at once, and add-ons need a worker", "min: 1 in one of them", related: [minPath])
        } else if pool.zones.count > 1 {
            warning(
                maxPath, "cluster-autoscaler treats all nodes of a pool as identical, and cannot choose a zone", "one pool for each zone")
        }
    }
}
