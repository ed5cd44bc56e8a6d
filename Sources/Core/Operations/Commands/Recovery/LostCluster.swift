import ClusterModel
import StateStore

/// Finds a cluster by its tags when the store has no state for it.
struct LostCluster {
    let name: String
    /// The store, which is named in the tags of the resources created from it.
    let store: any StateStore
    /// The uid that the user specified, if any.
    var uid: String?

    /// Returns the cluster with this name that was created from this store.
    /// - Throws: `.notFound` if there is none; `.refused` if there is more than one.
    func footprint(in cloud: any Cloud, doing: String) async throws -> ClusterFootprint {
        guard let found = try await find(in: cloud, doing: doing) else { throw try await unknown([cloud], doing: doing) }
        return found
    }

    /// Returns the cluster with this name that was created from this store, or nil if there is none.
    /// - Throws: `.refused` when there is more than one.
    func find(in cloud: any Cloud, doing: String) async throws -> ClusterFootprint? {
        let named = try await cloud.clusters().filter { $0.identity.name == name && (uid == nil || $0.identity.uid == uid) }
        var ours: [ClusterFootprint] = []
        for cluster in named where try await Self.isSurelyOf(store, cluster) { ours.append(cluster) }
        // A store that was lost entirely has a new id once recreated. The match may also be another user's store at the same path.
        if ours.isEmpty { ours = named.filter { $0.store == store.location } }
        guard ours.count > 1 else { return ours.first }
        throw SlipwayError(
            .refused, at: Address(.cluster, name), doing: "looking for the cluster by its tags",
            cause: "this store's state of it is lost and \(ours.count) clusters carry its name: "
                + ours.map(\.identity.uid).sorted().joined(separator: ", "),
            hint: "restore its state from a copy of \(store.location); to delete one of them, choose it with --uid")
    }

    /// Returns the command that deletes a cluster by its tags alone.
    /// - Parameter uid: nil to have the command report the uid first.
    static func deletion(of name: String, on provider: CloudProvider, uid: String? = nil) -> Advice {
        let place: [String] =
            provider == .byDefault ? [] : provider.traits.usesExistingHosts ? ["-f", "FILE"] : ["--cloud", provider.rawValue]
        let choice: [String] = uid.map { ["--uid", $0] } ?? []
        return "\(slipway: "delete cluster \(name) \(words: place + choice) --yes")"
    }

    /// Returns whether the tags prove that the cluster was created from this store: by the store's id, or its path for older clusters.
    static func isSurelyOf(_ store: any StateStore, _ cluster: ClusterFootprint) async throws -> Bool {
        guard let id = cluster.storeID, !id.isEmpty else { return cluster.store == store.location }
        return try await store.id() == id
    }

    /// Returns a not-found error that lists the other stores with a cluster of this name.
    func unknown(_ clouds: [any Cloud], doing: String) async throws -> SlipwayError {
        var others: Set<String> = []
        for cloud in clouds {
            let named = try await cloud.clusters().filter { $0.identity.name == name && $0.store != store.location }
            others.formUnion(named.compactMap(\.store))
        }
        return SlipwayError(
            .notFound, at: Address(.cluster, name), doing: doing, cause: "neither the store nor the cloud's tags know it",
            hint: others.isEmpty
                ? "the cluster was deleted already, or --state names another store"
                : "a cluster of that name belongs to another store: "
                    + others.sorted().map { "\(command: "--state \($0)")" }.joined(separator: " or "))
    }
}
