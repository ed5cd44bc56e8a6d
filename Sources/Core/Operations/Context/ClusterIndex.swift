import ClusterModel
import HostFiles
public import StateStore

/// Remembers on this computer which store each of the user's clusters is in.
///
/// It is a cache, with one file for each cluster. Every command that uses a cluster adds it again, and no command fails because of it.
public struct ClusterIndex: Sendable {
    struct Entry: Equatable {
        var cluster: ClusterIdentity
        /// The store's URL.
        var store: String
    }

    private let folder: String
    private let open: @Sendable (_ location: String) throws -> any StateStore
    private let files = FileSystem()

    public init(folder: String, open: @escaping @Sendable (_ location: String) throws -> any StateStore) {
        self.folder = folder
        self.open = open
    }

    func add(_ cluster: ClusterIdentity, in store: String) {
        guard (try? files.text(path(of: cluster))) != store else { return }
        try? files.createFolder(folder)
        _ = try? files.replace(path(of: cluster), Array(store.utf8))
    }

    func remove(_ cluster: ClusterIdentity) {
        try? files.remove(path(of: cluster))
        _ = try? files.removeEmptyFolder(folder)
    }

    /// Returns the entries as they were written. Their stores may have lost or deleted the clusters since.
    func entries() -> [Entry] {
        let names = (try? files.list(folder)) ?? []
        return names.compactMap { file in
            guard let match = file.wholeMatch(of: /(.+)@([0-9a-f]+)/), let store = try? files.text("\(folder)/\(file)") else { return nil }
            return Entry(cluster: ClusterIdentity(name: String(match.1), uid: String(match.2)), store: store)
        }
    }

    /// Returns whether the entry's store has a cluster that was built. A bucket isn't asked, because it may need other credentials.
    func isBuilt(_ entry: Entry) async -> Bool {
        guard case .folder = try? StateLocation(entry.store) else { return true }
        do {
            guard let state = try await open(entry.store).readState(entry.cluster.name), state.uid == entry.cluster.uid else {
                remove(entry.cluster)
                return false
            }
            return !state.isOnlyPlanned
        } catch {
            // A store that is damaged, or that this user can't read, still has the cluster.
            return true
        }
    }

    private func path(of cluster: ClusterIdentity) -> String { "\(folder)/\(cluster.name)@\(cluster.uid)" }
}
