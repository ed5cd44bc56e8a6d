extension ClusterState {
    /// How a hint begins. The current context may be another cluster's; the cluster's own has its name.
    public var kubectl: String { "kubectl --context \(name)" }
}
