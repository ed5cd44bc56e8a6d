extension ClusterState {
    /// Whether the store has the cluster's spec, but nothing of the cluster has been created.
    public var isOnlyPlanned: Bool { network == nil && machines.isEmpty && etcd == .none }
}
