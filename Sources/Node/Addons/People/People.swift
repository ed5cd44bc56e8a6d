import ClusterModel

extension Addon {
    static let usersName = "people"

    /// Returns the role bindings for the spec's users. A removed user loses all permissions, even with a valid certificate or token.
    static func people(_ access: AccessSpec) -> Addon? {
        let bindings = (access.people ?? []).map { binding(of: $0, byIssuer: access.oidc != nil) } + bindings(ofGroups: access.groups ?? [])
        return bindings.isEmpty
            ? nil : Addon(name: usersName, images: { _ in [] }) { _ in bindings.joined(separator: "---\n") }
    }

    private static func binding(of person: UserSpec, byIssuer: Bool) -> String {
        let names = byIssuer ? [person.name, OIDCSpec.prefix + person.name] : [person.name]
        return binding(named: "person:\(objectName(person.name))", to: person.role, subjects: names.map { ("User", $0) })
    }

    /// Escapes a user name for use in an object name, which appears in paths and lists. User names never contain a colon.
    private static func objectName(_ name: String) -> String {
        name.replacing("%", with: ":25").replacing("/", with: ":2F").replacing(" ", with: ":20")
    }

    /// Returns one binding per role, because group names aren't valid object names.
    private static func bindings(ofGroups groups: [UserSpec]) -> [String] {
        UserSpec.Role.allCases.compactMap { role in
            let subjects = groups.filter { $0.role == role }.map { ("Group", OIDCSpec.prefix + $0.name) }
            return subjects.isEmpty ? nil : binding(named: "groups:\(role.rawValue)", to: role, subjects: subjects)
        }
    }

    private static func binding(named name: String, to role: UserSpec.Role, subjects: [(kind: String, name: String)]) -> String {
        let subjects = subjects.map { "{apiGroup: rbac.authorization.k8s.io, kind: \($0.kind), name: \(YAMLLiteral.string($0.name))}" }
        return """
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: {name: \(YAMLLiteral.string("slipway:\(name)"))}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: \(role.clusterRole)}
            subjects: [\(subjects.joined(separator: ", "))]

            """
    }
}

extension UserSpec.Role {
    /// The matching built-in ClusterRole. Kubernetes' own `admin` role covers only namespaces.
    fileprivate var clusterRole: String { self == .admin ? "cluster-admin" : rawValue }
}
