/// The service account of an add-on's pods, with its roles and their bindings.
enum ServiceAccountManifests {
    /// Returns the objects as YAML documents. Rules are YAML too, each starting with a dash in the first column.
    /// - Parameters:
    ///   - role: The name of the roles and bindings, if it isn't the account's.
    ///   - namespaceRules: Rules that apply only in the account's namespace.
    static func text(
        _ name: String, namespace: String = "kube-system", role: String? = nil, clusterRules: String, namespaceRules: String? = nil
    ) -> String {
        let role = "\"\(role ?? name)\""
        func grant(_ kind: String, metadata: String, rules: String) -> String {
            """
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: \(kind)
            metadata: \(metadata)
            rules:
            \(rules)
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: \(kind)Binding
            metadata: \(metadata)
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: \(kind), name: \(role)}
            subjects: [{kind: ServiceAccount, name: \(name), namespace: \(namespace)}]

            """
        }
        let account = "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: \(name), namespace: \(namespace)}\n"
        let clusterWide = grant("ClusterRole", metadata: "{name: \(role)}", rules: clusterRules)
        let namespaced = namespaceRules.map { grant("Role", metadata: "{name: \(role), namespace: \(namespace)}", rules: $0) }
        return account + clusterWide + (namespaced ?? "")
    }
}
