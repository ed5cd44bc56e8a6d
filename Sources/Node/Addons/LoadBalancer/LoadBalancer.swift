import ClusterModel

extension Addon {
    /// MetalLB in layer 2 mode, which gives Services of type LoadBalancer addresses that the local host can reach.
    static let loadBalancer = Addon(
        name: "load-balancer", fits: \.sharesHost,
        // The speakers read v1 EndpointSlices.
        oldestMinor: 21,
        images: { _ in ["controller", "speaker"].map { ContainerImage(registry: "quay.io", "metallb/\($0)", tag: "v0.16.1") } },
        manifests: { LoadBalancerManifests($0).text })
}
