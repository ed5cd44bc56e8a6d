/// The user's own Kubernetes objects, which Slipway applies as part of the cluster.
public struct ManifestSpec: Codable, Sendable, Hashable {
    public var name: String
    /// The files that contain the objects, relative to the spec. Nil once they have been read into `content`.
    public var files: [String]?
    /// The objects as YAML.
    public var content: String

    public init(name: String, files: [String]? = nil, content: String = "") {
        self.name = name
        self.files = files
        self.content = content
    }
}
