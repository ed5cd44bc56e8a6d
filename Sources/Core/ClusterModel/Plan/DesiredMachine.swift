/// The desired configuration of a machine, without its secrets.
public struct DesiredMachine: Codable, Sendable, Hashable {
    public var name: String
    public var pool: String
    public var zone: String
    public var role: MachineRole
    public var ordinal: Int
    public var instanceType: String
    /// The purchasing option, or nil for on-demand.
    public var market: MachineMarket?
    /// This machine's share of the pod range.
    public var podCIDR: IPv4CIDR
    /// The name of the machine that this one replaces.
    public var replaces: String?
    /// The Kubernetes release, or nil for the spec's release. It is set during an upgrade.
    public var version: KubernetesVersion?
    /// The existing host, with login defaults filled in. Nil on clouds that create machines.
    public var host: HostSpec?

    public init(
        name: String, pool: String, zone: String, role: MachineRole, ordinal: Int, instanceType: String, market: MachineMarket? = nil,
        podCIDR: IPv4CIDR
    ) {
        self.name = name
        self.pool = pool
        self.zone = zone
        self.role = role
        self.ordinal = ordinal
        self.instanceType = instanceType
        self.market = market
        self.podCIDR = podCIDR
    }
}

/// The desired state of a node in the Kubernetes API.
public struct DesiredNode: Codable, Sendable, Equatable {
    /// Keeps pods off a new node. It is removed as the last step of admission.
    public static let startupTaint = Taint(key: "slipway.dev/starting", effect: .noSchedule)
    /// Marks nodes that are about to be replaced, so that new pods prefer other nodes.
    public static let leavingTaint = Taint(key: "slipway.dev/leaving", effect: .preferNoSchedule)
    /// Records which run of Slipway cordoned the node.
    public static let cordonAnnotation = "slipway.dev/cordoned-by"
    /// Excludes a node from Service load balancers, whatever the label's value. A cordon doesn't do that.
    public static let excludeFromLoadBalancersLabel = "node.kubernetes.io/exclude-from-external-load-balancers"
    /// The value of `excludeFromLoadBalancersLabel` on nodes that are about to be removed. Any other value is permanent.
    public static let leavingValue = "leaving"
    /// The value of `excludeFromLoadBalancersLabel` on spot instances that AWS is about to reclaim. The machine sets it
    /// (`templates/node/spot-notice.sh`).
    public static let spotNoticeValue = "spot-notice"

    /// These annotations list the label keys and the taints that Slipway set on a node. Slipway removes those when the spec drops them, and
    /// leaves all others alone.
    public static let labelsAnnotation = "slipway.dev/labels"
    public static let taintsAnnotation = "slipway.dev/taints"

    public var podCIDR: IPv4CIDR
    public var labels: [String: String]
    /// The taints, excluding the startup taint.
    public var taints: [Taint]
    /// Labels and taints that users set on the replaced node. Slipway copies them but doesn't manage them, so users can remove them.
    public var kept: CustomNodeMetadata?

    public init(podCIDR: IPv4CIDR, labels: [String: String], taints: [Taint], kept: CustomNodeMetadata? = nil) {
        self.podCIDR = podCIDR
        self.labels = labels
        self.taints = taints
        self.kept = kept
    }
}

/// The systemd units that Slipway installs and manages.
public enum NodeService: String, Codable, Sendable, CaseIterable {
    case apiAddress = "slipway-api-address"
    case podBridge = "slipway-pod-bridge"
    case containerd
    case etcd
    case apiserver = "kube-apiserver"
    case controllerManager = "kube-controller-manager"
    case scheduler = "kube-scheduler"
    /// The timer for etcd backups.
    case etcdBackup = "slipway-etcd-backup"
    case proxy = "kube-proxy"
    case kubelet

    /// The systemd unit.
    public var unit: String { "\(rawValue).\(self == .etcdBackup ? "timer" : "service")" }

    /// The services that any node may have, in start order. `NetworkSpec.nodeServices` has those of a cluster.
    public static let node: [NodeService] = [.podBridge, .containerd, .proxy, .kubelet]
    /// The additional services of a control plane node, in start order.
    public static let controlPlane: [NodeService] = [.etcd, .apiserver, .apiAddress, .controllerManager, .scheduler, .etcdBackup]
}

/// Encodes a dictionary keyed by service as a JSON object, so that equal values produce equal bytes.
extension NodeService: CodingKeyRepresentable {}
