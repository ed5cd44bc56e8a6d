public import ClusterModel

extension KubernetesClient: InventorySource {
    public func inventory() async throws -> ObjectInventory {
        try await reporting("listing all objects") {
            var inventory = ObjectInventory()
            let parts = try await storedKinds().concurrentMap(atOnce: 4) { try await self.inventory(of: $0.key, at: $0.value) }
            for part in parts {
                inventory.objects.merge(part.objects) { $1 }
                inventory.unlisted.merge(part.unlisted) { $1 }
            }
            return inventory
        }
    }

    private static let expiringKinds: Set<String> = ["Event", "Event.events.k8s.io", "Lease.coordination.k8s.io"]

    /// Returns the list paths of each kind that the server stores, one for each API version, with the preferred version first.
    private func storedKinds() async throws -> [String: [String]] {
        let versions = try await list(APIServiceObject.self, at: "/apis/apiregistration.k8s.io/v1/apiservices").map(\.spec)
            .filter { $0.service == nil }.sorted { $0.versionPriority > $1.versionPriority }
        let served = try await versions.concurrentMap(atOnce: 4) { version -> [APIResource] in
            do {
                return try await self.send(APIRequest(.get, APIPath.group(of: version.apiVersion))).decoded(ResourceList.self).resources
            } catch KubernetesAPIError.refused(let failure) where failure.status == 404 {
                // The APIService of a removed version stays for a moment.
                return []
            }
        }
        var paths: [String: [String]] = [:]
        for (version, resources) in zip(versions, served) {
            // Only stored objects can be watched. A list of ComponentStatuses, for example, would connect to the scheduler.
            for resource in resources where resource.verbs?.contains("watch") == true && !resource.name.contains("/") {
                let kind = version.qualifying(resource.kind)
                guard !Self.expiringKinds.contains(kind) else { continue }
                paths[kind, default: []].append(try APIPath.list(version.apiVersion, plural: resource.name))
            }
        }
        return paths
    }

    /// Lists a kind in the first version that works. The version that custom objects are stored in needs no conversion webhook.
    private func inventory(of kind: String, at paths: [String]) async throws -> ObjectInventory {
        var reason = ""
        for path in paths {
            do {
                var inventory = ObjectInventory()
                for metadata in try await list(NamedObject.self, at: path, accepts: NamedObject.type).map(\.metadata) {
                    let key = ObjectInventory.Key(kind: kind, namespace: metadata.namespace, name: metadata.name)
                    inventory.objects[key] = ObjectInventory.Version(uid: metadata.uid, resourceVersion: metadata.resourceVersion)
                }
                return inventory
            } catch KubernetesAPIError.refused(let failure) {
                reason = TerminalText.clean(failure.message)
            }
        }
        return ObjectInventory(unlisted: [kind: reason])
    }
}

/// An apiregistration.k8s.io/v1 `APIService`. One exists for every version of every group, including built-in and custom ones.
private struct APIServiceObject: Decodable, Sendable {
    struct Spec: Decodable, Sendable {
        var group: String?
        var version: String
        var versionPriority: Int
        /// The Service of an aggregated API, or nil if the API server serves the version itself.
        var service: JSONValue?

        private var namedGroup: String? { group?.isEmpty == false ? group : nil }
        var apiVersion: String { namedGroup.map { "\($0)/\(version)" } ?? version }
        func qualifying(_ kind: String) -> String { namedGroup.map { "\(kind).\($0)" } ?? kind }
    }

    var spec: Spec
}
