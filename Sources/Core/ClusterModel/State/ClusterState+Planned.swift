extension ClusterState {
    /// Whether the store has the cluster's spec, but nothing of the cluster has been created.
    public var isOnlyPlanned: Bool { network == nil && machines.isEmpty && etcd == .none }

    /// Whether no node has joined the cluster yet, because it was only previewed or its create was interrupted.
    public var hasNeverServed: Bool { machines.values.allSatisfy { $0.isNew == true || !$0.isNode } }
}
