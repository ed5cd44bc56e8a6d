public import ClusterModel
public import StateStore
import Synchronization

/// Keeps a command that runs in the wrong folder from acting as if the user's cluster didn't exist.
///
/// The default store is relative to the working directory, so a namesake in another store is probably the cluster that the user means. The
/// command stops there. If the user has chosen the store, it only warns: two stores may have clusters of the same name.
public final class OtherStores: Sendable {
    let index: ClusterIndex
    let isStoreChosen: Bool
    private let warned = Mutex<Set<String>>([])

    /// - Parameter isStoreChosen: whether an option or a variable names the store.
    public init(index: ClusterIndex, isStoreChosen: Bool) {
        self.index = index
        self.isStoreChosen = isStoreChosen
    }

    /// Returns the user's clusters in other stores, each with its value for `--state`.
    func clusters(besides store: any StateStore) async -> [(name: String, store: String)] {
        var found: [(name: String, store: String)] = []
        for entry in index.entries() where entry.store != store.location {
            if await index.isBuilt(entry) { found.append((entry.cluster.name, Self.option(for: entry.store))) }
        }
        return found
    }

    /// Returns the options that reach the user's clusters in other stores, or nil if there are none.
    public func advice(besides store: any StateStore) async -> Advice? {
        let options: [Advice] = await clusters(besides: store).map { "for cluster \($0.name), add \(command: "--state \($0.store)")" }
        return options.isEmpty ? nil : options.joined(separator: "; ")
    }

    func isFirstWarning(about name: String) -> Bool { warned.withLock { $0.insert(name).inserted } }

    /// Returns a store's URL as it is typed after `--state`.
    static func option(for location: String) -> String { (try? StateLocation(location).url) ?? location }
}
