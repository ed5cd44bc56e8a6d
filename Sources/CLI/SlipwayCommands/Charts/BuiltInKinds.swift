import ClusterModel

/// The stable kinds of Kubernetes. Without a cluster, Helm knows only their groups, so a chart that asks for
/// `policy/v1/PodDisruptionBudget` would fall back to a beta version that was removed long ago.
enum BuiltInKinds {
    private static let table: [(api: String, sinceMinor: Int, kinds: [String])] = [
        (
            "v1", 20,
            [
                "ConfigMap", "Endpoints", "LimitRange", "Namespace", "PersistentVolume", "PersistentVolumeClaim", "Pod",
                "ResourceQuota", "Secret", "Service", "ServiceAccount",
            ]
        ),
        ("admissionregistration.k8s.io/v1", 20, ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"]),
        ("admissionregistration.k8s.io/v1", 30, ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"]),
        ("apiextensions.k8s.io/v1", 20, ["CustomResourceDefinition"]),
        ("apiregistration.k8s.io/v1", 20, ["APIService"]),
        ("apps/v1", 20, ["DaemonSet", "Deployment", "ReplicaSet", "StatefulSet"]),
        ("autoscaling/v1", 20, ["HorizontalPodAutoscaler"]),
        ("autoscaling/v2", 23, ["HorizontalPodAutoscaler"]),
        ("batch/v1", 20, ["Job"]),
        ("batch/v1", 21, ["CronJob"]),
        ("certificates.k8s.io/v1", 20, ["CertificateSigningRequest"]),
        ("coordination.k8s.io/v1", 20, ["Lease"]),
        ("discovery.k8s.io/v1", 21, ["EndpointSlice"]),
        ("flowcontrol.apiserver.k8s.io/v1", 29, ["FlowSchema", "PriorityLevelConfiguration"]),
        ("networking.k8s.io/v1", 20, ["Ingress", "IngressClass", "NetworkPolicy"]),
        ("networking.k8s.io/v1", 33, ["IPAddress", "ServiceCIDR"]),
        ("node.k8s.io/v1", 20, ["RuntimeClass"]),
        ("policy/v1", 21, ["PodDisruptionBudget"]),
        ("rbac.authorization.k8s.io/v1", 20, ["ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding"]),
        ("resource.k8s.io/v1", 34, ["DeviceClass", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice"]),
        ("scheduling.k8s.io/v1", 20, ["PriorityClass"]),
        ("storage.k8s.io/v1", 20, ["CSIDriver", "CSINode", "StorageClass", "VolumeAttachment"]),
        ("storage.k8s.io/v1", 24, ["CSIStorageCapacity"]),
        ("storage.k8s.io/v1", 34, ["VolumeAttributesClass"]),
    ]

    /// Returns a release's kinds as Helm's `--api-versions` takes them.
    static func apiVersions(of release: String) -> [String] {
        let minor = KubernetesVersion(release)?.minor ?? 0
        return table.filter { $0.sinceMinor <= minor }.flatMap { row in [row.api] + row.kinds.map { "\(row.api)/\($0)" } }
    }
}
