import ClusterModel

extension Addon {
    /// Volumes of EBS for claims, by AWS' own driver: its controllers are on the control plane, and each node has a part that mounts.
    static let awsStorage = Addon(
        name: "storage", fits: { $0.cloudController == "aws" }, oldestMinor: 33, usesCloud: true, isOnAllNodes: true,
        images: { _ in AWSStorageManifests.Program.allCases.map(\.image) }, manifests: { AWSStorageManifests($0).text })
}
