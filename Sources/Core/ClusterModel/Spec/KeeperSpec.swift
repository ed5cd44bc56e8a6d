/// Settings for the keeper, which runs `slipway serve` on each control plane machine.
public struct KeeperSpec: Codable, Sendable, Hashable {
    /// Slipway's tarball or Debian package: a URL, or a path on those machines. If nil, Slipway copies itself to them.
    public var package: String?
    /// The package's digest.
    public var sha256: String?
    /// The URL of the cluster's state store (`S3Folder`). The spec repeats it, because units and permissions derive from the spec alone.
    public var store: String
    /// The ARN of the KMS key that encrypts the cluster's secrets. Nil where machines have no roles.
    public var kmsKey: String?
    /// Whether the keeper also serves its metrics on the machine's address.
    public var exposeMetrics: Bool?

    public init(package: String? = nil, sha256: String? = nil, store: String = "", kmsKey: String? = nil) {
        self.package = package
        self.sha256 = sha256
        self.store = store
        self.kmsKey = kmsKey
    }

    /// The parsed `store`, or nil if it is invalid.
    public var folder: S3Folder? { try? S3Folder(store) }
}
