import ClusterModel

extension Addon {
    /// Volumes for local clusters. Each is a host folder that all machines share, so a volume follows its pods.
    static let storage = Addon(
        name: "storage", fits: \.sharesHost,
        // The helper pod that creates a folder runs on the claiming pod's node, and the one that removes it may run anywhere.
        isOnAllNodes: true,
        images: { _ in
            [
                ContainerImage(registry: "docker.io", "rancher/local-path-provisioner", tag: "v0.0.37"),
                ContainerImage(registry: "docker.io", "library/busybox", tag: "1.37.0"),
            ]
        },
        manifests: { StorageManifests($0).text })
}
