/// The fields of Kubernetes objects that are known to hold no secret: names, references, images, numbers and fixed choices.
indirect enum SafeFields: Sendable {
    /// A scalar, or a list of scalars.
    case value
    /// An object, or a list of objects. Other members keep only their names.
    case members([String: SafeFields])

    /// Returns the safe fields of an object. Only the identity of a custom resource is safe, whatever its other fields are called.
    static func of(apiVersion: String?, kind: String?) -> [String: SafeFields] {
        let group = apiVersion?.split(separator: "/").dropLast().first.map(String.init) ?? ""
        let own = kinds[group.isEmpty ? kind ?? "" : "\(group)/\(kind ?? "")"] ?? [:]
        return own.merging(["apiVersion": .value, "kind": .value, "metadata": metadata]) { own, _ in own }
    }

    private static func values(_ names: String, _ nested: [String: SafeFields] = [:]) -> [String: SafeFields] {
        names.split(separator: " ").reduce(into: nested) { $0[String($1)] = .value }
    }

    private static func object(_ names: String, _ nested: [String: SafeFields] = [:]) -> SafeFields { .members(values(names, nested)) }

    private static let namesOnly = object("")
    private static let labels = object(
        "app k8s-app app.kubernetes.io/name app.kubernetes.io/instance app.kubernetes.io/component kubernetes.io/os kubernetes.io/arch")
    private static let metadata = object("name namespace", ["labels": labels, "annotations": namesOnly])
    private static let selector = object("", ["matchLabels": labels, "matchExpressions": object("key operator")])
    private static let reference = object("apiGroup apiVersion kind name namespace key")
    private static let quantities = object("cpu memory storage ephemeral-storage")
    private static let resources = object("", ["requests": quantities, "limits": quantities])
    private static let security = object("runAsUser runAsGroup fsGroup", ["capabilities": object("add drop")])

    private static let probe = object(
        "initialDelaySeconds periodSeconds timeoutSeconds successThreshold failureThreshold",
        ["httpGet": object("port scheme"), "tcpSocket": object("port"), "grpc": object("port")])

    private static let container = object(
        "name image imagePullPolicy restartPolicy",
        [
            "ports": object("name containerPort hostPort protocol"), "resources": resources, "securityContext": security,
            "env": object("name", ["valueFrom": object("", ["secretKeyRef": reference, "configMapKeyRef": reference])]),
            "envFrom": object("", ["secretRef": reference, "configMapRef": reference]), "volumeMounts": object("name mountPath"),
            "livenessProbe": probe, "readinessProbe": probe, "startupProbe": probe,
        ])

    private static let volume = object(
        "name",
        [
            "secret": object("secretName"), "configMap": reference, "persistentVolumeClaim": object("claimName"),
            "hostPath": object("path type"), "emptyDir": object("medium sizeLimit"),
        ])

    private static let pod = object(
        "serviceAccountName priorityClassName runtimeClassName nodeName restartPolicy dnsPolicy terminationGracePeriodSeconds",
        [
            "containers": container, "initContainers": container, "volumes": volume, "imagePullSecrets": reference,
            "nodeSelector": labels, "tolerations": object("key operator effect tolerationSeconds"), "securityContext": security,
            "topologySpreadConstraints": object("maxSkew topologyKey whenUnsatisfiable", ["labelSelector": selector]),
        ])

    private static let claim = object("accessModes storageClassName volumeMode volumeName", ["resources": resources])
    private static let strategy = object("type", ["rollingUpdate": object("maxSurge maxUnavailable partition")])

    private static let workload = object(
        "replicas serviceName minReadySeconds completions parallelism backoffLimit activeDeadlineSeconds",
        [
            "selector": selector, "strategy": strategy, "updateStrategy": strategy,
            "template": object("", ["metadata": metadata, "spec": pod]),
            "volumeClaimTemplates": object("", ["metadata": metadata, "spec": claim]),
        ])

    private static let role = ["rules": object("apiGroups resources resourceNames verbs")]
    private static let binding = ["roleRef": reference, "subjects": reference]
    private static let webhooks = [
        "webhooks": object(
            "name failurePolicy sideEffects timeoutSeconds",
            [
                "clientConfig": object("", ["service": object("name namespace port")]), "namespaceSelector": selector,
                "rules": object("apiGroups apiVersions operations resources scope"),
            ])
    ]

    private static let kinds: [String: [String: SafeFields]] = [
        "ConfigMap": ["data": namesOnly, "binaryData": namesOnly],
        "Secret": values("type", ["data": namesOnly, "stringData": namesOnly]),
        "Pod": ["spec": pod],
        "PersistentVolumeClaim": ["spec": claim],
        "Service": ["spec": object("type clusterIP", ["selector": labels, "ports": object("name port targetPort nodePort protocol")])],
        "apps/Deployment": ["spec": workload],
        "apps/DaemonSet": ["spec": workload],
        "apps/StatefulSet": ["spec": workload],
        "batch/Job": ["spec": workload],
        "batch/CronJob": ["spec": object("schedule concurrencyPolicy", ["jobTemplate": object("", ["spec": workload])])],
        "policy/PodDisruptionBudget": ["spec": object("minAvailable maxUnavailable", ["selector": selector])],
        "storage.k8s.io/StorageClass": values("provisioner reclaimPolicy volumeBindingMode"),
        "rbac.authorization.k8s.io/Role": role,
        "rbac.authorization.k8s.io/ClusterRole": role,
        "rbac.authorization.k8s.io/RoleBinding": binding,
        "rbac.authorization.k8s.io/ClusterRoleBinding": binding,
        "admissionregistration.k8s.io/MutatingWebhookConfiguration": webhooks,
        "admissionregistration.k8s.io/ValidatingWebhookConfiguration": webhooks,
    ]
}
