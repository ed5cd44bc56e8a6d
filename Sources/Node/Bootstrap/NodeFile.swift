public import ClusterModel

/// One file of a node.
public struct NodeFile: Codable, Sendable, Equatable {
    /// Whether a file is the same on all machines of a pool.
    public enum Part: String, Codable, Sendable {
        case pool, machine
    }

    public var path: String
    public var mode: UInt16
    /// The name of the owning user and group.
    public var owner: String
    public var content: FileContent
    /// The action needed when the file changes.
    public var effect: Effect
    public var part: Part
    /// Whether digests cover the file. False for first-boot files and files that the node rewrites itself.
    public var inDigest: Bool

    public init(
        _ path: String, mode: UInt16, owner: String = "root", content: FileContent, effect: Effect, part: Part, inDigest: Bool = true
    ) {
        self.path = path
        self.mode = mode
        self.owner = owner
        self.content = content
        self.effect = effect
        self.part = part
        self.inDigest = inDigest
    }
}

/// A file's content. Secrets are references, and only the driver that delivers the file sees their bytes.
public enum FileContent: Codable, Sendable, Equatable {
    case text(String)
    case secret(SecretReference)
    /// Text in which each placeholder is replaced by a secret, without its trailing newlines.
    case template(String, placeholders: [String: SecretReference])
    /// The PEM certificate issued for the named request.
    case certificate(String)
    /// The PEM private key for the named request.
    case key(String)
    /// The PEM certificate followed by its private key.
    case certificateWithKey(String)
}

/// The action needed on a node when a file changes. Unit files also need `systemctl daemon-reload`.
public enum Effect: Codable, Sendable, Equatable {
    case nothing
    case reload([NodeService])
    case restart([NodeService])
    /// Restart the API server, controller manager and scheduler, one machine at a time.
    case restartControlPlane
    /// The change can't be applied in place, so the machine must be replaced.
    case replace
}

/// A folder whose mode matters. Other parent folders are created with mode 755.
public struct NodeFolder: Codable, Sendable, Equatable {
    public var path: String
    public var mode: UInt16

    public init(_ path: String, mode: UInt16) {
        self.path = path
        self.mode = mode
    }
}
