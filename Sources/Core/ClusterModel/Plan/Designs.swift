/// A machine to be made, without its secrets.
public struct MachineDesign: Codable, Sendable, Hashable {
    public var name: String
    public var pool: String
    public var zone: String
    public var role: MachineRole
    public var ordinal: Int
    public var instanceType: String
    /// Nil: at the cloud's usual price.
    public var market: MachineMarket?
    /// The part of the pod range that is this machine's.
    public var podCIDR: IPv4CIDR
    /// The machine whose place it takes.
    public var replaces: String?
    /// The Kubernetes release; nil for the spec's. Set while a cluster goes from one release to another.
    public var version: KubernetesVersion?
    /// The host that it is, with its whole login. Nil where the cloud makes machines.
    public var host: HostSpec?

    public init(
        name: String, pool: String, zone: String, role: MachineRole, ordinal: Int, instanceType: String, market: MachineMarket? = nil,
        podCIDR: IPv4CIDR, replaces: String? = nil
    ) {
        self.name = name
        self.pool = pool
        self.zone = zone
        self.role = role
        self.ordinal = ordinal
        self.instanceType = instanceType
        self.market = market
        self.podCIDR = podCIDR
        self.replaces = replaces
    }
}

/// What a node is to look like in the Kubernetes API.
public struct NodeDesign: Codable, Sendable, Equatable {
    /// Lifted last: a node that has it accepts no pods.
    public static let startupTaint = Taint(key: "slipway.dev/starting", effect: .noSchedule)
    /// On nodes that are about to be replaced: new pods rather go elsewhere.
    public static let leavingTaint = Taint(key: "slipway.dev/leaving", effect: .preferNoSchedule)
    /// On nodes that Slipway cordoned: the run that did.
    public static let cordonAnnotation = "slipway.dev/cordoned-by"
    /// Keeps the load balancers of Services off a node, whatever its value: a cordon does not.
    public static let unbalancedLabel = "node.kubernetes.io/exclude-from-external-load-balancers"
    /// Its value on nodes that are about to leave. Any other one is there to stay.
    public static let leavingValue = "leaving"
    /// Its value on spot instances that AWS is about to take back. The machine writes it itself (`node-spot-notice.sh`).
    public static let noticeValue = "spot-notice"

    /// On every node: the keys of the labels, and the taints, that Slipway put there. What leaves the spec leaves the node, and
    /// what others put there stays.
    public static let labelsAnnotation = "slipway.dev/labels"
    public static let taintsAnnotation = "slipway.dev/taints"

    public var podCIDR: IPv4CIDR
    public var labels: [String: String]
    /// Without the startup taint.
    public var taints: [Taint]
    /// What users gave the node whose place it takes. It stays theirs: they may take it off again.
    public var kept: NodeMarks?

    public init(podCIDR: IPv4CIDR, labels: [String: String], taints: [Taint], kept: NodeMarks? = nil) {
        self.podCIDR = podCIDR
        self.labels = labels
        self.taints = taints
        self.kept = kept
    }
}

/// The units that Slipway installs and looks after.
public enum NodeService: String, Codable, Sendable, CaseIterable {
    case apiAddress = "slipway-api-address"
    case podBridge = "slipway-pod-bridge"
    case containerd
    case etcd
    case apiserver = "kube-apiserver"
    case controllerManager = "kube-controller-manager"
    case scheduler = "kube-scheduler"
    /// The timer that has etcd's data copied.
    case etcdBackup = "slipway-etcd-backup"
    case proxy = "kube-proxy"
    case kubelet

    /// The systemd unit.
    public var unit: String { "\(rawValue).\(self == .etcdBackup ? "timer" : "service")" }

    /// What runs on every node, in the order of starting.
    public static let node: [NodeService] = [.podBridge, .containerd, .proxy, .kubelet]
    /// What a control plane node runs besides, in the order of starting.
    public static let controlPlane: [NodeService] = [.etcd, .apiserver, .apiAddress, .controllerManager, .scheduler, .etcdBackup]
}

/// As the key of a dictionary it is a name in JSON, too: the same services are the same bytes.
extension NodeService: CodingKeyRepresentable {}
