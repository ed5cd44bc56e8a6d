public import ClusterModel

/// The objects that the cluster's own components need, and a ConfigMap that records what was applied.
public enum ClusterManifests {
    /// The user that the API server authenticates as to kubelets.
    public static let kubeletClientUser = "slipway:apiserver-kubelet-client"
    /// API path of the ConfigMap that `digest(in:)` reads.
    public static let recordPath = "/api/v1/namespaces/kube-system/configmaps/slipway"

    /// Returns the objects in apply order. The record comes last, so that it describes only objects that exist.
    public static func objects(cluster: ClusterIdentity, version: KubernetesVersion) -> [JSONValue] {
        bindings + [record(cluster: cluster, version: version, digest: digest(cluster: cluster, version: version))]
    }

    /// Returns the hex SHA-256 digest of all objects, excluding the record's own digest field.
    public static func digest(cluster: ClusterIdentity, version: KubernetesVersion) -> String {
        CanonicalJSON.digest(bindings + [record(cluster: cluster, version: version, digest: "")])
    }

    /// Returns the hex SHA-256 digest of an add-on's objects.
    public static func digest(of objects: [JSONValue]) -> String { CanonicalJSON.digest(objects) }

    /// Returns the digest from the ConfigMap at `recordPath`, or nil if it is missing or belongs to another cluster.
    public static func digest(in record: JSONValue?, cluster: ClusterIdentity) -> String? {
        guard record?["data"]?["clusterUID"]?.text == cluster.uid else { return nil }
        return record?["data"]?["manifestsDigest"]?.text
    }

    public static let bindings: [JSONValue] = [
        binding("slipway:apiserver-kubelet-client", role: "system:kubelet-api-admin", kind: "User", subject: kubeletClientUser),
        binding(
            "slipway:kubelet-certificate-rotation", role: "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient",
            kind: "Group", subject: "system:nodes"),
    ]

    private static let labels: JSONValue = ["app.kubernetes.io/managed-by": "slipway"]

    private static func binding(_ name: String, role: String, kind: String, subject: String) -> JSONValue {
        [
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "ClusterRoleBinding",
            "metadata": ["name": .string(name), "labels": labels],
            "roleRef": ["apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": .string(role)],
            "subjects": [["apiGroup": "rbac.authorization.k8s.io", "kind": .string(kind), "name": .string(subject)]],
        ]
    }

    private static func record(cluster: ClusterIdentity, version: KubernetesVersion, digest: String) -> JSONValue {
        [
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": ["name": "slipway", "namespace": "kube-system", "labels": labels],
            "data": ["clusterUID": .string(cluster.uid), "manifestsDigest": .string(digest), "version": .string(version.description)],
        ]
    }
}
