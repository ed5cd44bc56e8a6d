import Bootstrap
import ClusterModel

/// The remedy for an etcd that is full, or soon will be. Its log says nothing of it.
enum EtcdRoom {
    /// - Parameter leader: the machine whose member leads: it does it for all.
    /// - Returns: nil for other complaints of etcd.
    static func remedy(_ error: String, _ state: ClusterState, _ leader: String) -> String? {
        guard error.contains("NOSPACE") || error.contains(ObservationScript.etcdGetsFull) else { return nil }
        let command = "slipway ssh \(state.name) \(leader) -- \(Etcdctl.defragmentScript)"
        // What was deleted takes room until then. Before it is full, that is seen to with each copy of its data.
        return error.contains("NOSPACE")
            ? "run this, and only if it is full again soon, delete objects that nobody needs, and run it again: \(command)"
            : "delete objects that nobody needs, then run: \(command)"
    }
}
