import ClusterModel

/// The manifests of local-path-provisioner, which creates a folder for each claim with a short-lived helper pod.
struct StorageManifests {
    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    private static let name = "local-path-provisioner"
    /// A dedicated namespace, because permission to create pods gives access to everything that other pods in the namespace can use.
    private static let namespace = "local-path-storage"

    private var images: [String] { Addon.storage.defaultImages(input.version).map { "\($0)" } }

    private var configuration: String {
        guard input.isOnHosts else { return #"{"sharedFileSystemPath": "\#(LocalVolumes.onMachines)"}"# }
        return #"{"nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["\#(LocalVolumes.onMachines)"]}]}"#
    }

    private var account: String {
        ServiceAccountManifests.text(
            Self.name, namespace: Self.namespace, role: "slipway:\(Self.name)",
            clusterRules: """
                - {apiGroups: [""], resources: [nodes, persistentvolumeclaims], verbs: [get, list, watch]}
                - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, update, delete]}
                - {apiGroups: [""], resources: [events], verbs: [create, patch]}
                - {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, list, watch]}
                """,
            namespaceRules: """
                - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, create, delete]}
                - {apiGroups: [""], resources: [pods/log], verbs: [get]}
                - {apiGroups: [""], resources: [configmaps], verbs: [get, list]}
                """)
    }

    var text: String {
        let name = Self.name
        return """
            apiVersion: v1
            kind: Namespace
            metadata: {name: \(Self.namespace)}
            ---
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata:
              name: local-path
              annotations: {storageclass.kubernetes.io/is-default-class: "true"}
            provisioner: rancher.io/local-path
            reclaimPolicy: Delete
            volumeBindingMode: WaitForFirstConsumer
            ---
            \(account)
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: \(name), namespace: \(Self.namespace)}
            data:
              config.json: '\(configuration)'
              setup: |
                mkdir -m 0777 -p "$VOL_DIR"
              teardown: |
                rm -rf "$VOL_DIR"
              helperPod.yaml: |
                apiVersion: v1
                kind: Pod
                metadata: {name: volume}
                spec:
                  priorityClassName: system-node-critical
                  tolerations: [{operator: Exists}]
                  containers: [{name: volume, image: "\(images.last ?? "")", imagePullPolicy: IfNotPresent}]
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: \(name), namespace: \(Self.namespace)}
            spec:
              replicas: 1
              strategy: {type: Recreate}
              selector: {matchLabels: {app: \(name)}}
              template:
                metadata: {labels: {app: \(name)}}
                spec:
                  priorityClassName: system-cluster-critical
                  serviceAccountName: \(name)
                  nodeSelector: {kubernetes.io/os: linux}
                  tolerations: \(input.tolerations)
                  containers:
                    - name: provisioner
                      image: \(images.first ?? "")
                      imagePullPolicy: IfNotPresent
                      command: [local-path-provisioner, start, --config, /etc/config/config.json]
                      args: [--configmap-name, \(name), --service-account-name, \(name)]
                      env:
                        - {name: POD_NAMESPACE, value: \(Self.namespace)}
                        - {name: CONFIG_MOUNT_PATH, value: /etc/config/}
                      resources: {limits: {memory: 128Mi}, requests: {cpu: 10m, memory: 32Mi}}
                      readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 2}
                      securityContext:
                        allowPrivilegeEscalation: false
                        readOnlyRootFilesystem: true
                        capabilities: {drop: [ALL]}
                      volumeMounts: [{name: config, mountPath: /etc/config, readOnly: true}]
                  volumes: [{name: config, configMap: {name: \(name)}}]

            """
    }
}
