/// A named user of the cluster, or a group of users.
public struct UserSpec: Codable, Sendable, Hashable {
    public enum Role: String, Codable, Sendable, CaseIterable {
        case admin, edit, view
    }

    /// The name that the API and its audit log use.
    public var name: String
    public var role: Role

    public init(name: String, role: Role = .view) {
        self.name = name
        self.role = role
    }
}
