import ClusterModel
import StateStore

/// Finds a cluster by its tags when the store has no state for it.
struct LostCluster {
    let name: String
    /// The store, which is named in the tags of the resources created from it.
    let store: any StateStore
    /// The uid that the user specified, if any.
    var uid: String?
    /// Whether the state is to be rebuilt. The uid then also finds a cluster that was created from another store.
    var isRecovering = false

    /// Returns the cluster with this name that was created from this store.
    /// - Throws: `.notFound` if there is none; `.refused` if there is more than one.
    func footprint(in cloud: any Cloud, doing: String) async throws -> ClusterFootprint {
        guard let found = try await find(in: cloud) else { throw try await unknown([cloud], doing: doing) }
        return found
    }

    /// Returns the cluster with this name that was created from this store, or nil if there is none.
    /// - Throws: `.refused` when there is more than one.
    func find(in cloud: any Cloud) async throws -> ClusterFootprint? {
        try await find(among: cloud.clusters())
    }

    /// - Throws: `.refused` when there is more than one.
    func find(among clusters: [ClusterFootprint]) async throws -> ClusterFootprint? {
        let named = clusters.filter { $0.identity.name == name && (uid == nil || $0.identity.uid == uid) }
        if isRecovering, uid != nil { return named.first }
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
        var named: [ClusterFootprint] = []
        for cloud in clouds { named += try await cloud.clusters().filter { $0.identity.name == name } }
        let others = named.filter { $0.store != nil && $0.store != store.location }
        var error = SlipwayError(
            .notFound, at: Address(.cluster, name), doing: doing, cause: "neither the store nor the cloud's tags know it",
            hint: "the cluster was deleted already, or --state names another store")
        if clouds.count == 1, let traits = clouds.first?.provider.traits, traits.hasAccounts || !traits.credentialVariables.isEmpty {
            error.hint = (error.hint ?? "") + "; or it is elsewhere: \(traits.credentialsHint)"
        }
        if isRecovering, !clouds.contains(where: \.provider.traits.listsHosts) {
            error.hint =
                (error.hint ?? "")
                + "; on your own hosts, only its spec can find it: \(slipway: "update cluster \(name) --recover -f FILE")"
        }
        if isRecovering, let uid, !named.isEmpty {
            error.cause = "no cluster of this name has the uid \(uid)"
            error.hint = "there are: \(named.map(\.identity.uid).sorted().joined(separator: ", "))"
        } else if !others.isEmpty {
            let stores: [Advice] = Set(others.compactMap(\.store)).sorted().map { "\(command: "--state \($0)")" }
            let takeovers: [Advice] = others.map(\.identity.uid).sorted().map {
                "\(slipway: "update cluster \(name) --recover --uid \($0)")"
            }
            error.hint =
                "a cluster of that name belongs to another store: " + stores.joined(separator: " or ")
                + (isRecovering ? "; only if that store is lost, rebuild it here: " + takeovers.joined(separator: " or ") : "")
        }
        return error
    }
}
