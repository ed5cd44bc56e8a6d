import ClusterModel

extension Addon {
    /// The parsed manifests of built-in add-ons, which one command needs several times. They contain no secrets.
    private static let parsed = Memo<String, [JSONValue]>(limit: 64)

    /// Returns the objects in a text of this add-on's manifests.
    func parse(_ text: String) throws -> [JSONValue] {
        guard Self.isOwn(name) else { return try Manifests.documents(yaml: text) }
        return try Self.parsed.value(for: text) { try Manifests.documents(yaml: text) }
    }
}
