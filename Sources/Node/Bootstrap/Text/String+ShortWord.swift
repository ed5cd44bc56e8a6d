import ClusterModel

extension String {
    /// Whether text from a machine can be a name, a digest or a version: short, and without anything that a shell or terminal interprets.
    public var isShortWord: Bool { utf8.count <= 128 && shellWord == self }
}
