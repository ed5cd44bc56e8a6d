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
                // A version that this release does not serve yet, or any more.
                return nil
            }
            return Set(
                found.map(\.metadata).filter { $0.deletionTimestamp == nil }.map { metadata in
                    [metadata.namespace, metadata.name].compactMap(\.self).joined(separator: "/")
                })
        }
    }

    /// Nil when the API says that it serves no such kind.
    private func plural(of kind: ObjectKind) async throws -> String? {
        if let known = Self.plurals[kind.apiVersion]?[kind.kind] { return known }
        return try await resource(of: ObjectReference(apiVersion: kind.apiVersion, kind: kind.kind))?.name
    }

    /// Of Kubernetes' own kinds that add-ons are made of, by API version. They never change, and to ask costs a request for each group.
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

    /// Of definitions and the like the rest can be megabytes.
    private struct NamedObject: Decodable, Sendable {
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

    /// All items of a list, read page by page.
    func list<Item: Decodable & Sendable>(
        _ type: Item.Type, at path: String, query: [(String, String)] = [], accepts: String = "application/json"
    ) async throws -> [Item] {
        try await versionedList(type, at: path, query: query, accepts: accepts).items
    }

    /// The same, with the resource version that a watch can start from.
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
                // The list's snapshot was compacted away while it was being read: read it in one, which cannot expire.
                items = []
                paging = []
                next = nil
                continue
            }
            items += page.items
            guard let following = page.next else { return (items, page.resourceVersion) }
            guard following != next else { throw KubernetesAPIError.unreadable("a list that never ends") }
            next = following
        }
    }
}
