import ClusterModel

extension Addon {
    /// Names for Services and pods: CoreDNS, at the address that every kubelet gives to its pods.
    static let dns = Addon(
        name: "dns",
        images: { version in
            let release = ReleaseTable.nearestRow(to: version).coreDNS
            // In its first place the image had no `v` before its version.
            return [
                version.isAtLeast(1, 21) ? ContainerImage("coredns/coredns", tag: "v\(release)") : ContainerImage("coredns", tag: release)
            ]
        },
        manifests: { DNSManifests($0).text })
}
