public import ClusterModel

/// Everything that a machine needs on disk to be a node, except for the binaries and the etcd formation file.
///
/// The planner renders it with placeholder late values to get `specDigest`, and the driver renders it again with real values to deliver it.
/// `specDigest` is the same both times, because it is always computed with placeholders.
public struct NodeContent: Codable, Sendable, Equatable {
    /// The files, sorted by their unique paths.
    public var files: [NodeFile]
    /// The folders, sorted by path so that parents come first.
    public var folders: [NodeFolder]
    /// The certificates, sorted by name.
    public var certificates: [NodeCertificate]
    /// The node's services in start order. Each has a unit file named exactly after its unit.
    public var services: [NodeService]
    /// The hex SHA-256 digest of the desired content, with placeholders for late values and a version in place of the secrets.
    public var specDigest: String

    /// - Parameter digests: A cache of digests, which is consulted and updated.
    /// - Throws: `SlipwayError` (`bug`) if a late value is neither a placeholder nor well formed.
    public static func render(_ input: NodeContentInput, digests: NodeDigests = NodeDigests()) throws -> NodeContent {
        var content = try digests.content(of: input)
        content.specDigest =
            input.late.isSymbolic
            ? content.digest(secretsVersion: input.secretsVersion) : try digests.specDigest(of: input)
        return content
    }

    /// Returns the digest that `render` stores in `specDigest`. It doesn't depend on the late values.
    public static func specDigest(of input: NodeContentInput) throws -> String {
        try NodeRenderer(input.symbolic).content().digest(secretsVersion: input.secretsVersion)
    }

    public func file(at path: String) -> NodeFile? { files.first { $0.path == path } }
    public func certificate(named name: String) -> NodeCertificate? { certificates.first { $0.name == name } }
}
