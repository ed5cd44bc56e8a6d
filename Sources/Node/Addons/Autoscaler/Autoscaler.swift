import ClusterModel

extension Addon {
    /// cluster-autoscaler, with the keeper as its cloud provider.
    static let autoscaler = Addon(
        name: AddonSpec.autoscaler, oldestMinor: 33, isOnControlPlane: true,
        images: { [ContainerImage("autoscaling/cluster-autoscaler", tag: "v\(ReleaseTable.autoscaler(for: $0))")] },
        manifests: { AutoscalerManifests($0).text })

    /// The folder on control plane machines in which the active keeper provides `autoscalerSocket`.
    public static let autoscalerFolder = "/run/slipway/autoscaler"
    public static let autoscalerSocket = "\(autoscalerFolder)/keeper.sock"

    /// The flags of cluster-autoscaler that a spec may not set.
    public static let reservedAutoscalerFlags: Set = [
        "address", "cloud-config", "cloud-provider", "kubeconfig", "leader-elect", "namespace",
    ]
}

/// Runs one autoscaler on each control plane node, so that another takes over within seconds if a zone fails. The objects have their own
/// names, but the lease has upstream's, so that an autoscaler that was installed by other means never runs at the same time.
struct AutoscalerManifests {
    private static let name = "slipway-autoscaler"
    private static let port = 8085

    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    private var command: String {
        let own = [
            "cloud-provider": "externalgrpc", "cloud-config": "/etc/autoscaler/cloud.yaml",
            // The keeper repairs nodes that aren't ready, within its hourly limit.
            "scale-down-unready-enabled": "false",
            // Pools in different zones are otherwise the same, and should grow evenly.
            "balance-similar-node-groups": "true",
        ]
        let flags = own.merging(input.autoscalerFlags) { $1 }.sorted { $0.key < $1.key }.map { "--\($0.key)=\($0.value)" }
        // The autoscaler refuses to start with both kinds of flag.
        let ignored = input.autoscalerFlags["balancing-label"] == nil ? Self.placeLabels.map { "--balancing-ignore-label=\($0)" } : []
        return YAMLLiteral.command(["/cluster-autoscaler", "--startup-taint=slipway.dev/starting"] + ignored + flags)
    }

    /// The labels that only name a node's pool, host or zone. The autoscaler balances pools only if their nodes agree on all other labels,
    /// and with an external provider it doesn't know a cloud's own.
    private static let placeLabels = [
        "slipway.dev/pool", "slipway.dev/host", "topology.ebs.csi.aws.com/zone", "topology.k8s.aws/zone-id", "csi.hetzner.cloud/location",
    ]

    private var access: String {
        ServiceAccountManifests.text(
            Self.name,
            clusterRules: """
                - apiGroups: [""]
                  resources: [namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, replicationcontrollers, services]
                  verbs: [get, list, watch]
                - {apiGroups: [""], resources: [nodes], verbs: [update]}
                - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
                - {apiGroups: [""], resources: [events], verbs: [create, patch]}
                - {apiGroups: [apps], resources: [daemonsets, replicasets, statefulsets], verbs: [get, list, watch]}
                - {apiGroups: [batch], resources: [jobs], verbs: [get, list, watch]}
                - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch]}
                - {apiGroups: [resource.k8s.io], resources: [deviceclasses, resourceclaims, resourceslices], verbs: [get, list, watch]}
                - apiGroups: [storage.k8s.io]
                  resources: [csidrivers, csinodes, csistoragecapacities, storageclasses, volumeattachments]
                  verbs: [get, list, watch]
                """,
            namespaceRules: """
                - {apiGroups: [""], resources: [configmaps], verbs: [create, list, watch]}
                - {apiGroups: [""], resources: [configmaps], resourceNames: [cluster-autoscaler-status], verbs: [delete, get, update]}
                - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
                - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cluster-autoscaler], verbs: [get, update]}
                """)
    }

    var text: String {
        let name = Self.name
        return access + """
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: \(name), namespace: kube-system}
            data: {cloud.yaml: "address: unix://\(Addon.autoscalerSocket)\\n"}
            ---
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: \(name), namespace: kube-system}
            spec:
              selector: {matchLabels: {app: \(name)}}
              # A pod whose flags are refused exits at once, and must not count as available.
              minReadySeconds: 5
              template:
                metadata: {labels: {app: \(name)}}
                spec:
                  priorityClassName: system-cluster-critical
                  serviceAccountName: \(name)
                  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
                  tolerations: [{operator: Exists}]
                  containers:
                    - name: cluster-autoscaler
                      image: \(Addon.autoscaler.defaultImages(input.version).map { "\($0)" }.joined())
                      imagePullPolicy: IfNotPresent
                      command: \(command)
                      resources: {requests: {cpu: 20m, memory: 100Mi}}
                      ports: [{containerPort: \(Self.port), name: metrics, protocol: TCP}]
                      # Its health check fails while no keeper runs, which no restart would fix.
                      readinessProbe: {tcpSocket: {port: metrics}, periodSeconds: 2}
                      securityContext:
                        allowPrivilegeEscalation: false
                        readOnlyRootFilesystem: true
                        # Only root can open the keeper's socket.
                        runAsUser: 0
                        capabilities: {drop: [ALL]}
                        seccompProfile: {type: RuntimeDefault}
                      volumeMounts:
                        - {name: settings, mountPath: /etc/autoscaler, readOnly: true}
                        - {name: keeper, mountPath: \(Addon.autoscalerFolder), readOnly: true}
                  volumes:
                    - {name: settings, configMap: {name: \(name)}}
                    - {name: keeper, hostPath: {path: \(Addon.autoscalerFolder), type: DirectoryOrCreate}}

            """
    }
}
