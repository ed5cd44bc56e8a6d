import Bootstrap
public import ClusterModel

/// The role bindings that a cluster's own components need, and that are missing or grant nothing.
public struct MissingBindings: Sendable, Equatable {
    struct Own: Sendable, Equatable {
        var name: String
        /// The arguments with which kubectl creates it.
        var creation: ShellCommand
    }

    /// The names of those that an API server restores when it starts.
    var defaults: [String] = []
    /// Those that Slipway created.
    var own: [Own] = []

    private static let controllerPrefix = "system:controller:"
    /// The cluster's roles say which controllers its release has. These are in every release, so they are missed even if the role is gone too.
    private static let permanent =
        [
            "cluster-admin", "system:basic-user", "system:discovery", "system:kube-controller-manager", "system:kube-scheduler",
            "system:node-proxier", "system:public-info-viewer", "system:volume-scheduler",
        ]
            + """
            attachdetach-controller certificate-controller clusterrole-aggregation-controller cronjob-controller daemon-set-controller
            deployment-controller disruption-controller endpointslice-controller generic-garbage-collector horizontal-pod-autoscaler
            job-controller namespace-controller node-controller persistent-volume-binder pod-garbage-collector pv-protection-controller
            pvc-protection-controller replicaset-controller resourcequota-controller root-ca-cert-publisher service-account-controller
            statefulset-controller
            """.split(whereSeparator: \.isWhitespace).map { controllerPrefix + $0 }
    private static let inSystemNamespace = [
        "system::extension-apiserver-authentication-reader", "system::leader-locking-kube-controller-manager",
        "system::leader-locking-kube-scheduler",
    ]

    public init() {}

    /// - Parameters:
    ///   - roles: the metadata of all ClusterRoles.
    ///   - bindings: all ClusterRoleBindings.
    ///   - systemBindings: the metadata of the RoleBindings in `kube-system`.
    public init(roles: [JSONValue], bindings: [JSONValue], systemBindings: [JSONValue]) {
        func names(_ metadata: [JSONValue]) -> Set<String> { Set(metadata.compactMap { $0["name"]?.text }) }
        func isDefault(_ metadata: JSONValue) -> Bool { metadata["labels"]?["kubernetes.io/bootstrapping"] == "rbac-defaults" }
        let byName = Dictionary(bindings.map { ($0["metadata"]?["name"]?.text ?? "", $0) }) { first, _ in first }
        let roleNames = names(roles)
        let controllers = names((roles + bindings.compactMap { $0["metadata"] }).filter(isDefault)).filter {
            $0.hasPrefix(Self.controllerPrefix)
        }
        defaults = controllers.union(Self.permanent).sorted().filter { name in
            guard let binding = byName[name], roleNames.contains(binding["roleRef"]?["name"]?.text ?? "") else { return true }
            // With this annotation, the user has taken the binding over, and an API server leaves it alone.
            if binding["metadata"]?["annotations"]?["rbac.authorization.kubernetes.io/autoupdate"] == "false" { return false }
            let subjects = names(binding["subjects"]?.elements ?? [])
            return name.hasPrefix(Self.controllerPrefix)
                ? !subjects.contains(String(name.dropFirst(Self.controllerPrefix.count))) : subjects.isEmpty
        }
        defaults += Self.inSystemNamespace.filter { !names(systemBindings).contains($0) }
        own = ClusterManifests.bindings.compactMap { binding in
            guard let name = binding["metadata"]?["name"]?.text, byName[name] == nil, let role = binding["roleRef"]?["name"]?.text,
                let subject = binding["subjects"]?.elements.first, let kind = subject["kind"]?.text, let who = subject["name"]?.text
            else { return nil }
            return Own(name: name, creation: "create clusterrolebinding \(name) --clusterrole \(role) --\(kind.lowercased()) \(who)")
        }
    }
}
