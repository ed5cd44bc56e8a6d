import ClusterModel

/// The controller and the node plugin, both as DaemonSets so that drains skip them. Only one controller is active at a time.
struct AWSStorageManifests {
    static let image = ContainerImage("provider-aws/aws-ebs-csi-driver", tag: "v1.64.0")

    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    static let driver = "ebs.csi.aws.com"
    static let controller = "ebs-csi-controller"
    private static let node = "ebs-csi-node"
    private static let plugin = "/var/lib/kubelet/plugins/\(driver)"

    private var tagsArgument: String {
        let argument = "--extra-tags=\(input.tagList)"
        // User tags may contain colons and spaces, but not quotes.
        return input.cloudTags.isEmpty ? argument : "\"\(argument)\""
    }

    private var keyParameter: String { input.volumeKey.map { ", kmsKeyId: \"\($0)\"" } ?? "" }

    var text: String {
        let account = CSISidecar.account(Self.controller, rules: CSISidecar.controllerRules)
        return [account, access, controllers(Self.controller, CSISidecar.controllers(for: input.version), probePort: 9808), nodes]
            .joined(separator: "---\n")
    }

    private var access: String {
        """
        apiVersion: storage.k8s.io/v1
        kind: CSIDriver
        metadata: {name: \(Self.driver)}
        spec: {attachRequired: true, podInfoOnMount: false, fsGroupPolicy: File}
        ---
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata:
          name: gp3
          annotations: {storageclass.kubernetes.io/is-default-class: "true"}
        provisioner: \(Self.driver)
        parameters: {type: gp3, encrypted: "true"\(keyParameter)}
        reclaimPolicy: Delete
        allowVolumeExpansion: true
        volumeBindingMode: WaitForFirstConsumer
        ---
        \(nodeAccount)
        """
    }

    private var nodeAccount: String {
        ServiceAccountManifests.text(
            Self.node, role: "slipway:\(Self.node)",
            clusterRules: """
                - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
                - {apiGroups: [storage.k8s.io], resources: [csinodes, volumeattachments], verbs: [get, list, watch]}
                """)
    }

    /// Returns a control plane DaemonSet with the driver, which calls AWS, and the sidecars that watch the Kubernetes API for it.
    func controllers(_ name: String, _ programs: [String], probePort: Int) -> String {
        """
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
              # Instance metadata, and with it the control plane's permissions, answers the machine alone.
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
                  args:
                    - controller
                    - --endpoint=unix:///csi/csi.sock
                    - --k8s-tag-cluster-id=\(input.clusterName)
                    - \(tagsArgument)
                  env: [{name: AWS_REGION, value: "\(input.region ?? "")"}]
                  resources: {requests: {cpu: 10m, memory: 40Mi}}
                  livenessProbe:
                    httpGet: {host: 127.0.0.1, path: /healthz, port: \(probePort)}
                    initialDelaySeconds: 10
                    timeoutSeconds: 60
                  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true}
                  volumeMounts: [{name: socket, mountPath: /csi}]
                - \((programs + [CSISidecar.probe.container(["--http-endpoint=127.0.0.1:\(probePort)"])]).joined(separator: "\n        - "))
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
              serviceAccountName: \(Self.node)
              nodeSelector: {kubernetes.io/os: linux}
              tolerations: [{operator: Exists}]
              containers:
                - name: driver
                  image: \(Self.image)
                  imagePullPolicy: IfNotPresent
                  args:
                    - node
                    - --endpoint=unix:///csi/csi.sock
                    - --csi-mount-point-prefix=/var/lib/kubelet/plugins/kubernetes.io/csi/\(Self.driver)/
                    # Instance metadata does not answer pods.
                    - --metadata-sources=kubernetes
                  env: [{name: CSI_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
                  resources: {requests: {cpu: 10m, memory: 40Mi}}
                  # Waits, on a node that is drained, until its volumes are detached.
                  lifecycle: {preStop: {exec: {command: [/bin/aws-ebs-csi-driver, pre-stop-hook]}}}
                  livenessProbe: {httpGet: {path: /healthz, port: 9808}, initialDelaySeconds: 10, timeoutSeconds: 3, failureThreshold: 5}
                  securityContext: {privileged: true, readOnlyRootFilesystem: true}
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
                  volumeMounts:
                    - {name: socket, mountPath: /csi}
                    - {name: registration, mountPath: /registration}
                - \(CSISidecar.probe.container([]))
              volumes:
                - {name: kubelet, hostPath: {path: /var/lib/kubelet, type: Directory}}
                - {name: socket, hostPath: {path: \(Self.plugin), type: DirectoryOrCreate}}
                - {name: registration, hostPath: {path: /var/lib/kubelet/plugins_registry, type: DirectoryOrCreate}}
                - {name: devices, hostPath: {path: /dev, type: Directory}}

        """
    }
}
