import ClusterModel

extension Addon {
    package static let usersName = "people"

    /// Returns the role bindings for the spec's users. A removed user loses all permissions, even with a valid certificate or token.
    static func people(_ access: AccessSpec) -> Addon? {
        let bindings =
            (access.people ?? []).flatMap { Self.bindings(of: $0, byIssuer: access.oidc != nil) }
            + Self.bindings(ofGroups: access.groups ?? [])
        return bindings.isEmpty
            ? nil : Addon(name: usersName, images: { _ in [] }) { _ in bindings.joined(separator: "---\n") }
    }

    private static func bindings(of person: UserSpec, byIssuer: Bool) -> [String] {
        let names = byIssuer ? [person.name, OIDCSpec.prefix + person.name] : [person.name]
        return person.scopes.map { namespace in
            binding(named: "person:\(objectName(person.name))", in: namespace, to: person.role, subjects: names.map { ("User", $0) })
        }
    }

    /// Escapes a user name for use in an object name, which appears in paths and lists. User names never contain a colon.
    private static func objectName(_ name: String) -> String {
        name.replacing("%", with: ":25").replacing("/", with: ":2F").replacing(" ", with: ":20")
    }

    /// Returns one binding per role and namespace, because group names aren't valid object names.
    private static func bindings(ofGroups groups: [UserSpec]) -> [String] {
        UserSpec.Role.allCases.flatMap { role in
            var subjects: [String?: [(kind: String, name: String)]] = [:]
            for group in groups where group.role == role {
                for namespace in group.scopes { subjects[namespace, default: []].append(("Group", OIDCSpec.prefix + group.name)) }
            }
            return subjects.sorted { $0.key ?? "" < $1.key ?? "" }.map {
                binding(named: "groups:\(role.rawValue)", in: $0.key, to: role, subjects: $0.value)
            }
        }
    }

    /// - Parameter namespace: nil for the whole cluster.
    private static func binding(
        named name: String, in namespace: String?, to role: UserSpec.Role, subjects: [(kind: String, name: String)]
    ) -> String {
        let subjects = subjects.map { "{apiGroup: rbac.authorization.k8s.io, kind: \($0.kind), name: \(YAMLLiteral.string($0.name))}" }
        let place = namespace.map { ", namespace: \(YAMLLiteral.string($0))" } ?? ""
        // In a namespace, cluster-admin could change that namespace's labels, and so turn off its pod security.
        let clusterRole = role == .admin && namespace == nil ? "cluster-admin" : role.rawValue
        return """
            apiVersion: rbac.authorization.k8s.io/v1
            kind: \(namespace == nil ? "ClusterRoleBinding" : "RoleBinding")
            metadata: {name: \(YAMLLiteral.string("slipway:\(name)"))\(place)}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: \(clusterRole)}
            subjects: [\(subjects.joined(separator: ", "))]

            """
    }
}

extension UserSpec {
    /// The namespace of each binding. Nil stands for the whole cluster.
    fileprivate var scopes: [String?] { namespaces ?? [nil] }
}
