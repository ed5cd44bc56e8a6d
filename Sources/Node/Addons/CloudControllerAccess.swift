/// The permissions of a cloud controller manager that runs the controllers for Services and for the lifecycle of nodes.
enum CloudControllerAccess {
    /// Returns the service account with this name, its roles and their bindings, as YAML documents.
    static func text(for name: String) -> String {
        let account = ServiceAccountManifests.text(
            name, role: "slipway:\(name)",
            clusterRules: """
                - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch, patch, update, delete]}
                - {apiGroups: [""], resources: [nodes/status], verbs: [patch]}
                - {apiGroups: [""], resources: [services], verbs: [get, list, watch, patch, update]}
                - {apiGroups: [""], resources: [services/status], verbs: [patch, update]}
                - {apiGroups: [""], resources: [events], verbs: [create, patch, update]}
                """,
            namespaceRules: """
                - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
                - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cloud-controller-manager], verbs: [get, update]}
                """)
        return account + """
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: "slipway:\(name)-authentication", namespace: kube-system}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
            subjects: [{kind: ServiceAccount, name: \(name), namespace: kube-system}]

            """
    }
}
