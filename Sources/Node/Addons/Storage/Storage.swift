import ClusterModel

extension Addon {
    /// Volumes on local machines: folders of the host that every machine of the cluster has, so that a volume follows its pods.
    static let storage = Addon(
        name: "storage", fits: \.sharesHost,
        // The pod that makes a folder is where the claim's is, and the one that removes it may be anywhere.
        isOnAllNodes: true,
        images: { _ in
            [
                ContainerImage(registry: "docker.io", "rancher/local-path-provisioner", tag: "v0.0.37"),
                ContainerImage(registry: "docker.io", "library/busybox", tag: "1.37.0"),
            ]
        },
        manifests: { StorageManifests($0).text })
}
