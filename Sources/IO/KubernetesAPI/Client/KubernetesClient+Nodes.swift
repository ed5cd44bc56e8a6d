public import ClusterModel

extension KubernetesClient {
    /// A shorter list is faster to read again than to watch.
    private static let fewestWatchedNodes = 100

    public func nodes() async throws -> [NodeObservation] {
        try await reporting("listing the nodes") {
            try await list(NodeObject.self, at: APIPath.nodes).map(\.observation)
        }
    }

    public func nodeChanges(since version: String?) async throws -> NodeChanges? {
        try await reporting("listing the nodes") { () async throws -> NodeChanges? in
            guard let version else {
                let list = try await versionedList(APIRequest(.get, APIPath.nodes), keeping: \NodeObject.observation)
                let isWatched = list.items.count >= Self.fewestWatchedNodes
                return NodeChanges(version: isWatched ? list.version : nil, changed: list.items)
            }
            return try await changes(to: NodeObject.self, at: APIPath.nodes, since: version).map {
                NodeChanges(version: $0.version, changed: $0.changed.map(\.observation), deleted: $0.deleted)
            }
        }
    }

    public func node(_ name: String) async throws -> NodeObservation? {
        try await reporting("reading the node", at: Address(.node, name)) {
            let request = APIRequest(.get, try APIPath.node(name))
            return try await unlessMissing { try await send(request).decoded(NodeObject.self).observation }
        }
    }

    /// Applies a strategic merge patch, which replaces lists without a merge key, such as `spec.taints`, entirely. Include
    /// `metadata.resourceVersion` to have the patch rejected if the node changed since it was read.
    @discardableResult
    public func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation? {
        try await reporting("changing the node", at: Address(.node, name)) {
            let request = APIRequest(
                .patch, try APIPath.node(name), query: [("fieldManager", Self.fieldManager)],
                body: .init(type: "application/strategic-merge-patch+json", bytes: try patch.canonicalBytes()))
            return try await unlessMissing { try await send(request).decoded(NodeObject.self).observation }
        }
    }

    public func deleteNode(_ name: String) async throws {
        try await reporting("deleting the node", at: Address(.node, name)) {
            let request = APIRequest(.delete, try APIPath.node(name))
            _ = try await unlessMissing { try await send(request) }
        }
    }
}
