import ClusterModel

extension Addon {
    /// Snapshots of EBS volumes, and volumes restored from them.
    static let awsSnapshots = Addon(
        name: "snapshots", fits: { $0.cloudController == "aws" }, oldestMinor: 33, usesCloud: true, holdsData: true,
        images: { _ in AWSSnapshotManifests.images }, manifests: { AWSSnapshotManifests($0).text })
}

/// A DaemonSet separate from the `storage` add-on's, because the snapshot controllers exit if their CRDs are missing.
struct AWSSnapshotManifests {
    private static let controller = ContainerImage("sig-storage/snapshot-controller", tag: "v8.6.0")
    private static let snapshotter = ContainerImage("sig-storage/csi-snapshotter", tag: "v8.6.0")
    static let images = [controller, snapshotter, AWSStorageManifests.image, CSISidecar.probe.image]

    private static let name = "ebs-csi-snapshots"
    /// Disables volume group snapshots, whose CRDs aren't installed.
    private static let oneByOne = "--feature-gates=CSIVolumeGroupSnapshot=false"

    private let input: AddonInput

    init(_ input: AddonInput) { self.input = input }

    var text: String {
        let programs = [
            CSISidecar.container("controller", Self.controller, ["--leader-election", Self.oneByOne]),
            CSISidecar.container(
                "snapshotter", Self.snapshotter,
                ["--csi-address=/csi/csi.sock", "--leader-election", "--extra-create-metadata", Self.oneByOne]),
        ]
        let account = CSISidecar.account(Self.name, rules: Self.rights)
        let controllers = AWSStorageManifests(input).controllers(Self.name, programs, probePort: 9809)
        return (kinds + [account, access, controllers]).joined(separator: "---\n")
    }

    // MARK: CRDs

    private var kinds: [String] {
        [
            kind(
                "VolumeSnapshot", scope: "Namespaced", short: "vs",
                columns: [
                    ("Ready", "boolean", ".status.readyToUse"), ("Claim", "string", ".spec.source.persistentVolumeClaimName"),
                    ("Size", "string", ".status.restoreSize"), ("Age", "date", ".metadata.creationTimestamp"),
                ],
                members: """
                    spec:
                      type: object
                      required: [source]
                      properties:
                        volumeSnapshotClassName: {type: string, minLength: 1}
                        source:
                          type: object
                          properties:
                            persistentVolumeClaimName: {type: string}
                            volumeSnapshotContentName: {type: string}
                          x-kubernetes-validations:
                            - {rule: self == oldSelf, message: the source of a snapshot cannot be changed}
                            - rule: has(self.persistentVolumeClaimName) != has(self.volumeSnapshotContentName)
                              message: "name one: persistentVolumeClaimName or volumeSnapshotContentName"
                    """),
            kind(
                "VolumeSnapshotContent", scope: "Cluster", short: "vsc",
                columns: [
                    ("Ready", "boolean", ".status.readyToUse"), ("Policy", "string", ".spec.deletionPolicy"),
                    ("Snapshot", "string", ".spec.volumeSnapshotRef.name"), ("Age", "date", ".metadata.creationTimestamp"),
                ],
                members: """
                    spec:
                      type: object
                      required: [deletionPolicy, driver, source, volumeSnapshotRef]
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        deletionPolicy: {type: string, enum: [Delete, Retain]}
                        driver: {type: string}
                    """),
            kind(
                "VolumeSnapshotClass", scope: "Cluster", short: "vsclass",
                columns: [("Driver", "string", ".driver"), ("Policy", "string", ".deletionPolicy")],
                members: """
                    driver: {type: string}
                    deletionPolicy: {type: string, enum: [Delete, Retain]}
                    parameters: {type: object, additionalProperties: {type: string}}
                    """, required: "[deletionPolicy, driver]", hasStatus: false),
        ]
    }

    /// Returns a CRD. Fields that only the controllers write are left out of its schema.
    private func kind(
        _ kind: String, scope: String, short: String, columns: [(name: String, type: String, path: String)], members: String,
        required: String = "[spec]", hasStatus: Bool = true
    ) -> String {
        let single = kind.lowercased()
        let plural = single + (single.hasSuffix("s") ? "es" : "s")
        let status = hasStatus ? "\nstatus: {type: object, x-kubernetes-preserve-unknown-fields: true}" : ""
        let properties = (members + status).split(separator: "\n").joined(separator: "\n" + String(repeating: " ", count: 12))
        let shown = columns.map { "{name: \($0.name), type: \($0.type), jsonPath: \($0.path)}" }.joined(separator: ", ")
        return """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata:
              name: \(plural).snapshot.storage.k8s.io
              annotations: {api-approved.kubernetes.io: "https://github.com/kubernetes-csi/external-snapshotter/pull/814"}
            spec:
              group: snapshot.storage.k8s.io
              scope: \(scope)
              names: {kind: \(kind), listKind: \(kind)List, plural: \(plural), singular: \(single), shortNames: [\(short)]}
              versions:
                - name: v1
                  served: true
                  storage: true
                  subresources: {\(hasStatus ? "status: {}" : "")}
                  additionalPrinterColumns: [\(shown)]
                  schema:
                    openAPIV3Schema:
                      type: object
                      required: \(required)
                      properties:
                        \(properties)

            """
    }

    // MARK: Permissions

    private static let rights = """
        - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch]}
        - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
        - {apiGroups: [""], resources: [events], verbs: [list, watch, create, update, patch]}
        - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotclasses], verbs: [get, list, watch]}
        - apiGroups: [snapshot.storage.k8s.io]
          resources: [volumesnapshots, volumesnapshotcontents]
          verbs: [create, get, list, watch, update, patch, delete]
        - apiGroups: [snapshot.storage.k8s.io]
          resources: [volumesnapshots/status, volumesnapshotcontents/status]
          verbs: [update, patch]
        """

    private var access: String {
        """
        apiVersion: snapshot.storage.k8s.io/v1
        kind: VolumeSnapshotClass
        metadata:
          name: ebs
          annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}
        driver: \(AWSStorageManifests.driver)
        deletionPolicy: Delete
        ---
        # The provisioner reads a snapshot, and protects it with a finalizer while it creates a volume from it.
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: "slipway:\(Self.name):reader"}
        rules:
          - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list]}
          - {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get, list, watch, update]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "slipway:\(Self.name):reader"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "slipway:\(Self.name):reader"}
        subjects: [{kind: ServiceAccount, name: \(AWSStorageManifests.controller), namespace: kube-system}]

        """
    }
}
