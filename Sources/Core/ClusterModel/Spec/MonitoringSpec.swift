/// The settings for a monitoring system that runs in the cluster.
public struct MonitoringSpec: Codable, Sendable, Hashable {
    /// Whether pods can scrape etcd, the scheduler, the controller manager and kube-proxy.
    public var controlPlane = false

    public init(controlPlane: Bool = false) { self.controlPlane = controlPlane }
}

extension ClusterSpec {
    public var exposesMetrics: Bool { monitoring?.controlPlane == true }

    /// Returns the ports of a role's machines that the cluster may scrape, besides those of the API server and kubelet.
    public func metricsPorts(on role: MachineRole) -> [Int] {
        guard exposesMetrics, role.isNodeRole else { return [] }
        return (role == .controlPlane ? [NodePorts.etcdMetrics, NodePorts.controllerManager, NodePorts.scheduler] : [])
            + (network.runsKubeProxy ? [NodePorts.proxyMetrics] : []) + [NodePorts.nodeExporter]
    }
}
