public import ClusterModel

/// Paths on a node, defined in one place so that drivers, scripts and units agree.
public enum NodePaths {
    /// The folder of the Kubernetes binaries, such as `/opt/slipway/bin/kubelet`.
    public static let binaries = "/opt/slipway/bin"
    /// The file that lists the installed versions (see `NodeBinaries`). It is written last, so it also marks a complete installation.
    public static let binariesVersion = "/opt/slipway/bin/.version"
    /// The folder with a file for each add-on image that Slipway imported. The file contains the image's name.
    public static let imageRecords = "/opt/slipway/images"
    public static let scripts = "/opt/slipway/libexec"
    public static let slipway = "/etc/slipway"
    public static let units = "/etc/systemd/system"
    public static let kubernetes = "/etc/kubernetes"
    public static let pki = "/etc/kubernetes/pki"
    public static let etcdPKI = "/etc/kubernetes/pki/etcd"
    /// The parent of etcd's `member` folder.
    public static let etcdData = "/var/lib/etcd"
    public static let kubeletPKI = "/var/lib/kubelet/pki"
    public static let auditLog = "/var/log/kubernetes/audit.log"
    public static let containerdSocket = "/run/containerd/containerd.sock"
    /// Machine-specific values (`MachineFact`) that the machine's own setup writes as `NAME=value` lines for systemd. The file is absent if
    /// the machine needs none.
    public static let machineFacts = "/run/slipway/machine.env"

    /// Returns the path of a CA's certificate.
    public static func authority(_ name: CAName) -> String {
        switch name {
        case .kubernetes: "\(pki)/ca.crt"
        case .etcd: "\(etcdPKI)/ca.crt"
        case .frontProxy: "\(pki)/front-proxy-ca.crt"
        }
    }

    static func script(_ name: String) -> String { "\(scripts)/\(name)" }
    static func unit(_ name: String) -> String { "\(units)/\(name)" }
}

/// Names of the values in `NodePaths.machineFacts`.
public enum MachineFact: String, CaseIterable, Sendable {
    /// The parent cgroup of kubelet's pods, such as `/demo-nodes-a-1`. Empty means the root.
    case cgroupRoot = "CGROUP_ROOT"
    /// The cgroup driver, `systemd` (the default) or `cgroupfs`.
    case cgroupDriver = "CGROUP_DRIVER"
    /// Resources that kubelet must not offer, such as `cpu=2,memory=14Gi`: the part of the host beyond the machine's instance type.
    case systemReserved = "SYSTEM_RESERVED"
}
