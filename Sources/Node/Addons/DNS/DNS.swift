import ClusterModel

extension Addon {
    /// CoreDNS, which resolves Service and pod names at the address that kubelet gives to pods.
    static let dns = Addon(
        name: "dns",
        images: { version in
            let release = ReleaseTable.nearestRow(to: version).coreDNS
            // The image's original repository had no `v` in its tags.
            return [
                version.isAtLeast(1, 21) ? ContainerImage("coredns/coredns", tag: "v\(release)") : ContainerImage("coredns", tag: release)
            ]
        },
        manifests: { DNSManifests($0).text })
}
