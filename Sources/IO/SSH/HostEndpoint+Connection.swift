internal import ClusterModel

extension HostEndpoint {
    /// Returns whether both endpoints can use the same connection.
    func sharesConnection(with other: HostEndpoint) -> Bool { connection == other.connection }

    /// The endpoint without its per-call fields. A user-provided host keeps its identity when its machine name changes.
    private var connection: HostEndpoint {
        var copy = self
        copy.precondition = nil
        copy.personal?.sudo = nil
        if personal != nil { copy.machine = "" }
        copy.via = via.map { $0.connection }
        return copy
    }
}
