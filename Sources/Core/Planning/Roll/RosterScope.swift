public import ClusterModel

/// How far a plan may go with the machines of worker pools.
public enum RosterScope: Sendable, Equatable {
    /// Machines are started. None comes and none goes.
    case start
    /// Lost machines are replaced. Nothing else changes in number.
    case repair
    /// Pools get the machines that they lack, and lose none.
    case grow
    /// Pools get the machines that they lack and lose those that are too many. Running machines are not replaced.
    case update
    /// Machines that differ from their pool in what cannot be changed in place are replaced as well.
    case roll(RollSelection)

    /// Whether machines go that are there.
    var removes: Bool {
        switch self {
        case .start, .repair, .grow: false
        case .update, .roll: true
        }
    }
}

/// Which machines are rolled.
public enum RollSelection: Sendable, Equatable {
    /// Every machine that differs.
    case differing
    /// Those of them that are in this pool.
    case pool(String)
    /// This one, whether it differs or not.
    case machine(String)
    /// Every machine of every pool, whether it differs or not.
    case all
    /// The same of those up to an ordinal of their pools: what a roll of all began with.
    case upTo([String: Int])
}

/// What a person may say about drains, and about what may be lost; nil leaves it to the pool's spec.
public struct DrainOverrides: Codable, Sendable, Equatable {
    public var timeout: Seconds?
    public var deletesEmptyDirData: Bool
    public var deletesUnmanagedPods: Bool
    /// Volumes on machines' own disks may go with them. Nil, as in what older programs wrote: they may not.
    public var deletesVolumes: Bool?
    /// Objects of kinds that are not Kubernetes' own may go with the manifests that had them. Nil: they stay.
    public var deletesCustomObjects: Bool?
    /// Delete pods that still can't be evicted when the drain times out.
    public var isForced: Bool?
    /// Move on after a drain without waiting for the evicted pods to run again.
    public var skipsPodWait: Bool?

    public init(
        timeout: Seconds? = nil, deletesEmptyDirData: Bool = false, deletesUnmanagedPods: Bool = false, deletesVolumes: Bool? = nil,
        deletesCustomObjects: Bool? = nil
    ) {
        self.timeout = timeout
        self.deletesEmptyDirData = deletesEmptyDirData
        self.deletesUnmanagedPods = deletesUnmanagedPods
        self.deletesVolumes = deletesVolumes
        self.deletesCustomObjects = deletesCustomObjects
    }

    func options(_ pool: PoolSpec?) -> DrainOptions {
        var options = DrainOptions(
            timeout: timeout ?? pool?.update.drainTimeout ?? UpdateSpec().drainTimeout, deletesEmptyDirData: deletesEmptyDirData,
            deletesUnmanagedPods: deletesUnmanagedPods, deletesVolumes: deletesVolumes)
        options.isForced = isForced
        return options
    }
}
