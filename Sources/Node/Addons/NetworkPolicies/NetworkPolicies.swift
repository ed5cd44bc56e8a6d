import ClusterModel

extension Addon {
    /// kube-network-policies, which enforces network policies on Slipway's pod network. It inspects only the first packet of each
    /// connection of the pods that a policy selects.
    static let networkPolicies = Addon(
        name: AddonSpec.networkPolicies,
        // It needs containerd 2, which reports a pod's address before the pod starts.
        oldestMinor: 33, isOnAllNodes: true, isForOwnNetwork: true,
        images: { _ in [ContainerImage("networking/kube-network-policies", tag: "v1.1.3")] },
        manifests: { NetworkPoliciesManifests($0).text })
}

/// Manifests that use upstream's names and selector. This prevents two installations from filtering the same packets, and lets the add-on
/// take over the objects of the published manifests.
struct NetworkPoliciesManifests {
    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    private var image: String { Addon.networkPolicies.defaultImages(input.version).first.map { "\($0)" } ?? "" }

    var text: String { access + workload }

    private var access: String {
        ServiceAccountManifests.text(
            "kube-network-policies",
            clusterRules: """
                - {apiGroups: [""], resources: [pods, namespaces], verbs: [list, watch]}
                - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, watch]}
                """)
    }

    /// Before 2.1, containerd doesn't report a pod's address, so the enforcer reads it from the pod's network namespace.
    private var readsNamespaces: Bool { input.containerd.map { $0 < ComponentVersion(major: 2, minor: 1, patch: 0) } ?? false }

    private var workload: String {
        let mount = readsNamespaces ? ", {name: netns, mountPath: /var/run/netns, mountPropagation: HostToContainer}" : ""
        let volume = readsNamespaces ? ", {name: netns, hostPath: {path: /var/run/netns, type: DirectoryOrCreate}}" : ""
        return """
            ---
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: kube-network-policies, namespace: kube-system}
            spec:
              selector: {matchLabels: {app: kube-network-policies}}
              updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 10%}}
              template:
                metadata: {labels: {app: kube-network-policies}}
                spec:
                  priorityClassName: system-node-critical
                  serviceAccountName: kube-network-policies
                  hostNetwork: true
                  nodeSelector: {kubernetes.io/os: linux}
                  # Before any other pod, wherever there may be one.
                  tolerations: [{operator: Exists}]
                  containers:
                    - name: kube-network-policies
                      image: \(image)
                      imagePullPolicy: IfNotPresent
                      # From v=2 on it writes a line for each packet.
                      args:
                        - /bin/netpol
                        - --hostname-override=$(NODE_NAME)
                        - --nfqueue-id=98
                        - --metrics-bind-address=127.0.0.1:9080
                        - --v=1
                      env:
                        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
                      resources: {requests: {cpu: 50m, memory: 50Mi}}
                      securityContext: {privileged: true}
                      volumeMounts: [{name: runtime, mountPath: /var/run/nri}\(mount)]
                  volumes: [{name: runtime, hostPath: {path: /var/run/nri}}\(volume)]

            """
    }
}
