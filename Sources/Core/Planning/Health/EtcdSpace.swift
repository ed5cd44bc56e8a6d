import Bootstrap
import ClusterModel

/// The remedy for an etcd database that is full or nearly full, which etcd's log doesn't mention.
enum EtcdSpace {
    static func isFull(_ error: String) -> Bool { error.contains("NOSPACE") }

    /// - Parameter leader: The machine with the etcd leader, which runs the command for all members.
    /// - Returns: Nil for any other etcd error.
    static func remedy(_ error: String, _ state: ClusterState, _ leader: String) -> Advice? {
        guard isFull(error) || error.contains(ObservationScript.etcdNearlyFullPrefix) else { return nil }
        let command: Advice = "\(slipway: "ssh \(state.name) \(leader) -- \(Etcdctl.defragmentScript)")"
        // Deleted objects take up space until a defragmentation. Each backup takes care of that as long as etcd isn't full.
        return isFull(error)
            ? "run this command; if etcd soon fills up again, delete unneeded objects and rerun it: \(command)"
            : "delete unneeded objects, then run: \(command)"
    }
}
