import ClusterModel

extension Addon {
    /// Volumes that are folders. Local machines share them, so a volume follows its pods. On hosts, the pods stay with their volume.
    static let storage = Addon(
        name: "storage", fits: { $0.sharesHost || $0.usesExistingHosts },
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
