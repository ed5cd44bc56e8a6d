import Bootstrap
import ClusterModel

/// Everything that a node writes to its host's disk. Existing files are saved when the host is claimed and restored on release.
struct NodeFootprint {
    private static let networkUnits = [
        "slipway-pod-tunnel.timer", "slipway-pod-tunnel.service", "slipway-api-proxy.socket", "slipway-api-proxy.service",
        FloatingAddress.unit, HostFirewall.unit,
    ]

    /// The name sorts after the host's own files, so its values win.
    static let kernelSettings = "/etc/sysctl.d/zz-slipway.conf"

    /// Folders shared with other software. They are removed only if they are empty and didn't exist before.
    static let parents = [
        "/etc/systemd/logind.conf.d", "\(NodePaths.units)/sockets.target.wants", "\(NodePaths.units)/timers.target.wants", "/usr/libexec",
        "\(NodePaths.units)/kubelet.service.d", "\(NodePaths.units)/kube-apiserver.service.wants", "/var/lib/slipway", "/run/slipway",
        "/run/netns",
    ]

    private let role: MachineRole

    /// The role matters because an etcd on a worker belongs to the host's owner.
    init(_ role: MachineRole) { self.role = role }

    private var units: [String] {
        let controlPlane =
            NodeService.controlPlane.filter { $0 != .apiAddress }.map(\.unit) + [
                "slipway-api-watch.service", "slipway-etcd-backup.service", "slipway-keeper.service",
            ]
        return NodeService.node.map(\.unit) + (role == .controlPlane ? controlPlane : [])
    }

    /// The node's paths, as shell patterns. The API server's audit log is left out so that it is kept.
    var paths: [String] {
        let unitFiles = (units + Self.networkUnits).flatMap { unit in
            ["", ".new", ".slipway-new"].map { "\(NodePaths.units)/\(unit)\($0)" } + ["\(NodePaths.units)/*.wants/\(unit)"]
        }
        let node = [
            NodePaths.kubernetes, "/etc/cni", "/etc/containerd", "/etc/crictl.yaml", "/etc/systemd/logind.conf.d/99-kubelet.conf",
            "/opt/slipway", "/opt/cni", "/opt/containerd", "/usr/libexec/kubernetes", "/usr/local/bin/ctr", "/usr/local/bin/crictl",
            "/var/lib/kubelet", "/var/lib/containerd", "/var/lib/cni", "/var/lib/dockershim", "/var/log/pods", "/var/log/containers",
            "/run/containerd", "/run/nri", "/run/kubernetes", "/run/slipway/containerd.toml", "/run/slipway/resolv.conf",
            "/run/slipway/egress", "/run/slipway/setup.*", "/run/slipway/incoming.*", "/etc/systemd/logind.conf.d/zz-slipway.conf",
            "/run/slipway/kubelet.d", "/run/slipway/network-gate-passed", "\(Self.kernelSettings)*",
        ]
        let controlPlane = [
            "/usr/local/bin/etcdctl", "/usr/local/bin/etcdutl", NodePaths.etcdData, "/var/lib/slipway/etcd-*",
            "/var/lib/systemd/timers/stamp-slipway-*", "/run/slipway/api-restarts", "/run/slipway/keeper", "/run/slipway/autoscaler",
            "\(NodePaths.units)/kubelet.service.d/slipway-keeper.conf*",
        ]
        return unitFiles + node + (role == .controlPlane ? controlPlane : [])
    }

    /// Variables for the scripts that claim, stop and release a host.
    var environment: [(String, String)] {
        [("ROLE", [role.rawValue]), ("UNITS", units), ("NETWORK_UNITS", Self.networkUnits), ("PATHS", paths), ("PARENTS", Self.parents)]
            .map { ($0, $1.joined(separator: " ")) }
    }
}
