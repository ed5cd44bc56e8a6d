import ClusterModel
import TestSupport

/// Makes random changes to a spec, as a cluster's owner would.
enum SpecMutator {
    /// Returns the spec with one random change.
    static func change(_ cluster: Cluster, _ dice: inout SeededGenerator) -> Cluster {
        var cluster = cluster
        let zones = ["local-a", "local-b", "local-c"]
        let types = ["local.small", "local.medium"]
        let pool = Int.random(in: cluster.spec.pools.indices, using: &dice)
        switch Int.random(in: 0..<10, using: &dice) {
        case 0, 1, 2: cluster.spec.pools[pool].count = Int.random(in: 0...3, using: &dice)
        case 3: cluster.spec.pools[pool].instanceType = dice.pick(types)
        case 4: cluster.spec.pools[pool].update.strategy = dice.pick([.replace, .inPlace])
        case 5:
            if cluster.spec.pools.count > 1 {
                cluster.spec.pools.remove(at: pool)
            } else {
                let name = ["batch", "memory", "web"].first { name in !cluster.spec.pools.contains { $0.name == name } } ?? "more"
                cluster.spec.pools.append(PoolSpec(name: name, zones: [dice.pick(zones)], count: 1, instanceType: dice.pick(types)))
            }
        case 6: cluster.spec.controlPlane.count = cluster.spec.controlPlane.count == 1 ? 3 : 1
        case 7: cluster.spec.controlPlane.instanceType = dice.pick(types)
        case 8: cluster.spec.kubernetesVersion = SupportedVersions.example
        default: cluster.spec.addons = (cluster.spec.addons ?? []).isEmpty ? [AddonSpec(name: AddonSpec.dns)] : []
        }
        return cluster
    }
}
