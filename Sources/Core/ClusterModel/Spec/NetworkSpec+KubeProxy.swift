extension NetworkSpec {
    public var runsKubeProxy: Bool { kubeProxy != false }

    /// The services that every node of the cluster runs, in start order.
    public var nodeServices: [NodeService] { NodeService.node.filter { $0 != .proxy || runsKubeProxy } }
}
