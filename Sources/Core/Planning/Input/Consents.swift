public import ClusterModel

/// The flags with which the user allows a command to lose data or take applications down, and the drain timeout. Nil values fall back to
/// the pool's spec.
public struct Consents: Codable, Sendable, Equatable {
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

extension Consents {
    /// The consents that were given, as their flags.
    public var granted: [Plan.Consent] {
        Plan.Consent.allCases.filter { consent in
            switch consent {
            case .forceDrain: isForced == true
            case .skipPodWait: skipsPodWait == true
            case .deleteEmptyDirData: deletesEmptyDirData
            case .deleteUnmanagedPods: deletesUnmanagedPods
            case .moveVolumes: movesVolumes == true
            case .deleteVolumes: deletesVolumes == true
            case .deleteCustomObjects: deletesCustomObjects == true
            case .deleteManifestData: deletesManifestData == true
            case .overwriteManifestData: overwritesManifestData == true
            }
        }
    }

    /// Returns whether these consents or the spec allow the loss of an object's data.
    public func allows(_ consent: Plan.Consent, for title: String, in spec: ClusterSpec) -> Bool {
        // Deleting a CRD deletes its objects anyway.
        let isImplied = consent == .deleteCustomObjects && deletesManifestData == true
        return granted.contains(consent) || isImplied || spec.allowDataLoss?.contains(title) == true
    }
}
