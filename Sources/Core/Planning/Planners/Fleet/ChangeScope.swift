public import ClusterModel

/// The changes that a plan may make to the set of machines.
public enum ChangeScope: Sendable, Equatable {
    /// Machines are started, but none is created or deleted.
    case start
    /// Lost machines are replaced, with no other change in number.
    case repair
    /// Missing machines are created, and none is deleted.
    case grow
    /// Missing machines are created and surplus ones are deleted. Running machines aren't replaced.
    case update
    /// Like `update`, but the selected machines are also replaced or changed in place.
    case roll(RollSelection)

    /// Whether existing machines may be deleted.
    var removes: Bool {
        switch self {
        case .start, .repair, .grow: false
        case .update, .roll: true
        }
    }

    var isRoll: Bool {
        switch self {
        case .start, .repair, .grow, .update: false
        case .roll: true
        }
    }
}

/// The machines that a rolling update applies to.
public enum RollSelection: Sendable, Equatable {
    /// Every machine that differs from the spec.
    case differing
    /// The machines of this pool that differ from the spec.
    case pool(String)
    /// The machines with this role that differ from the spec.
    case role(MachineRole)
    /// This machine, whether or not it differs.
    case machine(String)
    /// Every machine of every pool, whether it differs or not.
    case all
    /// Every machine of a pool or a role, whether it differs or not.
    indirect case every(of: RollSelection)
    /// Every machine of a group up to its pool's given ordinal, which are the machines that a forced update started with.
    indirect case upTo([String: Int], of: RollSelection = .all)

    /// Whether machines that are up to date are rolled too, so that a rerun needs to know which ones the update started with.
    public var isForced: Bool {
        switch self {
        case .all, .every: true
        case .differing, .pool, .role, .machine, .upTo: false
        }
    }

    /// The selection that names the pool or role of a forced update. Any other selection is its own group.
    var group: RollSelection {
        switch self {
        case .every(let group), .upTo(_, let group): group
        case .differing, .pool, .role, .machine, .all: self
        }
    }

    /// Returns whether the machine is rolled if it differs from the spec.
    public func includes(_ entry: MachineEntry) -> Bool {
        switch self {
        case .differing, .all: true
        case .pool(let pool): pool == entry.pool
        case .role(let role): role == entry.role
        case .machine(let name): name == entry.name
        case .every(let group), .upTo(_, let group): group.includes(entry)
        }
    }
}

/// The user's overrides for drains and data loss. Nil values fall back to the pool's spec.
public struct DrainOverrides: Codable, Sendable, Equatable {
    public var timeout: Seconds?
    public var deletesEmptyDirData: Bool
    public var deletesUnmanagedPods: Bool
    /// Whether volumes on a machine's own disk may be deleted with it. Nil, as written by older versions, means no.
    public var deletesVolumes: Bool?
    /// Whether such volumes are copied to another machine first. Nil means no.
    public var movesVolumes: Bool?
    /// Whether custom resources may be deleted when they are removed from the manifests. Nil means no.
    public var deletesCustomObjects: Bool?
    /// Whether that also holds for the CRDs and volume claims of stored manifests. Nil means no.
    public var deletesManifestData: Bool?
    /// Whether generated data in Secrets may be replaced, and fields removed from CRDs. Nil means no.
    public var overwritesManifestData: Bool?
    /// Delete pods that still can't be evicted when the drain times out.
    public var isForced: Bool?
    /// Move on after a drain without waiting for the evicted pods to run again.
    public var skipsPodWait: Bool?
    /// The add-ons whose edits are discarded, or nil if there are none.
    public var resetsAddons: [String]?
    /// True for a saved plan whose preview announced nothing but evictions, because an earlier release created it.
    @Transient public var onlyEvicts: Bool?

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

    public func options(_ pool: PoolSpec?) -> DrainOptions {
        let poolTimeout = pool?.update.drainTimeout ?? UpdateSpec().drainTimeout
        var options = DrainOptions(
            timeout: timeout ?? poolTimeout, deletesEmptyDirData: deletesEmptyDirData,
            deletesUnmanagedPods: deletesUnmanagedPods, deletesVolumes: deletesVolumes)
        options.isForced = isForced
        return options
    }

    /// Returns the options for a machine that is deleted after its drain.
    func options(removingFrom pool: PoolSpec?) -> DrainOptions {
        var options = options(pool)
        options.awaitsPods = skipsPodWait == true ? nil : true
        return options
    }

    /// Returns the options for a machine that returns to service. It keeps its disk, so its volumes are safe.
    func options(keepingIn pool: PoolSpec?) -> DrainOptions {
        var options = options(pool)
        options.deletesVolumes = true
        options.awaitsPodsOnReturn = skipsPodWait == true ? nil : true
        return options
    }
}
