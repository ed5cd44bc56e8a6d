public import ClusterModel

/// Computes the desired Node object for a machine.
public enum DesiredNodes {
    public static let poolLabel = "slipway.dev/pool"
    public static let hostLabel = "slipway.dev/host"
    public static let zoneLabel = "topology.kubernetes.io/zone"
    public static let regionLabel = "topology.kubernetes.io/region"
    public static let instanceTypeLabel = "node.kubernetes.io/instance-type"

    /// Returns the desired node. Slipway's own labels and taints are applied last and override the user's.
    /// - Parameters:
    ///   - pool: The machine's pool, or nil for the control plane.
    ///   - region: The region, or nil if the cloud has none.
    public static func node(
        for machine: DesiredMachine, pool: PoolSpec?, version: KubernetesVersion, region: String? = nil
    ) -> DesiredNode {
        let gates = VersionGates(machine.version ?? version)
        var labels = pool?.labels ?? [:]
        for runtime in pool?.runtimes ?? [] { labels[runtime.label] = "true" }
        labels[poolLabel] = machine.pool
        if let host = machine.host { labels[hostLabel] = host.labelValue }
        labels[zoneLabel] = machine.zone
        labels[instanceTypeLabel] = machine.instanceType
        if let region { labels[regionLabel] = region }
        var taints = pool?.taints ?? []
        if machine.role == .controlPlane {
            for key in gates.controlPlaneLabelKeys { labels[key] = "" }
            for key in gates.controlPlaneTaintKeys {
                let taint = Taint(key: key, effect: .noSchedule)
                if !taints.contains(taint) { taints.append(taint) }
            }
        }
        return DesiredNode(podCIDR: machine.podCIDR, labels: labels, taints: taints)
    }

    /// Returns the desired node, looking up the machine's pool in the spec.
    public static func node(
        for machine: DesiredMachine, of spec: ClusterSpec, version: KubernetesVersion, region: String? = nil
    ) -> DesiredNode {
        let pool = machine.role == .worker ? spec.pools.first { $0.name == machine.pool } : nil
        var node = node(for: machine, pool: pool, version: version, region: region)
        if machine.role == .controlPlane {
            for runtime in spec.controlPlane.runtimes ?? [] { node.labels[runtime.label] = "true" }
        }
        if machine.role == .controlPlane, let taints = spec.controlPlane.taints { node.taints = taints }
        if machine.role == .controlPlane, spec.cloud.provider.traits.cloudController != nil, spec.pools.contains(where: { $0.count > 0 }) {
            node.labels[DesiredNode.excludeFromLoadBalancersLabel] = ""
        }
        return node
    }
}
