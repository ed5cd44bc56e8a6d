import ClusterModel

extension Addon {
    /// Addresses for Services of type LoadBalancer, which this host reaches: MetalLB, in layer 2.
    static let loadBalancer = Addon(
        name: "load-balancer", fits: \.sharesHost,
        // Its speakers read EndpointSlices of version 1.
        oldestMinor: 21,
        images: { _ in ["controller", "speaker"].map { ContainerImage(registry: "quay.io", "metallb/\($0)", tag: "v0.16.1") } },
        manifests: { LoadBalancerManifests($0).text })
}
