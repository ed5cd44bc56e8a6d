/// A security group rule. Traffic that no rule allows is dropped.
public struct SecurityRule: Sendable, Hashable {
    public enum Direction: String, Sendable, Hashable {
        case ingress, egress
    }

    /// The other end of the traffic.
    public enum Peer: Sendable, Hashable {
        case range(IPv4CIDR)
        case group(MachineRole)
        /// A managed prefix list, by its id.
        case prefixList(String)

        public var words: String {
            switch self {
            case .range(let range): "\(range)"
            case .group(let role): role.groupName
            case .prefixList(let id): id
            }
        }
    }

    /// The role whose security group has the rule.
    public var group: MachineRole
    public var direction: Direction
    /// The protocol in EC2's notation: `tcp`, `udp`, `icmp`, or `-1` for all.
    public var ipProtocol: String
    /// The port, or the type for `icmp`. Nil for all ports, or if the protocol has none.
    public var port: Int?
    /// The code of the `icmp` type.
    public var code: Int?
    public var peer: Peer
    /// The rule's description. EC2 allows letters, digits, spaces and `._-:/()#,@[]+=&;{}!$*`, but no apostrophe.
    public var purpose: String

    /// The prefix of every description. It identifies Slipway's rules, so that rules added by others are left alone.
    public static let mark = "slipway: "

    /// The purpose of the egress rule that every new group has.
    public static let egressPurpose = "to anywhere"

    public init(
        group: MachineRole, direction: Direction, ipProtocol: String, port: Int?, code: Int? = nil, peer: Peer, purpose: String
    ) {
        self.group = group
        self.direction = direction
        self.ipProtocol = ipProtocol
        self.port = port
        self.code = code
        self.peer = peer
        self.purpose = purpose
    }

    /// The rule's name among the parts of a network.
    public var part: String {
        let what =
            ipProtocol == "-1"
            ? "all" : [ipProtocol, port.map { "\($0)\(code.map { "/\($0)" } ?? "")" }].compactMap { $0 }.joined(separator: " ")
        return "rule \(group.groupName): \(what) \(direction == .ingress ? "from" : "to") \(peer.words)"
    }

    private static func allow(
        _ group: MachineRole, _ ipProtocol: String, _ port: Int? = nil, from peer: Peer, _ purpose: String
    ) -> SecurityRule {
        SecurityRule(group: group, direction: .ingress, ipProtocol: ipProtocol, port: port, peer: peer, purpose: purpose)
    }

    /// Returns all rules of a cluster. Narrow rules that a wider one covers remain, because keepers of older releases require them.
    static func all(_ spec: ClusterSpec, vpcCIDR: IPv4CIDR) -> [SecurityRule] {
        let pods = Peer.range(spec.network.podCIDR)
        let api = NodePorts.api
        var rules: [SecurityRule] = []
        let hasBastion = spec.hasBastion
        let sshLists: [String] = spec.cloud.aws?.sshPrefixLists ?? []
        let apiLists: [String] = spec.cloud.aws?.apiPrefixLists ?? []
        for role in MachineRole.nodeRoles + (hasBastion ? [.bastion] : []) {
            if hasBastion, role.isNodeRole {
                rules.append(allow(role, "tcp", 22, from: .group(.bastion), "SSH through the bastion"))
            } else {
                rules += spec.access.ssh.map { allow(role, "tcp", 22, from: .range($0), "SSH") }
                rules += sshLists.map { allow(role, "tcp", 22, from: .prefixList($0), "SSH") }
            }
            rules.append(
                SecurityRule(
                    group: role, direction: .egress, ipProtocol: "-1", port: nil, peer: .range(.everywhere), purpose: egressPurpose)
            )
            // Any router on the path may send this message. Without it, a connection hangs when its packets exceed the path MTU.
            rules.append(
                SecurityRule(
                    group: role, direction: .ingress, ipProtocol: "icmp", port: 3, code: 4, peer: .range(.everywhere),
                    purpose: "fragmentation needed"))
        }
        rules += spec.access.api.map { allow(.controlPlane, "tcp", api, from: .range($0), "API") }
        rules += apiLists.map { allow(.controlPlane, "tcp", api, from: .prefixList($0), "API") }
        rules += [
            // A load balancer preserves client addresses, but its health checks come from its own addresses in the VPC.
            allow(.controlPlane, "tcp", api, from: .range(vpcCIDR), "API for machines, and health checks"),
            allow(.controlPlane, "tcp", api, from: pods, "API for pods"),
            allow(.controlPlane, "tcp", NodePorts.etcdClient, from: .group(.controlPlane), "clients of etcd"),
            allow(.controlPlane, "tcp", NodePorts.etcdPeer, from: .group(.controlPlane), "members of etcd"),
            allow(.controlPlane, "tcp", NodePorts.kubelet, from: .group(.controlPlane), "kubelets"),
            allow(.controlPlane, "tcp", NodePorts.kubelet, from: pods, "metrics of kubelets"),
            // A pod's packet to a node's address is masqueraded, so it arrives from the pod's worker.
            allow(.controlPlane, "tcp", NodePorts.kubelet, from: .group(.worker), "metrics of kubelets, through workers"),
            allow(.controlPlane, "icmp", from: .group(.controlPlane), "reachability of pod ranges"),
            // These don't open a control plane machine's own address to the pods of workers, because such packets are masqueraded.
            allow(.controlPlane, "-1", from: pods, "pods on the control plane"),
            allow(.controlPlane, "-1", from: .group(.controlPlane), "webhooks and proxied pods on the control plane"),
            allow(.worker, "-1", from: .group(.controlPlane), "kubelets, webhooks and proxied pods"),
            allow(.worker, "-1", from: .group(.worker), "services by node port, and nodes among themselves"),
            allow(.worker, "-1", from: pods, "pods among themselves"),
        ]
        if spec.keeper != nil {
            let closed: [MachineRole] = hasBastion ? [.controlPlane, .bastion] : [.controlPlane]
            rules += closed.map { allow($0, "tcp", 22, from: .group(.controlPlane), "SSH of the keeper") }
        }
        if spec.keeper?.exposeMetrics == true {
            rules += MachineRole.nodeRoles.map { allow(.controlPlane, "tcp", NodePorts.keeper, from: .group($0), "metrics of the keeper") }
        }
        for port in spec.metricsPorts(on: .controlPlane) {
            rules.append(allow(.controlPlane, "tcp", port, from: .group(.worker), "metrics, through workers"))
        }
        // A pod network that the user installs may need any tunnel, routing protocol or health check between nodes.
        if !spec.network.connectsPods {
            rules += MachineRole.nodeRoles.map { allow(.controlPlane, "-1", from: .group($0), "network of pods") }
        }
        // Security groups filter by interface, so they can't tell the pods on a machine from its own services.
        if spec.controlPlane.runsWorkloads {
            rules += ([pods] + MachineRole.nodeRoles.map(Peer.group)).map { allow(.controlPlane, "-1", from: $0, "workloads") }
        }
        // A range that is listed twice yields one rule.
        return rules.uniqued(by: \.part)
    }
}
