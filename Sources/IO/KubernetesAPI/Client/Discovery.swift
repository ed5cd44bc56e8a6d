/// A cache of the resources that the API serves, by group and version. It is filled on demand and lives as long as the client.
actor Discovery {
    typealias Read = @Sendable (_ groupPath: String) async throws -> [APIResource]

    private var known: [String: [APIResource]] = [:]
    private var reading: [String: Task<[APIResource], any Error>] = [:]

    /// Returns the resource for an object's kind, or nil if the API doesn't serve it. A cache miss refetches the list, because CRDs may
    /// have been added since.
    func resource(of reference: ObjectReference, read: @escaping Read) async throws -> APIResource? {
        let groupPath = try APIPath.group(of: reference.apiVersion)
        if let resource = known[groupPath]?.first(where: { $0.isObject(ofKind: reference.kind) }) { return resource }
        return try await resources(at: groupPath, read).first { $0.isObject(ofKind: reference.kind) }
    }

    /// Returns all resources of a group version, including subresources.
    func resources(of groupPath: String, read: @escaping Read) async throws -> [APIResource] {
        if let resources = known[groupPath], !resources.isEmpty { return resources }
        return try await resources(at: groupPath, read)
    }

    /// Fetches a resource list. Concurrent callers share one request, and failures aren't cached.
    private func resources(at groupPath: String, _ read: @escaping Read) async throws -> [APIResource] {
        if let task = reading[groupPath] { return try await task.value }
        let task = Task { try await Self.servedOrNone { try await read(groupPath) } }
        reading[groupPath] = task
        defer { reading[groupPath] = nil }
        let resources = try await task.value
        known[groupPath] = resources
        return resources
    }

    /// A group or version that is not served has no resources.
    private static func servedOrNone(_ read: () async throws -> [APIResource]) async throws -> [APIResource] {
        do {
            return try await read()
        } catch KubernetesAPIError.refused(let failure) where failure.status == 404 {
            return []
        }
    }
}
