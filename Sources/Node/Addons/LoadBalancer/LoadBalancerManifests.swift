import ClusterModel

/// The MetalLB manifests for layer 2 mode. MetalLB exits if any of its CRDs is missing, so all are installed. They have no schemas, because
/// only Slipway writes these objects.
struct LoadBalancerManifests {
    static let version = "v0.16.1"

    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    private static let kinds = [
        (kind: "BFDProfile", plural: "bfdprofiles", versions: ["v1beta1"]), ("BGPAdvertisement", "bgpadvertisements", ["v1beta1"]),
        ("BGPPeer", "bgppeers", ["v1beta1", "v1beta2"]), ("Community", "communities", ["v1beta1"]),
        ("ConfigurationState", "configurationstates", ["v1beta1"]),
        ("IPAddressPool", "ipaddresspools", ["v1beta1"]), ("L2Advertisement", "l2advertisements", ["v1beta1"]),
        ("ServiceBGPStatus", "servicebgpstatuses", ["v1beta1"]), ("ServiceL2Status", "servicel2statuses", ["v1beta1"]),
    ]

    private var definitions: String {
        Self.kinds.map { kind, plural, versions in
            """
            ---
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: \(plural).metallb.io}
            spec:
              group: metallb.io
              scope: Namespaced
              names: {kind: \(kind), listKind: \(kind)List, plural: \(plural), singular: \(kind.lowercased())}
              versions:
            \(versions.map { name in
                """
                    - name: \(name)
                      served: true
                      storage: \(name == versions.last)
                      subresources: {status: {}}
                      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                """
            }.joined(separator: "\n"))

            """
        }.joined()
    }

    private func image(_ name: String) -> String {
        Addon.loadBalancer.defaultImages(input.version).first { $0.repository.hasSuffix("/\(name)") }.map { "\($0)" } ?? ""
    }

    /// The address pool, or a placeholder until the network exists.
    private var addresses: String {
        if let range = input.loadBalancerAddresses { return "\(range)" }
        guard let range = input.machineRange, let addresses = LocalCloudSpec.loadBalancerAddresses(in: range) else {
            return "of the machines"
        }
        return "\(addresses.first)-\(addresses.last)"
    }

    /// Returns a container's probes, each on a new line. A mirror's other release may have no health port.
    /// - Parameter host: The address that the program listens on, if that isn't the pod's.
    private func probes(of name: String, host: String? = nil) -> String {
        let tag = input.imageTags?["quay.io/metallb/\(name)"] ?? Self.version
        guard tag == Self.version else { return "" }
        let place = (host.map { "host: \($0), " } ?? "") + "port: \(NodePorts.loadBalancerHealth)"
        return [("livenessProbe", "/healthz"), ("readinessProbe", "/readyz")].map { probe, path in
            "\n          \(probe): {httpGet: {\(place), path: \(path)}, initialDelaySeconds: 10, timeoutSeconds: 5}"
        }.joined()
    }

    private static let security = "{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}"

    var text: String {
        """
        apiVersion: v1
        kind: Namespace
        metadata:
          name: metallb-system
          labels: {pod-security.kubernetes.io/enforce: privileged}
        \(definitions)---
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: controller, namespace: metallb-system}
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: speaker, namespace: metallb-system}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: "metallb-system:controller"}
        rules:
          - {apiGroups: [""], resources: [services, namespaces], verbs: [get, list, watch]}
          - {apiGroups: [""], resources: [nodes], verbs: [list]}
          - {apiGroups: [""], resources: [services/status], verbs: [update]}
          - {apiGroups: [""], resources: [events], verbs: [create, patch]}
          - {apiGroups: [metallb.io], resources: [configurationstates, configurationstates/status], verbs: ["*"]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: "metallb-system:speaker"}
        rules:
          - {apiGroups: [""], resources: [services, nodes, namespaces], verbs: [get, list, watch]}
          - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
          - {apiGroups: [""], resources: [events], verbs: [create, patch]}
          - apiGroups: [metallb.io]
            resources: [configurationstates, configurationstates/status, servicel2statuses, servicel2statuses/status]
            verbs: ["*"]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "metallb-system:controller"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metallb-system:controller"}
        subjects: [{kind: ServiceAccount, name: controller, namespace: metallb-system}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "metallb-system:speaker"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metallb-system:speaker"}
        subjects: [{kind: ServiceAccount, name: speaker, namespace: metallb-system}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: metallb, namespace: metallb-system}
        rules:
          - {apiGroups: [""], resources: [pods, secrets, configmaps], verbs: [get, list, watch]}
          - {apiGroups: [metallb.io], resources: ["*"], verbs: ["*"]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: controller, namespace: metallb-system}
        rules:
          # The speakers know each other by a key that it makes.
          - {apiGroups: [""], resources: [secrets], verbs: [create]}
          - {apiGroups: [apps], resources: [deployments], resourceNames: [controller], verbs: [get]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: metallb, namespace: metallb-system}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: metallb}
        subjects:
          - {kind: ServiceAccount, name: controller, namespace: metallb-system}
          - {kind: ServiceAccount, name: speaker, namespace: metallb-system}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: controller, namespace: metallb-system}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: controller}
        subjects: [{kind: ServiceAccount, name: controller, namespace: metallb-system}]
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: speaker, namespace: metallb-system}
        data:
          # The links of pods, and their bridge.
          excludel2.yaml: |
            announcedInterfacesToExclude: ["^lo$", "^veth.*", "^cni.*"]
        ---
        apiVersion: metallb.io/v1beta1
        kind: IPAddressPool
        metadata: {name: machines, namespace: metallb-system}
        spec: {autoAssign: true, addresses: ["\(addresses)"]}
        ---
        apiVersion: metallb.io/v1beta1
        kind: L2Advertisement
        metadata: {name: machines, namespace: metallb-system}
        spec: {ipAddressPools: [machines]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: controller, namespace: metallb-system}
        spec:
          replicas: 1
          selector: {matchLabels: {app: metallb, component: controller}}
          template:
            metadata: {labels: {app: metallb, component: controller}}
            spec:
              priorityClassName: system-cluster-critical
              serviceAccountName: controller
              terminationGracePeriodSeconds: 0
              nodeSelector: {kubernetes.io/os: linux}
              tolerations: \(input.tolerations)
              securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
              containers:
                - name: controller
                  image: \(image("controller"))
                  imagePullPolicy: IfNotPresent
                  args: [--log-level=info, --webhook-mode=disabled]
                  env:
                    - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                    - {name: METALLB_ML_SECRET_NAME, value: memberlist}
                    - {name: METALLB_DEPLOYMENT, value: controller}
                  resources: {requests: {cpu: 10m, memory: 40Mi}}\(probes(of: "controller"))
                  securityContext: \(Self.security)
        ---
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: speaker, namespace: metallb-system}
        spec:
          selector: {matchLabels: {app: metallb, component: speaker}}
          template:
            metadata: {labels: {app: metallb, component: speaker}}
            spec:
              priorityClassName: system-node-critical
              serviceAccountName: speaker
              terminationGracePeriodSeconds: 2
              hostNetwork: true
              nodeSelector: {kubernetes.io/os: linux}
              tolerations: \(input.tolerations)
              containers:
                - name: speaker
                  image: \(image("speaker"))
                  imagePullPolicy: IfNotPresent
                  args: [--log-level=info]
                  env:
                    - {name: METALLB_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
                    - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                    - {name: METALLB_ML_BIND_ADDR, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
                    - {name: METALLB_ML_LABELS, value: "app=metallb,component=speaker"}
                    - {name: METALLB_ML_SECRET_KEY_PATH, value: /etc/ml_secret_key}
                  resources: {requests: {cpu: 10m, memory: 40Mi}}\(probes(of: "speaker", host: "127.0.0.1"))
                  securityContext:
                    allowPrivilegeEscalation: false
                    readOnlyRootFilesystem: true
                    capabilities: {add: [NET_RAW], drop: [ALL]}
                  volumeMounts:
                    - {name: memberlist, mountPath: /etc/ml_secret_key, readOnly: true}
                    - {name: settings, mountPath: /etc/metallb, readOnly: true}
              volumes:
                - {name: memberlist, secret: {secretName: memberlist}}
                - {name: settings, configMap: {name: speaker}}

        """
    }
}
