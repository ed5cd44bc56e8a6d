import ClusterModel

extension Addon {
    /// metrics-server, which reports the resource usage of pods and nodes for `kubectl top` and autoscalers.
    static let metrics = Addon(
        name: "metrics",
        images: { [ContainerImage("metrics-server/metrics-server", tag: "v\(ReleaseTable.nearestRow(to: $0).metricsServer)")] },
        manifests: { MetricsManifests($0).text })
}

struct MetricsManifests {
    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    private var image: String { Addon.metrics.defaultImages(input.version).first.map { "\($0)" } ?? "" }

    var text: String {
        """
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: metrics-server, namespace: kube-system}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata:
          name: "system:aggregated-metrics-reader"
          labels:
            rbac.authorization.k8s.io/aggregate-to-admin: "true"
            rbac.authorization.k8s.io/aggregate-to-edit: "true"
            rbac.authorization.k8s.io/aggregate-to-view: "true"
        rules:
          - {apiGroups: [metrics.k8s.io], resources: [pods, nodes], verbs: [get, list, watch]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: "system:metrics-server"}
        rules:
          - {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
          - {apiGroups: [""], resources: [pods, nodes], verbs: [get, list, watch]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "system:metrics-server"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:metrics-server"}
        subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "metrics-server:system:auth-delegator"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator"}
        subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: metrics-server-auth-reader, namespace: kube-system}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
        subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: metrics-server, namespace: kube-system}
        spec:
          selector: {k8s-app: metrics-server}
          ports: [{name: https, port: 443, protocol: TCP, targetPort: 10250}]
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: metrics-server
          namespace: kube-system
          labels: {k8s-app: metrics-server}
        spec:
          replicas: 1
          strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0}}
          selector: {matchLabels: {k8s-app: metrics-server}}
          template:
            metadata: {labels: {k8s-app: metrics-server}}
            spec:
              priorityClassName: system-cluster-critical
              serviceAccountName: metrics-server
              nodeSelector: {kubernetes.io/os: linux}
              tolerations: \(input.tolerations)
              containers:
                - name: metrics-server
                  image: \(image)
                  imagePullPolicy: IfNotPresent
                  args:
                    # In memory, and in no volume: a pod with one keeps its node from being drained.
                    - --cert-dir=/dev/shm
                    - --secure-port=10250
                    - --kubelet-preferred-address-types=InternalIP
                    - --kubelet-use-node-status-port
                    - --kubelet-certificate-authority=/var/run/secrets/kubernetes.io/serviceaccount/ca.crt
                    - --metric-resolution=15s
                  resources: {requests: {cpu: 100m, memory: 200Mi}}
                  ports: [{containerPort: 10250, name: https, protocol: TCP}]
                  livenessProbe:
                    httpGet: {path: /livez, port: https, scheme: HTTPS}
                    initialDelaySeconds: 30
                    periodSeconds: 10
                  readinessProbe: {httpGet: {path: /readyz, port: https, scheme: HTTPS}, periodSeconds: 2}
                  securityContext:
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    runAsNonRoot: true
                    runAsUser: 1000
                    capabilities: {drop: [ALL]}
        ---
        apiVersion: apiregistration.k8s.io/v1
        kind: APIService
        metadata: {name: v1beta1.metrics.k8s.io}
        spec:
          group: metrics.k8s.io
          version: v1beta1
          groupPriorityMinimum: 100
          versionPriority: 100
          # Its certificate is its own work, new with each pod.
          insecureSkipTLSVerify: true
          service: {name: metrics-server, namespace: kube-system}

        """
    }
}
