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
    /// True if volumes on the machine's own disk are copied to other machines. `Plan.volumeMoves` says where.
    public var movesVolumes: Bool?
    /// True if the machine is removed and its pods are waited for. This only informs readers of the plan: `ApplicationGuard` decides.
    public var awaitsPods: Bool?
    /// The same for a machine that returns to service.
    public var awaitsPodsOnReturn: Bool?
    /// Delete pods that still can't be evicted when the timeout expires.
    public var isForced: Bool?

    public init(
        timeout: Seconds = UpdateSpec().drainTimeout, deletesEmptyDirData: Bool = false, deletesUnmanagedPods: Bool = false,
        deletesVolumes: Bool? = nil
    ) {
        self.timeout = timeout
        self.deletesEmptyDirData = deletesEmptyDirData
        self.deletesUnmanagedPods = deletesUnmanagedPods
        self.deletesVolumes = deletesVolumes
    }
}
