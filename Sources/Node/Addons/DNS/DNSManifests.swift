import ClusterModel

struct DNSManifests {
    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    /// One replica per 16 workers, and at least two, because pods depend on DNS.
    private var replicas: Int { max(2, (input.workers + 15) / 16) }

    /// By default, a pod waits five minutes for its node. An unreachable node has been silent for 40 seconds or more already, but one
    /// that isn't ready may only be restarting containerd.
    private static let lostNodeTolerations = [
        "{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 0}",
        "{key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}",
    ]

    private var configuration: String {
        let kubernetes = [
            "kubernetes cluster.local in-addr.arpa ip6.arpa {", "    pods insecure", "    fallthrough in-addr.arpa ip6.arpa", "    ttl 30",
            "}",
        ]
        // CoreDNS exits if resolv.conf lists no server. In that case a second server block answers NXDOMAIN for external names. It can't be
        // a plugin of the first block, because `template` runs before `kubernetes`.
        let upstream = input.resolvesOutside ? "/etc/resolv.conf" : "127.0.0.1:5300"
        let plugins =
            ["errors", "health {", "    lameduck 5s", "}", "ready"] + kubernetes
            + ["prometheus :9153", "forward . \(upstream) {", "    max_concurrent 1000", "}", "cache 30", "loop", "reload", "loadbalance"]
        let noSuchName = [".:5300 {", "    bind 127.0.0.1", "    template ANY ANY {", "        rcode NXDOMAIN", "    }", "}"]
        let lines = [".:53 {"] + plugins.map { "    \($0)" } + ["}"] + (input.resolvesOutside ? [] : noSuchName)
        return lines.joined(separator: "\n" + String(repeating: " ", count: 4))
    }

    /// The disruption budget. It is omitted if all pods share one node, because it would block that node's drain forever.
    private var budget: String {
        guard input.workers > 1 else { return "" }
        let version = input.version.isAtLeast(1, 21) ? "policy/v1" : "policy/v1beta1"
        return """
            ---
            apiVersion: \(version)
            kind: PodDisruptionBudget
            metadata: {name: coredns, namespace: kube-system}
            spec:
              maxUnavailable: 1
              selector: {matchLabels: {k8s-app: kube-dns}}\(input.version.isAtLeast(1, 27) ? "\n  unhealthyPodEvictionPolicy: AlwaysAllow" : "")

            """
    }

    private var image: String { Addon.dns.defaultImages(input.version).first.map { "\($0)" } ?? "" }

    var text: String { access + workload }

    private var access: String {
        ServiceAccountManifests.text(
            "coredns", role: "system:coredns",
            clusterRules: """
                - {apiGroups: [""], resources: [endpoints, services, pods, namespaces], verbs: [list, watch]}
                - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
                """)
    }

    private var workload: String {
        """
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: coredns, namespace: kube-system}
        data:
          Corefile: |
            \(configuration)
        ---
        apiVersion: v1
        kind: Service
        metadata:
          name: kube-dns
          namespace: kube-system
          labels: {k8s-app: kube-dns, kubernetes.io/name: CoreDNS}
        spec:
          clusterIP: \(input.network.dnsAddress)
          selector: {k8s-app: kube-dns}
          ports:
            - {name: dns, port: 53, protocol: UDP, targetPort: 53}
            - {name: dns-tcp, port: 53, protocol: TCP, targetPort: 53}
            - {name: metrics, port: 9153, protocol: TCP, targetPort: 9153}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: coredns
          namespace: kube-system
          labels: {k8s-app: kube-dns}
        spec:
          replicas: \(replicas)
          strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 1}}
          selector: {matchLabels: {k8s-app: kube-dns}}
          template:
            metadata: {labels: {k8s-app: kube-dns}}
            spec:
              priorityClassName: system-cluster-critical
              serviceAccountName: coredns
              nodeSelector: {kubernetes.io/os: linux}
              tolerations: \(input.tolerations(adding: Self.lostNodeTolerations))
              topologySpreadConstraints:
                - maxSkew: 1
                  topologyKey: kubernetes.io/hostname
                  whenUnsatisfiable: ScheduleAnyway
                  labelSelector: {matchLabels: {k8s-app: kube-dns}}
                - maxSkew: 1
                  topologyKey: topology.kubernetes.io/zone
                  whenUnsatisfiable: ScheduleAnyway
                  labelSelector: {matchLabels: {k8s-app: kube-dns}}
              containers:
                - name: coredns
                  image: \(image)
                  imagePullPolicy: IfNotPresent
                  args: [-conf, /etc/coredns/Corefile]
                  resources: {limits: {memory: 170Mi}, requests: {cpu: 100m, memory: 70Mi}}
                  ports:
                    - {containerPort: 53, name: dns, protocol: UDP}
                    - {containerPort: 53, name: dns-tcp, protocol: TCP}
                    - {containerPort: 9153, name: metrics, protocol: TCP}
                  livenessProbe:
                    httpGet: {path: /health, port: 8080}
                    initialDelaySeconds: 60
                    timeoutSeconds: 5
                    failureThreshold: 5
                  readinessProbe: {httpGet: {path: /ready, port: 8181}, periodSeconds: 2}
                  securityContext:
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    capabilities: {add: [NET_BIND_SERVICE], drop: [ALL]}
                  volumeMounts: [{name: config, mountPath: /etc/coredns, readOnly: true}]
              dnsPolicy: Default
              volumes: [{name: config, configMap: {name: coredns}}]
        \(budget)
        """
    }
}
