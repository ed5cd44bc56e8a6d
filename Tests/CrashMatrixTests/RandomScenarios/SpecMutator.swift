import ClusterModel
import TestSupport

/// Makes random changes to a spec, as a cluster's owner would.
enum SpecMutator {
    /// Returns the spec with one to three random changes.
    static func combineChanges(_ cluster: Cluster, _ generator: inout SeededGenerator) -> Cluster {
        var cluster = cluster
        for _ in 1...generator.pick([1, 2, 3]) { cluster = change(cluster, &generator) }
        return cluster
    }

    /// Returns the spec with one random change.
    static func change(_ cluster: Cluster, _ generator: inout SeededGenerator) -> Cluster {
        var cluster = cluster
        let zones = ["local-a", "local-b", "local-c"]
        let types = ["local.small", "local.medium"]
        let pool = Int.random(in: cluster.spec.pools.indices, using: &generator)
        switch Int.random(in: 0..<10, using: &generator) {
        case 0, 1, 2: cluster.spec.pools[pool].count = Int.random(in: 0...3, using: &generator)
        case 3: cluster.spec.pools[pool].instanceType = generator.pick(types)
        case 4: cluster.spec.pools[pool].update.strategy = generator.pick([.replace, .inPlace])
        case 5:
            if cluster.spec.pools.count > 1 {
                cluster.spec.pools.remove(at: pool)
            } else {
                let name = ["batch", "memory", "web"].first { name in !cluster.spec.pools.contains { $0.name == name } } ?? "more"
                cluster.spec.pools.append(
                    PoolSpec(name: name, zones: [generator.pick(zones)], count: 1, instanceType: generator.pick(types)))
            }
        case 6: cluster.spec.controlPlane.count = cluster.spec.controlPlane.count == 1 ? 3 : 1
        case 7: cluster.spec.controlPlane.instanceType = generator.pick(types)
        case 8: cluster.spec.kubernetesVersion = SupportedVersions.example
        default: cluster.spec.addons = (cluster.spec.addons ?? []).isEmpty ? [AddonSpec(name: AddonSpec.dns)] : []
        }
        return cluster
    }
}
