public import ClusterModel

extension Addon {
    /// Marks what belongs to an add-on; its value is the add-on's name.
    public static let label = "slipway.dev/addon"

    /// The objects in the order in which they are applied: whoever needs another comes after it.
    public func objects(_ input: AddonInput) throws -> [JSONValue] {
        var text = manifests(input)
        // In the text, because some images are named inside configuration files.
        for (usual, actual) in zip(defaultImages(input.version), images(input.version, tags: input.imageTags)) where usual != actual {
            text = text.replacing("\(usual)", with: "\(actual)")
        }
        let documents: [JSONValue]
        do {
            documents = try Manifests.documents(yaml: text)
        } catch {
            throw SlipwayError(.bug, at: Address(.addon, name), doing: "reading its manifests", cause: "\(error)")
        }
        return documents.map(marked).enumerated().sorted { left, right in
            (Self.rank(left.element), left.offset) < (Self.rank(right.element), right.offset)
        }.map(\.element)
    }

    private func marked(_ object: JSONValue) -> JSONValue {
        var members = object.members
        var metadata = members["metadata"]?.members ?? [:]
        // What `kubectl get` prints is of the object that it has read. The API would take it for a condition, or refuse it.
        for key in ["uid", "resourceVersion", "managedFields"] { metadata[key] = nil }
        // Templates write an empty one where they mean none.
        if metadata["namespace"]?.text == "" { metadata["namespace"] = nil }
        var labels: [String: JSONValue] = ["app.kubernetes.io/managed-by": "slipway"]
        labels.merge(metadata["labels"]?.members ?? [:]) { $1 }
        labels[Self.label] = .string(name)
        metadata["labels"] = .object(labels)
        members["metadata"] = .object(metadata)
        return .object(members)
    }

    /// Accounts, rights and settings are there before the pods that use them: an image that starts without its role is of no use.
    private static let order = [
        "Namespace", "CustomResourceDefinition", "PriorityClass", "StorageClass", "ResourceQuota", "LimitRange", "ServiceAccount",
        "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "ConfigMap", "Secret", "PersistentVolume", "PersistentVolumeClaim",
        "Service", "PodDisruptionBudget",
    ]

    private static func rank(_ object: JSONValue) -> Int {
        let kind = object["kind"]?.text ?? ""
        // They ask pods about every object that comes after them.
        return order.firstIndex(of: kind) ?? (kind.hasSuffix("WebhookConfiguration") ? order.count + 1 : order.count)
    }
}

extension [AddonNote] {
    /// By the add-ons' names.
    public var digests: [String: String] { Dictionary(map { ($0.name, $0.digest) }, uniquingKeysWith: { $1 }) }
}

/// What the cluster itself knows of an add-on: a ConfigMap that lists the objects, so that those of earlier versions are found.
public struct AddonNote: Sendable, Equatable {
    public static let namespace = "kube-system"
    /// All notes of a cluster.
    public static let listPath = "/api/v1/namespaces/\(namespace)/configmaps?labelSelector=\(Addon.label)"

    public var name: String
    /// Empty until the add-on serves.
    public var digest: String
    /// Whether it has served before, in some version.
    public var wasInstalled: Bool
    /// API version, kind, namespace and name of each.
    public var objects: [Reference]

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
            // Names of roles and their bindings may have blanks.
            let parts = text.split(separator: " ", maxSplits: 3, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 4 else { return nil }
            (apiVersion, kind, namespace, name) = (parts[0], parts[1], parts[2], parts[3])
        }

        /// For people.
        public var title: String { "\(kind) \(namespace.isEmpty ? "" : "\(namespace)/")\(name)" }

        /// With it would go what people keep in the cluster, objects of others among it.
        public var holdsData: Bool {
            ["Namespace", "PersistentVolumeClaim", "PersistentVolume", "CustomResourceDefinition"].contains(kind)
        }

        /// `apps` of `apps/v1`; empty for the core group.
        var group: String { apiVersion.split(separator: "/").dropLast().first.map(String.init) ?? "" }

        /// Whether its kind was brought by a definition. Such an object can stand for a whole database, which then goes with it.
        public var isCustom: Bool { group.contains(".") && !Self.ownGroups.contains(group) }

        /// Those of Kubernetes itself that have a dot, as all others must have. More groups end in `k8s.io` than are its own.
        private static let ownGroups: Set = [
            "admissionregistration.k8s.io", "apiextensions.k8s.io", "apiregistration.k8s.io", "authentication.k8s.io",
            "authorization.k8s.io", "certificates.k8s.io", "coordination.k8s.io", "discovery.k8s.io", "events.k8s.io",
            "flowcontrol.apiserver.k8s.io", "internal.apiserver.k8s.io", "networking.k8s.io", "node.k8s.io",
            "rbac.authorization.k8s.io", "resource.k8s.io", "scheduling.k8s.io", "storage.k8s.io", "storagemigration.k8s.io",
        ]

        /// Whether another one can take its place where it cannot be changed: nothing goes with it that is still needed.
        public var isReplaceable: Bool { !isCustom && ["Job", "RoleBinding", "ClusterRoleBinding", "StorageClass"].contains(kind) }

        fileprivate var text: String { "\(apiVersion) \(kind) \(namespace) \(name)" }

        /// As much of the object as is needed to name it.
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

    /// Nil for a ConfigMap that is no note of this cluster's.
    public init?(_ object: JSONValue, cluster: ClusterIdentity) {
        guard let name = object["metadata"]?["labels"]?[Addon.label]?.text, object["metadata"]?["name"]?.text == Self.objectName(name),
            let data = object["data"], data["clusterUID"]?.text == cluster.uid
        else { return nil }
        self.init(
            name: name, digest: data["digest"]?.text ?? "", wasInstalled: data["firstInstallation"] == nil,
            objects: (data["objects"]?.text ?? "").split(separator: "\n").compactMap { Reference(text: $0) })
    }

    /// The notes in the answer to `listPath`.
    public static func all(in list: JSONValue?, cluster: ClusterIdentity) -> [AddonNote] {
        (list?["items"]?.elements ?? []).compactMap { AddonNote($0, cluster: cluster) }
    }

    private static func objectName(_ addon: String) -> String { "slipway-addon-\(addon)" }

    /// The note of one add-on.
    public static func path(of addon: String) -> String { "/api/v1/namespaces/\(namespace)/configmaps/\(objectName(addon))" }

    public func object(cluster: ClusterIdentity) -> JSONValue {
        var data: [String: JSONValue] = [
            "clusterUID": .string(cluster.uid), "digest": .string(digest), "objects": .string(objects.map { $0.text + "\n" }.joined()),
        ]
        if !wasInstalled { data["firstInstallation"] = "true" }
        return [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": [
                "name": .string(Self.objectName(name)), "namespace": .string(Self.namespace),
                "labels": ["app.kubernetes.io/managed-by": "slipway", Addon.label: .string(name)],
            ],
            "data": .object(data),
        ]
    }
}
