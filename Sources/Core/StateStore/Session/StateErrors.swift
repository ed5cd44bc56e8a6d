import ClusterModel

extension SlipwayError {
    /// Returns the error for repeatedly failing to read a matching document and journal.
    static func stateKeptChanging(_ cluster: String) -> SlipwayError {
        SlipwayError(
            .tryAgain, at: Address(.state, cluster), doing: "reading the state", cause: "the state changed faster than it could be read",
            hint: "run the same command again", retry: .transient)
    }

    /// Returns the error for a cluster that has files but no state document.
    /// - Parameters:
    ///   - place: The document's expected location.
    ///   - traces: The files that exist.
    ///   - backup: The newest intact backup.
    static func lostState(_ cluster: String, at place: String, traces: [String], backup: (place: String, serial: Int)?) -> SlipwayError {
        SlipwayError(
            .notFound, at: Address(.state, cluster), doing: "reading the state",
            cause: "\(place) is missing, though \(traces.joined(separator: ", ")) of the cluster are here",
            hint: "add --recover, as in \(slipway: "update cluster \(cluster) --recover"): the state is rebuilt from the cluster itself"
                + (backup.map { "; or copy \($0.place) (serial \($0.serial)) to \(place)" } ?? ""))
    }
}

extension SlipwayError {
    static func noSuchRun(_ run: String, of cluster: String) -> SlipwayError {
        SlipwayError(
            .notFound, at: Address(.cluster, cluster), doing: "reading the log of run \(run)", cause: "there is no such run",
            hint: "\(slipway: "get runs \(cluster)")")
    }
}
