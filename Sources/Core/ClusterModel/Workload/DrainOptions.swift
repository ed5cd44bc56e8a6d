/// The options and the timeout of a drain.
public struct DrainOptions: Codable, Sendable, Equatable {
    /// The time after which the drain gives up.
    public var timeout: Seconds
    /// Evict pods with `emptyDir` volumes, whose content is lost.
    public var deletesEmptyDirData: Bool
    /// Evict pods that no controller recreates.
    public var deletesUnmanagedPods: Bool
    /// True if volumes on the machine's own disk may be deleted with it, or if the machine keeps its disk.
    public var deletesVolumes: Bool?
    /// True if the drain waits until the evicted pods run again elsewhere.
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
