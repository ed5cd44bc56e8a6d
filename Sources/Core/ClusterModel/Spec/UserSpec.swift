/// A named user of the cluster, or a group of users.
public struct UserSpec: Codable, Sendable, Hashable {
    public enum Role: String, Codable, Sendable, CaseIterable {
        case admin, edit, view
    }

    /// The name that the API and its audit log use.
    public var name: String
    public var role: Role
    /// The namespaces in which the role applies. Nil means the whole cluster.
    public var namespaces: [String]?

    public init(name: String, role: Role = .view, namespaces: [String]? = nil) {
        self.name = name
        self.role = role
        self.namespaces = namespaces
    }
}
