package import ClusterModel

/// Reads the objects of the entries that the cluster's secrets store.
package protocol StoredObjectSource: Sendable {
    /// Returns the state with the objects of its stored entries.
    func loading(into state: ClusterState) async throws -> ClusterState
    /// Returns the stored renderings of `manifests`, including earlier ones.
    func renderings() async throws -> [StoredObjects]
}
