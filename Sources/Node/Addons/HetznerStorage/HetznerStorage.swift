import ClusterModel

extension Addon {
    /// Hetzner's CSI driver. Its controllers run on the control plane, and a plugin on each node mounts the volumes.
    static let hetznerStorage = Addon(
        name: "storage", fits: { $0.cloudController == "hcloud" }, oldestMinor: 33, usesCloud: true, isOnAllNodes: true,
        tokenSecret: HetznerStorageManifests.secret, images: { _ in [HetznerStorageManifests.image] + CSISidecar.allCases.map(\.image) },
        manifests: { HetznerStorageManifests(input: $0).text })
}

/// The controller and the node plugin, both as DaemonSets so that drains skip them. Only the controller gets the token, so it never
/// reaches a worker.
struct HetznerStorageManifests {
    let input: AddonInput

    static let image = ContainerImage(registry: "docker.io", "hetznercloud/hcloud-csi-driver", tag: "v2.22.1")
    private static let driver = "csi.hetzner.cloud"
    private static let controller = "hcloud-csi-controller"
    private static let node = "hcloud-csi-node"
    private static let plugin = "/var/lib/kubelet/plugins/\(driver)"
    static let secret = CloudTokenSecret(name: controller)

    var text: String {
        [CSISidecar.account(Self.controller, rules: CSISidecar.controllerRules), Self.secret.manifest, storageClass, controllers, nodes]
            .joined(separator: "---\n")
    }

    private var storageClass: String {
        """
        apiVersion: storage.k8s.io/v1
        kind: CSIDriver
        metadata: {name: \(Self.driver)}
        spec: {attachRequired: true, podInfoOnMount: true, fsGroupPolicy: File}
        ---
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata:
          name: hcloud-volumes
          annotations: {storageclass.kubernetes.io/is-default-class: "true"}
        provisioner: \(Self.driver)
        reclaimPolicy: Delete
        allowVolumeExpansion: true
        volumeBindingMode: WaitForFirstConsumer

        """
    }

    private var controllers: String {
        let name = Self.controller
        let arguments: [CSISidecar: [String]] = [.provisioner: ["--strict-topology"], .attacher: ["--default-fstype=ext4"]]
        let probe = CSISidecar.probe.container(["--http-endpoint=127.0.0.1:9808"])
        let sidecars = CSISidecar.controllers(for: input.version, arguments: arguments) + [probe]
        return """
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: \(name), namespace: kube-system}
            spec:
              selector: {matchLabels: {app: \(name)}}
              template:
                metadata: {labels: {app: \(name)}}
                spec:
                  priorityClassName: system-cluster-critical
                  serviceAccountName: \(name)
                  # The controller must not depend on the pod network or on the cluster's DNS.
                  hostNetwork: true
                  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
                  tolerations:
                    - {key: CriticalAddonsOnly, operator: Exists}
                    - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
                  securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
                  containers:
                    - name: driver
                      image: \(Self.image)
                      imagePullPolicy: IfNotPresent
                      args: [-controller]
                      env:
                        - \(Self.secret.variable("HCLOUD_TOKEN"))
                        - {name: CSI_ENDPOINT, value: "unix:///csi/csi.sock"}
                        - {name: ENABLE_METRICS, value: "false"}
                        - {name: HCLOUD_VOLUME_DEFAULT_LOCATION, value: "\(input.firstZone ?? "")"}
                        - {name: HCLOUD_VOLUME_EXTRA_LABELS, value: "\(input.tagList)"}
                      resources: {requests: {cpu: 10m, memory: 40Mi}}
                      livenessProbe: \(Self.liveness(port: 9808))
                      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true}
                      volumeMounts: [{name: socket, mountPath: /csi}]
                    - \(sidecars.joined(separator: "\n        - "))
                  volumes: [{name: socket, emptyDir: {}}]

            """
    }

    private var nodes: String {
        """
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: \(Self.node), namespace: kube-system}
        spec:
          selector: {matchLabels: {app: \(Self.node)}}
          updateStrategy: {rollingUpdate: {maxUnavailable: 10%}}
          template:
            metadata: {labels: {app: \(Self.node)}}
            spec:
              priorityClassName: system-node-critical
              automountServiceAccountToken: false
              # The plugin reads its server's ID from the metadata service, which a pod network may block.
              hostNetwork: true
              nodeSelector: {kubernetes.io/os: linux}
              tolerations: [{operator: Exists}]
              containers:
                - name: driver
                  image: \(Self.image)
                  imagePullPolicy: IfNotPresent
                  args: [-node]
                  env: [{name: CSI_ENDPOINT, value: "unix:///csi/csi.sock"}, {name: ENABLE_METRICS, value: "false"}]
                  resources: {requests: {cpu: 10m, memory: 40Mi}}
                  livenessProbe: \(Self.liveness(port: 9809))
                  securityContext: {privileged: true}
                  volumeMounts:
                    - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
                    - {name: socket, mountPath: /csi}
                    - {name: devices, mountPath: /dev}
                - name: registrar
                  image: \(CSISidecar.registrar.image)
                  imagePullPolicy: IfNotPresent
                  args: [--csi-address=/csi/csi.sock, --kubelet-registration-path=\(Self.plugin)/csi.sock]
                  resources: {requests: {cpu: 10m, memory: 32Mi}}
                  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true}
                  volumeMounts: [{name: socket, mountPath: /csi}, {name: registration, mountPath: /registration}]
                - \(CSISidecar.probe.container(["--http-endpoint=127.0.0.1:9809"]))
              volumes:
                - {name: kubelet, hostPath: {path: /var/lib/kubelet, type: Directory}}
                - {name: socket, hostPath: {path: \(Self.plugin), type: DirectoryOrCreate}}
                - {name: registration, hostPath: {path: /var/lib/kubelet/plugins_registry, type: DirectoryOrCreate}}
                - {name: devices, hostPath: {path: /dev, type: Directory}}

        """
    }

    private static func liveness(port: Int) -> String {
        "{httpGet: {host: 127.0.0.1, path: /healthz, port: \(port)}, initialDelaySeconds: 10, timeoutSeconds: 3, failureThreshold: 5}"
    }
}
