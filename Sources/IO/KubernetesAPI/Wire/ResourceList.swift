/// A meta/v1 `APIResourceList`: the resources of one group version.
struct ResourceList: Decodable, Sendable {
    var resources: [APIResource]
}

struct APIResource: Decodable, Sendable, Equatable {
    /// The plural name used in paths. A name like `pods/log` is a subresource.
    var name: String
    var namespaced: Bool
    var kind: String
    /// The group and version, set only if they differ from the list's, as for a subresource that takes another group's objects.
    var group: String?
    var version: String?
    var verbs: [String]?

    func isObject(ofKind kind: String) -> Bool { self.kind == kind && !name.contains("/") }
}
