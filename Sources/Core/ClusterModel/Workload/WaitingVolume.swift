/// A volume of a host's former node that its current node hasn't taken over, because the host lacked the data.
public struct WaitingVolume: Codable, Sendable, Equatable {
    /// The annotation on a node that has such volumes. It only prompts a check, because the node's kubelet can change it.
    public static let nodeAnnotation = "slipway.dev/waiting-volumes"

    public var folder: HostVolume.Folder
    /// Whether it can be taken over now: the data is back, or the user has accepted an empty volume.
    public var isReady: Bool
    /// True if the host has only the old or partial copy of a move.
    public var isOutdated: Bool?

    public init(_ folder: HostVolume.Folder, isReady: Bool) {
        self.folder = folder
        self.isReady = isReady
    }
}
