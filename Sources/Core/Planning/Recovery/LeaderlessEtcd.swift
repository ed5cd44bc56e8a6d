public import ClusterModel

/// Detects a loss of quorum that the state can't explain.
///
/// etcd lists its members only while it has a leader, so a state that was rebuilt without one may lack members whose machines are gone.
/// The planner then counts enough survivors for a quorum, although they can never elect a leader.
public enum LeaderlessEtcd {
    /// How long running members may need to elect a leader.
    public static let electionTimeout: Duration = .seconds(30)

    /// Returns an error if every remaining member runs and none has a leader. One observation may merely have caught an election.
    public static func error(in seen: Observation, state: ClusterState) -> SlipwayError? {
        guard state.etcd.isInitialised, state.restoring == nil else { return nil }
        let machines = seen.cloud.machines.filter { $0.role == .controlPlane && $0.status != .terminated }.map(\.name).sorted()
        var members: [String] = []
        for name in machines {
            // A stopped or unreachable machine may still complete the quorum.
            guard let facts = seen.hosts[name]?.facts, facts.etcd?.leader == nil else { return nil }
            guard facts.hasEtcdData else { continue }
            guard facts.services[.etcd] == .active else { return nil }
            members.append(name)
        }
        guard let first = members.first else { return nil }
        return SlipwayError(
            .refused, at: Address(.etcd, state.name), doing: "checking etcd's quorum",
            cause: "etcd has no leader, although it runs on every machine that has its data (\(members.joined(separator: ", ")))",
            hint: "if control plane machines were permanently lost, restore etcd: \(slipway: "restore cluster \(state.name)"); "
                + "otherwise check that they can reach each other on port \(NodePorts.etcdPeer), and read the log: "
                + "\(slipway: "ssh \(state.name) \(first) -- journalctl -u etcd -n 200")")
    }
}
