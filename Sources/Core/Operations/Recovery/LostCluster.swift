import ClusterModel
import StateStore

/// A cluster of which the store has no state, found by its tags.
struct LostCluster {
    let name: String
    /// It is in the tags of what was made from it.
    let store: any StateStore
    /// The one that a person has named.
    var uid: String?

    /// The one of that name that was made from this store.
    /// - Throws: `.notFound`, `.refused` when there is more than one.
    func footprint(in cloud: any Cloud, doing: String) async throws -> ClusterFootprint {
        guard let found = try await find(in: cloud, doing: doing) else { throw try await unknown([cloud], doing: doing) }
        return found
    }

    /// Nil when there is none.
    /// - Throws: `.refused` when there is more than one.
    func find(in cloud: any Cloud, doing: String) async throws -> ClusterFootprint? {
        let named = try await cloud.clusters().filter { $0.identity.name == name && (uid == nil || $0.identity.uid == uid) }
        var ours: [ClusterFootprint] = []
        for cluster in named where try await Self.isSurelyOf(store, cluster) { ours.append(cluster) }
        // A store that was lost as a whole has another id when it is made again. It may also be another person's at the same path.
        if ours.isEmpty { ours = named.filter { $0.store == store.location } }
        guard ours.count > 1 else { return ours.first }
        throw SlipwayError(
            .refused, at: Address(.cluster, name), doing: "looking for the cluster by its tags",
            cause: "this store's state of it is lost and \(ours.count) clusters carry its name: "
                + ours.map(\.identity.uid).sorted().joined(separator: ", "),
            hint: "bring its state back from a copy of \(store.location); a delete takes the one that --uid names")
    }

    /// The command that deletes a cluster by its tags alone.
    /// - Parameter uid: nil where the command is to tell it first.
    static func deletion(of name: String, on provider: CloudProvider, uid: String? = nil) -> String {
        let place = provider == .byDefault ? "" : provider.traits.borrowsHosts ? " -f FILE" : " --cloud \(provider.rawValue)"
        return "slipway delete cluster \(name)\(place)\(uid.map { " --uid \($0)" } ?? "") --yes"
    }

    /// Whether its tags leave no doubt that it was made from this store: by the store's id, or for older clusters by its path.
    static func isSurelyOf(_ store: any StateStore, _ cluster: ClusterFootprint) async throws -> Bool {
        guard let id = cluster.storeID, !id.isEmpty else { return cluster.store == store.location }
        return try await store.id() == id
    }

    /// Says which other stores have one of that name.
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
                : "a cluster of that name belongs to another store: --state \(others.sorted().joined(separator: " or "))")
    }
}
