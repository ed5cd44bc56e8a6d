internal import ClusterModel

extension HostEndpoint {
    /// Whether a connection that was made for one serves the other.
    func sharesConnection(with other: HostEndpoint) -> Bool { connection == other.connection }

    /// Without what changes from call to call. A person's host is the same one whatever it is called at the moment.
    private var connection: HostEndpoint {
        var copy = self
        copy.precondition = nil
        copy.personal?.sudo = nil
        if personal != nil { copy.machine = "" }
        copy.via = via.map { $0.connection }
        return copy
    }
}
