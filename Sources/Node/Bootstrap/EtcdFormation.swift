public import ClusterModel
import Templates

/// The formation file for an etcd member's first start, either as an initial member (the only start with cluster state `new`) or when
/// joining later.
///
/// Without data, a member's unit refuses to start unless this file exists. The etcd driver writes it on each initial member, starts them,
/// waits until all are healthy and removes it everywhere before marking the cluster as initialised. After that, nothing on a host can start
/// etcd as a new cluster.
public enum EtcdFormation {
    public static let path = "/etc/slipway/etcd-formation.env"

    /// One initial member.
    public struct Member: Codable, Sendable, Equatable {
        public var name: String
        public var address: IPv4Address

        public init(name: String, address: IPv4Address) {
            self.name = name
            self.address = address
        }
    }

    /// Returns the formation file of a new cluster, which is the same on every member.
    public static func environment(token: String, members: [Member]) -> NodeFile {
        file(state: "new", token: token, members: members)
    }

    /// Returns the formation file for joining an existing cluster. `members` must list all current members and the new one.
    public static func joining(token: String, members: [Member]) -> NodeFile {
        file(state: "existing", token: token, members: members)
    }

    private static func file(state: String, token: String, members: [Member]) -> NodeFile {
        let cluster = members.sorted { $0.name < $1.name }.map { "\($0.name)=\(peerURL($0.address.description))" }.joined(separator: ",")
        let text = """
            ETCD_INITIAL_CLUSTER=\(cluster.shellWord)
            ETCD_INITIAL_CLUSTER_TOKEN=\(token.shellWord)
            ETCD_INITIAL_CLUSTER_STATE=\(state)

            """
        return NodeFile(path, mode: 0o600, owner: "etcd", content: .text(text), effect: .nothing, part: .machine, inDigest: false)
    }

    /// A script that stops etcd and removes its data, such as that of an interrupted formation. Never run it on an active member.
    public static let wipeScript = HostScript(
        .wipeEtcd(disables: false),
        """
        set -eu
        systemctl stop \(NodeService.etcd.unit) 2>/dev/null || true
        rm -rf \(NodePaths.etcdData)/member \(path)

        """)

    /// A script that ends a member's formation. Afterwards its etcd starts only with existing data.
    public static let finishScript = HostScript(.finishEtcdFormation, "rm -f \(path)\n")

    public static func peerURL(_ address: String) -> String { "https://\(address):\(NodePorts.etcdPeer)" }
}

/// The user that etcd runs as. The distribution's package creates it, but etcd's own release doesn't.
public enum EtcdUser {
    public static let script = HostScript(
        .createEtcdUser,
        "getent passwd etcd >/dev/null || useradd --system --user-group --home-dir \(NodePaths.etcdData) --no-create-home "
            + "--shell /usr/sbin/nologin etcd\n")
}

/// The etcdctl commands that root runs on a control plane node.
public enum Etcdctl {
    /// The base command, with the flags to reach the local member and no subcommand.
    public static let command = """
        ETCDCTL_API=3 etcdctl --endpoints=https://127.0.0.1:\(NodePorts.etcdClient) \
        --cacert=\(NodePaths.authority(.etcd)) --cert=\(NodePaths.etcdClientCertificate).crt \
        --key=\(NodePaths.etcdClientCertificate).key
        """

    /// Returns the script that is on the path as `etcdctl`, and adds those flags for users.
    static func shortcut(to program: String) -> String {
        """
        #!/bin/sh
        PROGRAM=\(program)
        ENDPOINT=https://127.0.0.1:\(NodePorts.etcdClient)
        AUTHORITY=\(NodePaths.authority(.etcd))
        CLIENT=\(NodePaths.etcdClientCertificate)
        \(NodeTemplates.etcdctlScript)
        """
    }

    /// Returns a node script with `ETCDCTL` set to the base command.
    static func calling(_ script: String) -> String { "#!/bin/sh\nETCDCTL=\(command.shellWord)\n" + script }
    /// The script that reclaims unused space in etcd's database.
    static let defragmentScriptName = "slipway-etcd-defragment"
    public static let defragmentScript = NodePaths.script(defragmentScriptName)

    /// A script that exits with 0 if this member is healthy, meaning that it serves quorum reads.
    public static let healthScript = HostScript(.checkEtcdHealth, "\(command) --command-timeout=5s endpoint health\n")
    public static let membersScript = HostScript(.listEtcdMembers, "\(command) --command-timeout=5s --write-out=json member list\n")
    /// Returns a script that adds a non-voting member.
    public static func addLearner(_ name: String, peerURL: String) -> HostScript {
        HostScript(
            .addEtcdLearner(peerURL: peerURL),
            "\(command) --command-timeout=10s member add \(name.shellWord) --learner --peer-urls=\(peerURL)\n")
    }
    public static func promote(_ id: UInt64) -> HostScript {
        HostScript(.promoteEtcdMember(id), "\(command) --command-timeout=10s member promote \(hex(id))\n")
    }
    public static func remove(_ id: UInt64) -> HostScript {
        HostScript(.removeEtcdMember(id), "\(command) --command-timeout=10s member remove \(hex(id))\n")
    }
    /// Returns a script that transfers leadership. It must run on the current leader.
    public static func moveLeader(to id: UInt64) -> HostScript {
        HostScript(.moveEtcdLeader, "\(command) --command-timeout=10s move-leader \(hex(id))\n")
    }
    /// A script that exits with 0 if the local member responds, whether or not it is a voter.
    public static let isRunningScript = HostScript(.checkEtcdResponds, "\(command) --command-timeout=5s endpoint status >/dev/null\n")

    private static func hex(_ id: UInt64) -> String { String(id, radix: 16) }

    /// The base command for observations, with a short timeout and JSON output.
    static let observing = "\(command) --command-timeout=3s --write-out=json"
}
