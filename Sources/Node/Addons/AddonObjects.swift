public import ClusterModel

extension Addon {
    /// The label that marks an add-on's objects. Its value is the add-on's name.
    public static let label = "slipway.dev/addon"

    /// Returns the objects in apply order, with dependencies first.
    public func objects(_ input: AddonInput) throws -> [JSONValue] {
        if let stored { return try objects(of: stored, input) }
        var text = manifests(input)
        // Replace images in the text, because some appear inside configuration files.
        for (usual, actual) in zip(defaultImages(input.version), images(input.version, tags: input.imageTags)) where usual != actual {
            text = text.replacing("\(usual)", with: "\(actual)")
        }
        let documents: [JSONValue]
        do {
            documents = try parse(text)
        } catch {
            throw SlipwayError(.bug, at: Address(.addon, name), doing: "reading its manifests", cause: "\(error)")
        }
        return inApplyOrder(documents)
    }

    /// Labels the objects as this add-on's, and sorts them.
    func inApplyOrder(_ documents: [JSONValue]) -> [JSONValue] {
        documents.map(marked).enumerated().sorted { left, right in
            (Self.rank(left.element), left.offset) < (Self.rank(right.element), right.offset)
        }.map(\.element)
    }

    private func marked(_ object: JSONValue) -> JSONValue {
        var members = object.members
        var metadata = members["metadata"]?.members ?? [:]
        // Drop server-set fields left over from `kubectl get`. The API would treat them as preconditions or reject them.
        for key in ["uid", "resourceVersion", "managedFields"] { metadata[key] = nil }
        // Templates write an empty namespace to mean none.
        if metadata["namespace"]?.text == "" { metadata["namespace"] = nil }
        var labels: [String: JSONValue] = ["app.kubernetes.io/managed-by": "slipway"]
        labels.merge(metadata["labels"]?.members ?? [:]) { $1 }
        labels[Self.label] = .string(name)
        metadata["labels"] = .object(labels)
        members["metadata"] = .object(metadata)
        return .object(members)
    }

    /// The apply order of kinds. Accounts, permissions and configuration come before the pods that need them at startup.
    private static let order = [
        "Namespace", "CustomResourceDefinition", "PriorityClass", "StorageClass", "ResourceQuota", "LimitRange", "ServiceAccount",
        "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "ConfigMap", "Secret", "PersistentVolume", "PersistentVolumeClaim",
        "Service", "PodDisruptionBudget",
    ]

    private static func rank(_ object: JSONValue) -> Int {
        let kind = object["kind"]?.text ?? ""
        // Webhooks go last, because they would call their pods for every later object.
        return order.firstIndex(of: kind) ?? (kind.hasSuffix("WebhookConfiguration") ? order.count + 1 : order.count)
    }
}

extension [AddonRecord] {
    /// The digests, keyed by add-on name.
    public var digests: [String: String] { Dictionary(map { ($0.name, $0.digest) }, uniquingKeysWith: { $1 }) }
}

/// The in-cluster record of an add-on: a ConfigMap that lists its objects, so that leftovers of earlier versions can be found.
public struct AddonRecord: Sendable, Equatable {
    public static let namespace = "kube-system"
    /// The API path that lists all add-on records.
    public static let listPath = "/api/v1/namespaces/\(namespace)/configmaps?labelSelector=\(Addon.label)"

    public var name: String
    /// The digest of the installed objects. Empty until the add-on is ready.
    public var digest: String
    /// Whether any version of the add-on has been ready before.
    public var wasInstalled: Bool
    /// References to the add-on's objects.
    public var objects: [Reference]
    /// The machines that were down when the images were copied.
    public var machinesWithoutImages: [String] = []
    /// Whether this is the add-on's second record, which lists the objects that left it and were kept. It outlasts the add-on.
    public private(set) var isOfKeptObjects = false

    public struct Reference: Sendable, Hashable {
        public var apiVersion: String
        public var kind: String
        public var namespace: String
        public var name: String

        public init(_ object: JSONValue) {
            apiVersion = object["apiVersion"]?.text ?? ""
            kind = object["kind"]?.text ?? ""
            namespace = object["metadata"]?["namespace"]?.text ?? ""
            name = object["metadata"]?["name"]?.text ?? ""
        }

        fileprivate init?(text: Substring) {
            // Names of roles and role bindings may contain spaces.
            let parts = text.split(separator: " ", maxSplits: 3, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 4 else { return nil }
            apiVersion = parts[0]
            kind = parts[1]
            namespace = parts[2]
            name = parts[3]
        }

        /// The reference for display.
        public var title: String { "\(kind) \(namespace.isEmpty ? "" : "\(namespace)/")\(name)" }

        /// Whether deleting the object would also delete user data, including other objects.
        public var holdsData: Bool {
            ["Namespace", "PersistentVolumeClaim", "PersistentVolume", "CustomResourceDefinition"].contains(kind)
        }

        /// The API group, such as `apps` for `apps/v1`. Empty for the core group.
        package var group: String { apiVersion.split(separator: "/").dropLast().first.map(String.init) ?? "" }

        /// Whether the object is a custom resource. Deleting one can delete something as large as a database.
        public var isCustom: Bool { group.contains(".") && !Self.ownGroups.contains(group) }

        /// The built-in API groups that contain a dot, as every CRD group must. The `k8s.io` suffix isn't enough, because CRDs use it too.
        private static let ownGroups: Set = [
            "admissionregistration.k8s.io", "apiextensions.k8s.io", "apiregistration.k8s.io", "authentication.k8s.io",
            "authorization.k8s.io", "certificates.k8s.io", "coordination.k8s.io", "discovery.k8s.io", "events.k8s.io",
            "flowcontrol.apiserver.k8s.io", "internal.apiserver.k8s.io", "networking.k8s.io", "node.k8s.io",
            "rbac.authorization.k8s.io", "resource.k8s.io", "scheduling.k8s.io", "storage.k8s.io", "storagemigration.k8s.io",
        ]

        /// Whether the object is a pod, or creates pods directly or through a ReplicaSet.
        public var isWorkload: Bool { !isCustom && ["Deployment", "ReplicaSet", "DaemonSet", "StatefulSet", "Job", "Pod"].contains(kind) }

        /// Whether the object can safely be deleted and re-created to change an immutable field.
        public var isReplaceable: Bool { !isCustom && ["Job", "RoleBinding", "ClusterRoleBinding", "StorageClass"].contains(kind) }

        fileprivate var text: String { "\(apiVersion) \(kind) \(namespace) \(name)" }

        /// A minimal object with only the identifying fields.
        public var object: JSONValue {
            var metadata: [String: JSONValue] = ["name": .string(name)]
            if !namespace.isEmpty { metadata["namespace"] = .string(namespace) }
            return .object(["apiVersion": .string(apiVersion), "kind": .string(kind), "metadata": .object(metadata)])
        }
    }

    public init(name: String, digest: String, wasInstalled: Bool = true, objects: [Reference]) {
        self.name = name
        self.digest = digest
        self.wasInstalled = wasInstalled
        self.objects = objects
    }

    public init(name: String, kept: [Reference]) {
        self.init(name: name, digest: "", objects: kept)
        isOfKeptObjects = true
    }

    /// Returns nil if the ConfigMap isn't such a record of this cluster.
    public init?(_ object: JSONValue, cluster: ClusterIdentity, kept: Bool = false) {
        guard let name = object["metadata"]?["labels"]?[Addon.label]?.text,
            object["metadata"]?["name"]?.text == Self.objectName(name, kept: kept),
            let data = object["data"], data["clusterUID"]?.text == cluster.uid
        else { return nil }
        self.init(
            name: name, digest: data["digest"]?.text ?? "", wasInstalled: data["firstInstallation"] == nil,
            objects: (data["objects"]?.text ?? "").split(separator: "\n").compactMap { Reference(text: $0) })
        machinesWithoutImages = (data["machinesWithoutImages"]?.text ?? "").split(separator: " ").map(String.init)
        isOfKeptObjects = kept
    }

    /// Returns the records in a response from `listPath`.
    public static func all(in list: JSONValue?, cluster: ClusterIdentity, kept: Bool = false) -> [AddonRecord] {
        (list?["items"]?.elements ?? []).compactMap { AddonRecord($0, cluster: cluster, kept: kept) }
    }

    private static func objectName(_ addon: String, kept: Bool) -> String { "slipway-\(kept ? "kept" : "addon")-\(addon)" }

    /// Returns the API path of one add-on's record.
    public static func path(of addon: String, kept: Bool = false) -> String {
        "/api/v1/namespaces/\(namespace)/configmaps/\(objectName(addon, kept: kept))"
    }

    public func object(cluster: ClusterIdentity) -> JSONValue {
        var data: [String: JSONValue] = [
            "clusterUID": .string(cluster.uid), "digest": .string(digest), "objects": .string(objects.map { $0.text + "\n" }.joined()),
        ]
        if !wasInstalled { data["firstInstallation"] = "true" }
        if !machinesWithoutImages.isEmpty { data["machinesWithoutImages"] = .string(machinesWithoutImages.joined(separator: " ")) }
        return [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": [
                "name": .string(Self.objectName(name, kept: isOfKeptObjects)), "namespace": .string(Self.namespace),
                "labels": ["app.kubernetes.io/managed-by": "slipway", Addon.label: .string(name)],
            ],
            "data": .object(data),
        ]
    }
}
