import ClusterModel
import Drivers
import PKI

/// Loads the objects of stored entries from the cluster's secrets, each at most once.
actor ObjectLoader: StoredObjectSource {
    private let secretsCache: SecretsCache
    private var loaded: [String: StoredObjects] = [:]

    init(_ secretsCache: SecretsCache) { self.secretsCache = secretsCache }

    /// Returns the spec with its objects. Missing ones stay nil, so that they block only the step that applies them.
    func loading(into cluster: Cluster) async throws -> Cluster {
        var cluster = cluster
        var entries = cluster.spec.entries
        for (index, entry) in entries.enumerated() where entry.objects == nil {
            guard let version = entry.storedVersion else { continue }
            entries[index].objects = try await objects(version, carried: entry.secretContent)
        }
        cluster.spec.replaceEntries(with: entries)
        return cluster
    }

    func loading(into state: ClusterState) async throws -> ClusterState {
        var state = state
        state.desired = try await loading(into: state.desired)
        return state
    }

    /// Returns the objects that an add-on's record has this digest for, if the secrets still have them.
    func installed(digest: String) async throws -> StoredObjects? {
        let id = digest.prefix { $0 != "@" }
        guard !id.isEmpty, let versions = try await secretsCache.existing()?.manifests.keys,
            let version = versions.filter({ $0.hasPrefix(id) }).min()
        else { return nil }
        return try await objects(version, carried: nil)
    }

    /// Returns every rendering of `manifests` that the secrets still have.
    func renderings() async throws -> [StoredObjects] {
        var all: [StoredObjects] = []
        for version in try await secretsCache.existing()?.manifests.keys.sorted() ?? [] {
            if let objects = try await objects(version, carried: nil), objects.chart == nil { all.append(objects) }
        }
        return all
    }

    private func objects(_ version: String, carried: Secret?) async throws -> StoredObjects? {
        if let known = loaded[version] { return known }
        let stored = try await secretsCache.existing()?.manifests[version]
        loaded[version] = try (carried ?? stored).map { try StoredObjects(decoding: $0) }
        return loaded[version]
    }
}
