/// What a drain may do, and for how long.
public struct DrainOptions: Codable, Sendable, Equatable {
    /// When it is over, the drain gives up.
    public var timeout: Seconds
    /// Evict pods with `emptyDir` volumes, whose content is lost.
    public var deletesEmptyDirData: Bool
    /// Evict pods that nothing makes again.
    public var deletesUnmanagedPods: Bool
    /// Volumes on the machine's own disk may go with it, or it keeps its disk. Nil: they may not.
    public var deletesVolumes: Bool?
    /// Its pods run again elsewhere before the drain is done. Nil: nobody waits for them.
    public var awaitsPods: Bool?
    /// For a machine that is changed in place: `validate-node` waits for the evicted pods, because a full cluster has no room for them
    /// until the node is back.
    public var awaitsPodsOnReturn: Bool?
    /// Delete pods that still can't be evicted when the timeout expires.
    public var isForced: Bool?

    public init(
        timeout: Seconds = UpdateSpec().drainTimeout, deletesEmptyDirData: Bool = false, deletesUnmanagedPods: Bool = false,
        deletesVolumes: Bool? = nil, awaitsPods: Bool? = nil
    ) {
        self.timeout = timeout
        self.deletesEmptyDirData = deletesEmptyDirData
        self.deletesUnmanagedPods = deletesUnmanagedPods
        self.deletesVolumes = deletesVolumes
        self.awaitsPods = awaitsPods
    }
}
