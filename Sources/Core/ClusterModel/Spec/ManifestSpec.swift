/// Kubernetes objects of the user's own that are part of the cluster.
public struct ManifestSpec: Codable, Sendable, Hashable {
    public var name: String
    /// Where the objects are written, beside the spec. Nil once they are read: `content` has them then.
    public var files: [String]?
    /// The objects as YAML.
    public var content: String

    public init(name: String, files: [String]? = nil, content: String = "") {
        self.name = name
        self.files = files
        self.content = content
    }
}
