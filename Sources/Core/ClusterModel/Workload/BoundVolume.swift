/// The persistent volume of a claim that only some nodes can use.
public struct BoundVolume: Codable, Sendable, Equatable {
    public var namespace: String
    public var claim: String
    /// The nodes that can currently use the volume.
    public var nodes: [String]
    /// Whether the data is on a machine's own disk, so that another machine in the same zone can't use it.
    public var isOfMachine: Bool
    /// True for a `HostVolume`, and nil otherwise.
    public var followsHost: Bool?
    /// Where a `HostVolume` has its data. Nil in plans that an older Slipway saved.
    public var folder: HostVolume.Folder?

    public init(namespace: String, claim: String, nodes: [String], isOfMachine: Bool) {
        self.namespace = namespace
        self.claim = claim
        self.nodes = nodes
        self.isOfMachine = isOfMachine
    }

    /// The claim as `NAMESPACE/NAME`.
    public var claimTitle: String { "\(namespace)/\(claim)" }

    /// The folder that `--move-volumes` can copy, or nil if the volume isn't a path on one existing node.
    public var movableFolder: HostVolume.Folder? { nodes.count == 1 ? folder : nil }
}
