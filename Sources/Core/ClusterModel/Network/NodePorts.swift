/// The ports that a node's services listen on.
public enum NodePorts {
    public static let api = 6443
    public static let etcdClient = 2379
    public static let etcdPeer = 2380
    /// Without TLS: `/health` and `/metrics`. On 127.0.0.1 only, unless the spec exposes metrics.
    public static let etcdMetrics = 2381
    /// Without TLS: `/healthz` and `/metrics`. On 127.0.0.1, and on the machine's address if the spec exposes it.
    public static let keeper = 9478
    public static let kubelet = 10250
    /// On 127.0.0.1 only, without TLS: `/healthz`.
    public static let kubeletHealth = 10248
    /// With TLS: `/healthz` and `/metrics`. On 127.0.0.1 only, unless the spec exposes metrics.
    public static let controllerManager = 10257
    /// With TLS: `/healthz` and `/metrics`. On 127.0.0.1 only, unless the spec exposes metrics.
    public static let scheduler = 10259
    /// On the machine's address, without TLS: `/healthz`.
    public static let proxyHealth = 10256
    /// Without TLS: `/metrics`. On 127.0.0.1, or on the machine's address if the spec exposes metrics.
    public static let proxyMetrics = 10249
    /// The default of Prometheus' node exporter, which users install.
    public static let nodeExporter = 9100
    /// The ports of MetalLB's speaker, which uses the host's network.
    public static let loadBalancerMetrics = 9120
    public static let loadBalancerHealth = 17472
}
