import Bootstrap
public import ClusterModel

/// A model of the node that a pool's next machine would become. Cluster-autoscaler uses it while the pool is empty.
public struct TemplateNode: Sendable, Equatable {
    public var name: String
    public var labels: [String: String]
    public var taints: [Taint]
    /// Kubernetes quantities by resource name.
    public var capacity: [String: String]
    public var allocatable: [String: String]

    public init(_ pool: PoolSpec, of cluster: Cluster, version: KubernetesVersion, type: InstanceType, architecture: Architecture) {
        let spec = cluster.spec
        let zone = pool.zones.first ?? ""
        name = MachineName.text(cluster: cluster.name, pool: pool.name, zone: zone, ordinal: 0)
        let machine = DesiredMachine(
            name: name, pool: pool.name, zone: zone, role: .worker, ordinal: 0, instanceType: type.name, podCIDR: spec.network.podCIDR)
        let definition = DesiredNodes.node(for: machine, pool: pool, version: version, region: spec.cloud.place.region)
        let ofKubelet = ["kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": architecture.rawValue]
        labels = definition.labels.merging(ofKubelet) { _, new in new }
        // The volume driver adds this label to a real node.
        if let key = spec.cloud.provider.traits.volumeZoneLabel { labels[key] = zone }
        taints = definition.taints
        let pods = NodeSettings(of: machine, in: spec).kubelet["maxPods"]?.number ?? 110
        func quantities(_ resources: ComputeResources) -> [String: String] {
            ["cpu": resources.cpuQuantity, "memory": resources.memoryQuantity, "pods": "\(pods)"]
        }
        capacity = quantities(type.resources)
        allocatable = quantities(type.allocatable(.worker, sharesHost: spec.cloud.provider.traits.sharesHost))
        guard let gibibytes = type.diskGiB ?? spec.template(of: pool.name)?.volumeSize, gibibytes > 0 else { return }
        capacity["ephemeral-storage"] = "\(gibibytes)Gi"
        // Underestimate, or a pod that only fits the template would trigger machines that it can't use.
        allocatable["ephemeral-storage"] = "\(gibibytes * 4 / 5)Gi"
    }
}
