public import ClusterModel
import HostFiles
import StateStore

/// The clusters that exist under one name, although the command's store has no state for them.
struct Namesakes {
    /// The other stores that have one, as values for `--state`.
    var stores: [String] = []
    /// Whether one was created from the command's own store, which has lost its state.
    var isLostHere = false

    var options: Advice { stores.map(Self.option(naming:)).joined(separator: " or ") }

    /// A cloud's tags keep a store's path when its folder is moved, and the store may be on another computer.
    private static func option(naming store: String) -> Advice {
        guard store.hasPrefix("/"), !FileSystem().exists(store) else { return "\(command: "--state \(store)")" }
        return "--state with the new location of \(store.shellWord), which was moved or is on another computer"
    }
}

extension OperationContext {
    /// Looks for a name in the index, among this computer's local clusters, and among those that the caller has found in a cloud.
    func namesakes(of name: String, besides own: ClusterState?, tagged: [ClusterFootprint] = []) async -> Namesakes {
        guard let index = otherStores?.index else { return Namesakes() }
        var found = Namesakes()
        var known = Set([own?.uid].compactMap(\.self))
        // The index comes first: it knows a folder's new place once a command has used it there.
        for entry in index.entries() where entry.cluster.name == name && !known.contains(entry.cluster.uid) {
            guard entry.store != store.location, await index.isBuilt(entry) else { continue }
            found.stores.append(OtherStores.option(for: entry.store))
            known.insert(entry.cluster.uid)
        }
        let local = (try? await infrastructure(CloudLocation(.local)).cloud.clusters()) ?? []
        for cluster in local + tagged where cluster.identity.name == name && known.insert(cluster.identity.uid).inserted {
            let isOurs = (try? await LostCluster.isSurelyOf(store, cluster)) == true || cluster.store == store.location
            if isOurs {
                found.isLostHere = true
            } else if let other = cluster.store {
                found.stores.append(OtherStores.option(for: other))
            }
        }
        found.stores = found.stores.uniqued().sorted()
        return found
    }

    /// Checks a cluster that the store has only a spec for.
    /// - Throws: `.notFound` if the default store would hide a cluster that was built.
    func checkHidesNoCluster(_ planned: ClusterState, tagged: [ClusterFootprint] = []) async throws {
        guard let otherStores, recovery == nil else { return }
        let name = planned.name
        let found = await namesakes(of: name, besides: planned, tagged: tagged)
        guard otherStores.isStoreChosen || found.stores.isEmpty else {
            throw SlipwayError(
                .notFound, at: Address(.cluster, name), doing: "reading the state",
                cause:
                    "\(OtherStores.option(for: store.location)) has only a preview of it, and the cluster of this name is in another store",
                hint:
                    "add \(found.options); or forget the preview: \(slipway: "delete cluster \(name) --state \(StateLocation.standard) --yes")"
            )
        }
        warn(of: found, named: name)
        if found.isLostHere, otherStores.isFirstWarning(about: name) {
            say("warning: this store has only a preview of cluster \(name), and has lost the state of one that still exists")
        }
    }

    /// Checks a name that the store knows nothing about, for a command that could succeed with an empty result.
    /// - Throws: `.notFound` if another store has a cluster of that name, and this one is the default.
    func checkIsNotElsewhere(_ name: String) async throws {
        guard let otherStores else { return }
        let found = await namesakes(of: name, besides: nil)
        guard otherStores.isStoreChosen || found.stores.isEmpty else {
            throw try await MissingCluster(name: name, context: self).error(hasSpec: false)
        }
        warn(of: found, named: name)
    }

    /// Checks a cluster that is about to be created.
    /// - Throws: `.exists` if the default store would get a twin of a cluster in another one.
    func checkCreatesNoTwin(named name: String, planned: ClusterState?, tagged: [ClusterFootprint] = []) async throws {
        guard let otherStores, recovery == nil else { return }
        let found = await namesakes(of: name, besides: planned, tagged: tagged)
        // Recovering this store's own cluster comes first, and has its own refusal.
        guard otherStores.isStoreChosen || found.stores.isEmpty || found.isLostHere else {
            throw SlipwayError(
                .exists, at: Address(.cluster, name), doing: "creating the cluster",
                cause:
                    "a cluster of this name exists in another store, and \(OtherStores.option(for: store.location)) would get a second one",
                hint: "for the one that exists, add \(found.options); for a second one, choose another name, or add "
                    + "\(command: "--state \(StateLocation.standard)")")
        }
        warn(of: found, named: name)
    }

    private func warn(of found: Namesakes, named name: String) {
        guard !found.stores.isEmpty, otherStores?.isFirstWarning(about: name) == true else { return }
        say("warning: another store has a cluster \(name), which this command leaves alone; if you mean that one, use \(found.options)")
    }

    /// Returns an error about a cluster that the store doesn't have with the store that does, and any other error as it is.
    public func namingRightStore(in error: SlipwayError) async -> SlipwayError {
        guard error.code == .notFound, recovery == nil, let address = error.address, [.cluster, .state].contains(address.kind) else {
            return error
        }
        guard let names = try? await store.clusters(), !names.contains(address.name) else { return error }
        let found = await namesakes(of: address.name, besides: nil)
        guard !found.stores.isEmpty, !found.isLostHere else { return error }
        var error = error
        error.hint = "a cluster of that name belongs to another store: \(found.options)"
        return error
    }
}
