import ClusterModel

/// The containers of the Kubernetes project that connect a cloud's CSI driver to the API and to kubelet.
enum CSISidecar: String, CaseIterable {
    case provisioner, attacher, resizer, registrar, probe

    var image: ContainerImage {
        switch self {
        case .provisioner: ContainerImage("sig-storage/csi-provisioner", tag: "v6.3.0")
        case .attacher: ContainerImage("sig-storage/csi-attacher", tag: "v4.12.0")
        case .resizer: ContainerImage("sig-storage/csi-resizer", tag: "v2.2.1")
        case .registrar: ContainerImage("sig-storage/csi-node-driver-registrar", tag: "v2.17.0")
        case .probe: ContainerImage("sig-storage/livenessprobe", tag: "v2.19.0")
        }
    }

    /// Returns the container as one line of YAML. The driver's socket must be in the pod's volume `socket`.
    func container(_ arguments: [String]) -> String { Self.container(rawValue, image, ["--csi-address=/csi/csi.sock"] + arguments) }

    static func container(_ name: String, _ image: ContainerImage, _ arguments: [String]) -> String {
        let arguments = arguments.map { "\"\($0)\"" }.joined(separator: ", ")
        return "{name: \(name), image: \"\(image)\", imagePullPolicy: IfNotPresent, args: [\(arguments)], "
            + "resources: {requests: {cpu: 10m, memory: 32Mi}}, volumeMounts: [{name: socket, mountPath: /csi}], "
            + "securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true}}"
    }

    /// Returns the containers that create, attach and enlarge volumes.
    /// - Parameter arguments: Additional arguments, by container.
    static func controllers(for version: KubernetesVersion, arguments: [CSISidecar: [String]] = [:]) -> [String] {
        // VolumeAttributesClass is served since 1.34. On older releases the controllers would wait for it forever.
        let hasAttributes = version.minor >= 34
        let features = "--feature-gates=Topology=true" + (hasAttributes ? "" : ",VolumeAttributesClass=false")
        let resizing: [String] = hasAttributes ? [] : ["--feature-gates=VolumeAttributesClass=false"]
        let usual: [(sidecar: CSISidecar, arguments: [String])] = [
            (.provisioner, ["--timeout=60s", "--leader-election", "--extra-create-metadata", "--default-fstype=ext4", features]),
            (.attacher, ["--timeout=6m", "--leader-election"]),
            (.resizer, ["--timeout=60s", "--leader-election", "--handle-volume-inuse-error=false"] + resizing),
        ]
        return usual.map { $0.sidecar.container($0.arguments + (arguments[$0.sidecar] ?? [])) }
    }

    /// The RBAC rules that `controllers` need.
    static let controllerRules = """
        - {apiGroups: [""], resources: [nodes, pods], verbs: [get, list, watch]}
        - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete]}
        - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
        - {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
        - {apiGroups: [""], resources: [events], verbs: [list, watch, create, update, patch]}
        - {apiGroups: [storage.k8s.io], resources: [csinodes, storageclasses, volumeattributesclasses], verbs: [get, list, watch]}
        - {apiGroups: [storage.k8s.io], resources: [volumeattachments], verbs: [get, list, watch, patch]}
        - {apiGroups: [storage.k8s.io], resources: [volumeattachments/status], verbs: [patch]}
        """

    /// Returns the service account and RBAC objects of a controller, including access to leases for leader election.
    /// - Parameter rules: The RBAC rules as YAML, one per line.
    static func account(_ name: String, rules: String) -> String {
        ServiceAccountManifests.text(
            name, role: "slipway:\(name)", clusterRules: rules,
            namespaceRules: "- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, delete]}")
    }
}
