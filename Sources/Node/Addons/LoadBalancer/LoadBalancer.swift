import ClusterModel

extension Addon {
    /// MetalLB in layer 2 mode, which gives Services of type LoadBalancer addresses on the machines' network.
    static let loadBalancer = Addon(
        name: AddonSpec.loadBalancer, fits: { $0.sharesHost || $0.usesExistingHosts },
        // The speakers read v1 EndpointSlices.
        oldestMinor: 21,
        images: { _ in
            ["controller", "speaker"].map { ContainerImage(registry: "quay.io", "metallb/\($0)", tag: LoadBalancerManifests.version) }
        },
        manifests: { LoadBalancerManifests($0).text })
}
