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

    public func metadata(at path: String) async throws -> [JSONValue] {
        try await reporting("reading \(path)") {
            var request = try APIRequest(target: path)
            request.accepts = NamedObject.type
            return try await versionedList(request) { (item: JSONValue) in item["metadata"] ?? [:] }.items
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

    /// Items per page.
    static let pageSize = 500

    /// How many pages may still be decoding when the next is requested.
    private static let pagesAhead = 2

    /// How often a list starts over because its snapshot has expired.
    private static let restartLimit = 2

    /// Returns all items of a list, fetched page by page.
    func list<Item: Decodable & Sendable>(
        _ type: Item.Type, at path: String, query: [(String, String)] = [], accepts: String = "application/json"
    ) async throws -> [Item] {
        var request = APIRequest(.get, path, query: query)
        request.accepts = accepts
        return try await versionedList(request) { (item: Item) in item }.items
    }

    func pods(at path: String, query: [(String, String)] = []) async throws -> [PodObservation] {
        try await versionedList(APIRequest(.get, path, query: query), keeping: \PodObject.observation).items
    }

    /// Returns all items of a list and the resource version that a watch can start from.
    /// - Parameter keeping: reduces each item as its page arrives, so that only a few pages are in memory in full.
    func versionedList<Item: Decodable & Sendable, Kept: Sendable>(
        _ request: APIRequest, keeping: @escaping @Sendable (Item) -> Kept
    ) async throws -> (items: [Kept], version: String?) {
        // Decoding a page takes longer than fetching the next, so the two overlap.
        try await withThrowingTaskGroup(of: (number: Int, items: [Kept]).self) { decoders in
            var pages: [[Kept]] = []
            var running = 0
            var next: String?
            var restarts = 0
            while true {
                let response: APIResponse
                do {
                    response = try await send(request.page(of: Self.pageSize, after: next))
                } catch KubernetesAPIError.refused(let failure) where failure.status == 410 && next != nil && restarts < Self.restartLimit {
                    // A single request couldn't expire, but that of a large cluster would exceed the limits on size and time.
                    try await decoders.waitForAll()
                    pages = []
                    running = 0
                    next = nil
                    restarts = restarts + 1
                    continue
                }
                let head = try response.listHead()
                let number = pages.count
                pages.append([])
                decoders.addTask { (number, try response.decoded(ListPage<Item>.self).items.map(keeping)) }
                running += 1
                while running > (head.next == nil ? 0 : Self.pagesAhead), let decoded = try await decoders.next() {
                    pages[decoded.number] = decoded.items
                    running -= 1
                }
                guard let following = head.next else { return (pages.flatMap(\.self), head.resourceVersion) }
                guard following != next else { throw KubernetesAPIError.unreadable("a list repeats its continue token") }
                next = following
            }
        }
    }
}
