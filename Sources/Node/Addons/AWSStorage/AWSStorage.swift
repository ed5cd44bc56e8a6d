import ClusterModel

extension Addon {
    /// The AWS EBS CSI driver. Its controllers run on the control plane, and a plugin on each node mounts the volumes.
    static let awsStorage = Addon(
        name: "storage", fits: { $0.cloudController == "aws" }, oldestMinor: 33, usesCloud: true, isOnAllNodes: true,
        images: { _ in [AWSStorageManifests.image] + CSISidecar.allCases.map(\.image) }, manifests: { AWSStorageManifests($0).text })
}
