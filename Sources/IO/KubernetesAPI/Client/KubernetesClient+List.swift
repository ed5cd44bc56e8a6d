public import ClusterModel

extension KubernetesClient {
    public func names(of kind: ObjectKind, label: String) async throws -> Set<String>? {
        try await reporting("listing objects of kind \(kind.kind)") { () async throws -> Set<String>? in
            guard let plural = try await plural(of: kind) else { return nil }
            let path = try APIPath.list(kind.apiVersion, plural: plural)
            let found: [NamedObject]
            do {
                found = try await list(NamedObject.self, at: path, query: [("labelSelector", label)], accepts: NamedObject.type)
            } catch KubernetesAPIError.refused(let failure) where failure.status == 404 {
                // This Kubernetes release doesn't serve the API version.
                return nil
            }
            return Set(
                found.map(\.metadata).filter { $0.deletionTimestamp == nil }.map { metadata in
                    [metadata.namespace, metadata.name].compactMap(\.self).joined(separator: "/")
                })
        }
    }

    /// Returns nil if the API doesn't serve the kind.
    private func plural(of kind: ObjectKind) async throws -> String? {
        if let known = Self.plurals[kind.apiVersion]?[kind.kind] { return known }
        return try await resource(of: ObjectReference(apiVersion: kind.apiVersion, kind: kind.kind))?.name
    }

    /// The plurals of built-in kinds that add-ons use, by API version. They never change, and discovery costs one request per group.
    private static let plurals: [String: [String: String]] = [
        "v1": [
            "ConfigMap": "configmaps", "Namespace": "namespaces", "Secret": "secrets", "Service": "services",
            "ServiceAccount": "serviceaccounts",
        ],
        "apiextensions.k8s.io/v1": ["CustomResourceDefinition": "customresourcedefinitions"],
        "apiregistration.k8s.io/v1": ["APIService": "apiservices"],
        "apps/v1": ["DaemonSet": "daemonsets", "Deployment": "deployments", "StatefulSet": "statefulsets"],
        "policy/v1": ["PodDisruptionBudget": "poddisruptionbudgets"],
        "policy/v1beta1": ["PodDisruptionBudget": "poddisruptionbudgets"],
        "rbac.authorization.k8s.io/v1": [
            "ClusterRole": "clusterroles", "ClusterRoleBinding": "clusterrolebindings", "Role": "roles", "RoleBinding": "rolebindings",
        ],
        "storage.k8s.io/v1": ["CSIDriver": "csidrivers", "StorageClass": "storageclasses"],
    ]

    /// An object reduced to its metadata. Full objects such as CRDs can be megabytes in size.
    struct NamedObject: Decodable, Sendable {
        static let type = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"

        var metadata: ObjectMetadata
    }

    public func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume] {
        try await reporting("listing the volumes") {
            try await list(VolumeObject.self, at: APIPath.volumes).compactMap { $0.bound(among: nodes) }
        }
    }

    /// Items per page.
    static let pageSize = 500

    /// Returns all items of a list, fetched page by page.
    func list<Item: Decodable & Sendable>(
        _ type: Item.Type, at path: String, query: [(String, String)] = [], accepts: String = "application/json"
    ) async throws -> [Item] {
        try await versionedList(type, at: path, query: query, accepts: accepts).items
    }

    /// Returns all items of a list and the resource version that a watch can start from.
    func versionedList<Item: Decodable & Sendable>(
        _ type: Item.Type, at path: String, query: [(String, String)] = [], accepts: String = "application/json"
    ) async throws -> (items: [Item], version: String?) {
        var items: [Item] = []
        var paging: [(String, String)] = [("limit", "\(Self.pageSize)")]
        var next: String?
        while true {
            let page: ListPage<Item>
            do {
                let token = next.map { [("continue", $0)] } ?? []
                var request = APIRequest(.get, path, query: query + paging + token)
                request.accepts = accepts
                page = try await send(request).decoded(ListPage<Item>.self)
            } catch KubernetesAPIError.refused(let failure) where failure.status == 410 && next != nil {
                // The list's snapshot was compacted while paging. Fetch it in a single request, which can't expire.
                items = []
                paging = []
                next = nil
                continue
            }
            items += page.items
            guard let following = page.next else { return (items, page.resourceVersion) }
            guard following != next else { throw KubernetesAPIError.unreadable("a list repeats its continue token") }
            next = following
        }
    }
}
