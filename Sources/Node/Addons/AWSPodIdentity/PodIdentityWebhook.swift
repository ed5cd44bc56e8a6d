public import ClusterModel

extension Addon {
    /// Amazon's pod identity webhook, which gives a pod a token and the IAM role that its service account names.
    static let podIdentityWebhook = Addon(
        name: AddonSpec.podIdentityWebhook, fits: { $0.cloudController == "aws" }, oldestMinor: 33, isOnControlPlane: true,
        images: { _ in [PodIdentityManifests.image] }, manifests: { PodIdentityManifests($0).text })

    /// The annotation of a service account that names its role.
    public static let roleAnnotation = "eks.amazonaws.com/role-arn"

    /// Returns whether the object is a service account that names a role.
    public static func requestsRole(_ object: JSONValue) -> Bool {
        object["kind"] == "ServiceAccount" && object["metadata"]?["annotations"]?[roleAnnotation] != nil
    }

    /// Returns whether the webhook would give the pod a role, if its service account names one, but hasn't.
    public static func lacksRole(pod: JSONValue) -> Bool {
        guard pod["metadata"]?["labels"]?["eks.amazonaws.com/skip-pod-identity-webhook"] == nil else { return false }
        let skipped = (pod["metadata"]?["annotations"]?["eks.amazonaws.com/skip-containers"]?.text ?? "").split(separator: ",")
        let containers = (pod["spec"]?["containers"]?.elements ?? []).filter { !skipped.contains(Substring($0["name"]?.text ?? "")) }
        let variables: [JSONValue] = containers.flatMap { $0["env"]?.elements ?? [] }
        return !containers.isEmpty && !variables.contains { $0["name"] == "AWS_ROLE_ARN" }
    }

    /// Returns whether the object is a workload whose pods can start before there is a pod network.
    public static func usesHostNetwork(_ object: JSONValue) -> Bool { object["spec"]?["template"]?["spec"]?["hostNetwork"] == .bool(true) }
}

/// Runs the webhook on each control plane node. Pods are replaced in bulk when the workers stop, and get their role only if the webhook
/// still runs then. It only edits pods, so it needs no IAM permissions.
struct PodIdentityManifests {
    static let image = ContainerImage(registry: "public.ecr.aws", "eks/amazon-eks-pod-identity-webhook", tag: "v0.6.17")

    private static let name = "slipway-pod-identity"
    private static let port = 8443

    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    var text: String {
        [access, WebhookCertificate.manifests(for: Self.name, port: Self.port), daemonSet, webhook].joined(separator: "---\n")
    }

    private var access: String {
        ServiceAccountManifests.text(
            Self.name, clusterRules: #"- {apiGroups: [""], resources: [serviceaccounts], verbs: [get, list, watch]}"#)
    }

    private var daemonSet: String {
        """
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: \(Self.name), namespace: kube-system}
        spec:
          # API servers reach a ready pod only after their kube-proxy has seen it. Until then, new pods would silently get no role.
          minReadySeconds: 10
          updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
          selector: {matchLabels: {app: \(Self.name)}}
          template:
            metadata: {labels: {app: \(Self.name), eks.amazonaws.com/skip-pod-identity-webhook: "true"}}
            spec:
              priorityClassName: system-cluster-critical
              serviceAccountName: \(Self.name)
              nodeSelector: {node-role.kubernetes.io/control-plane: ""}
              tolerations: [{operator: Exists}]
              containers:
                - name: webhook
                  image: \(Self.image)
                  imagePullPolicy: IfNotPresent
                  command:
                    - /webhook
                    - --in-cluster=false
                    - --port=\(Self.port)
                    - --token-audience=\(TokenIssuer.audience)
                    - --aws-default-region=\(input.region ?? "")
                    - --sts-regional-endpoint=true
                    # Helm creates a service account and its pods at nearly the same time.
                    - --service-account-lookup-grace-period=3s
                    # With the default of a day, pods would keep the tokens of an earlier issuer or key for that long.
                    - --token-expiration=3600
                  resources: {requests: {cpu: 10m, memory: 32Mi}}
                  readinessProbe: {httpGet: {path: /healthz, port: \(Self.port), scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 5}
                  # API servers keep calling it until they learn that it is terminating.
                  lifecycle: {preStop: {sleep: {seconds: 5}}}
                  securityContext:
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    runAsNonRoot: true
                    runAsUser: 65534
                    capabilities: {drop: [ALL]}
                    seccompProfile: {type: RuntimeDefault}
                  volumeMounts: [{name: certificate, mountPath: /etc/webhook/certs, readOnly: true}]
              volumes: [{name: certificate, secret: {secretName: \(Self.name)}}]

        """
    }

    private var webhook: String {
        """
        apiVersion: admissionregistration.k8s.io/v1
        kind: MutatingWebhookConfiguration
        metadata: {name: \(Self.name)}
        webhooks:
          - name: pod-identity-webhook.amazonaws.com
            clientConfig: {service: {name: \(Self.name), namespace: kube-system, path: /mutate}}
            rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
            objectSelector: {matchExpressions: [{key: eks.amazonaws.com/skip-pod-identity-webhook, operator: DoesNotExist}]}
            # Otherwise no pod could be created while the webhook is down. `validate` reports the pods that it missed.
            failurePolicy: Ignore
            # Sidecars that other webhooks add need the role too.
            reinvocationPolicy: IfNeeded
            sideEffects: None
            admissionReviewVersions: [v1beta1]

        """
    }
}
