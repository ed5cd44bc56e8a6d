import Bootstrap
import ClusterModel

/// All that a node puts on its host's disk. What is there at the claim is kept, and put back at the end.
enum NodeFootprint {
    static let nodeUnits =
        (NodeService.node + NodeService.controlPlane).filter { $0 != .apiAddress }.map(\.unit)
        + ["slipway-api-watch.service", "slipway-etcd-backup.service"]
    static let networkUnits = [
        "slipway-pod-tunnel.timer", "slipway-pod-tunnel.service", "slipway-api-proxy.socket", "slipway-api-proxy.service",
    ]

    /// Patterns of the shell. The API's audit log is not among them: it stays.
    static let paths =
        (nodeUnits + networkUnits).flatMap { ["\(NodePaths.units)/\($0)*", "\(NodePaths.units)/*.wants/\($0)"] } + [
            NodePaths.kubernetes, "/etc/cni", "/etc/containerd", "/etc/crictl.yaml", "/etc/systemd/logind.conf.d/99-kubelet.conf",
            "/opt/slipway", "/opt/cni", "/opt/containerd", "/usr/libexec/kubernetes",
            "/usr/local/bin/ctr", "/usr/local/bin/crictl", "/usr/local/bin/etcdctl", "/usr/local/bin/etcdutl",
            NodePaths.etcdData, "/var/lib/kubelet", "/var/lib/containerd", "/var/lib/cni", "/var/lib/dockershim", "/var/lib/slipway/etcd-*",
            "/var/lib/systemd/timers/stamp-slipway-*", "/var/log/pods", "/var/log/containers",
            "/run/containerd", "/run/nri", "/run/kubernetes", "/run/slipway/containerd.toml", "/run/slipway/resolv.conf",
            "/run/slipway/egress", "/run/slipway/api-restarts", "/run/slipway/incoming.*",
        ]

    /// Folders that others use, too. They go if they were not there before, and are empty.
    static let parents = [
        "/etc/systemd/logind.conf.d", "\(NodePaths.units)/sockets.target.wants", "\(NodePaths.units)/timers.target.wants", "/usr/libexec",
        "/var/lib/slipway", "/run/slipway", "/run/netns",
    ]

    static let environment = [("PATHS", paths.joined(separator: " ")), ("PARENTS", parents.joined(separator: " "))]
}
