/// Somebody who uses the cluster under a name of their own, or a group of such people.
public struct PersonSpec: Codable, Sendable, Hashable {
    public enum Role: String, Codable, Sendable, CaseIterable {
        case admin, edit, view
    }

    /// As the API knows them, and its audit log names them.
    public var name: String
    public var role: Role

    public init(name: String, role: Role = .view) {
        self.name = name
        self.role = role
    }
}
