extension ClusterState {
    /// The start of a kubectl command in a hint. It selects the context, because the current one may belong to another cluster.
    public var kubectl: ShellCommand { "kubectl --context \(name)" }
}
