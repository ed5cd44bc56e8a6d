import ClusterModel

/// A spec as the user wrote it, plus the constant defaults. Both files and flags are read into a draft.
struct ClusterDraft {
    var cluster = Cluster(
        name: "",
        spec: ClusterSpec(
            kubernetesVersion: nil, cloud: CloudSpec(provider: .local), access: AccessSpec(),
            controlPlane: ControlPlaneSpec(count: 0, zones: [], instanceType: ""), pools: [.blank],
            network: NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR), assets: AssetsSpec(),
            deletionProtection: SpecDefaults.deletionProtection))
    /// The fields that the user set.
    var given: Set<FieldPath> = []

    /// The cluster, with omitted values derived from other fields.
    var filled: Cluster {
        var cluster = cluster
        var spec = cluster.spec
        let provider = spec.cloud.provider
        let cloud = provider.traits
        if !given.contains(.controlPlaneZones) { spec.controlPlane.zones = cloud.defaultZones }
        let zones = spec.controlPlane.zones
        if !given.contains(.controlPlaneCount) { spec.controlPlane.count = SpecDefaults.controlPlaneCount(zones: zones.count) }
        if !given.contains(.controlPlaneInstanceType) { spec.controlPlane.instanceType = cloud.defaultInstanceType }
        for index in spec.pools.indices {
            let path = FieldPath.pools.index(index)
            if !given.contains(path.field("zones")) { spec.pools[index].zones = zones }
            if !given.contains(path.field("count")) {
                spec.pools[index].count = spec.pools[index].minimum ?? SpecDefaults.poolCount(zones: spec.pools[index].zones.count)
            }
            if !given.contains(path.field("instanceType")) { spec.pools[index].instanceType = cloud.defaultInstanceType }
        }
        if cloud.listsHosts { HostsFormat.fillMachines(of: &spec, given: given) }
        for (index, pool) in spec.pools.enumerated() where pool.scales && pool.minimum == nil { spec.pools[index].minimum = pool.count }
        spec.cloud = provider.format.filled(spec, given: given)
        cluster.spec = spec
        return cluster
    }
}
