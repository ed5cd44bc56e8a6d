import ClusterModel

/// The location that a recovery searches. Only user-provided hosts need several searches, because only specs list them.
struct RecoveryPlace {
    private let spec: ClusterSpec
    private let old: ClusterState?

    /// Creates the location for a cluster whose state is lost.
    init(_ given: Cluster) {
        spec = given.spec
        old = nil
    }

    /// Takes the location from an outdated state. A given spec takes precedence only for its list of hosts.
    init(_ old: ClusterState, given: Cluster?) {
        if let given, given.spec.place.inventory != nil, old.place.inventory != nil {
            spec = given.spec
        } else {
            spec = old.desired.spec
        }
        self.old = old.followingHosts(of: spec)
    }

    /// The location for the first search.
    var first: CloudLocation { place(adding: [:], requiresAllHosts: false) }

    /// Returns the location with the additional hosts in the control plane's spec, or nil on other clouds.
    func widened(by known: Cluster) -> CloudLocation? {
        spec.place.inventory == nil ? nil : place(adding: known.spec.listedHosts, requiresAllHosts: false)
    }

    /// The location for a search that fails if a listed host is unreachable. Nil on other clouds.
    var strict: CloudLocation? { spec.place.inventory == nil ? nil : place(adding: [:], requiresAllHosts: true) }

    private func place(adding more: [IPv4Address: HostSpec], requiresAllHosts: Bool) -> CloudLocation {
        var place = spec.place
        guard var inventory = place.inventory else { return place }
        inventory.listed.merge(more) { first, _ in first }
        for entry in (old?.machines ?? [:]).values {
            guard let address = entry.host?.address, inventory.listed[address]?.hostKey == nil else { continue }
            inventory.listed[address]?.hostKey = entry.hostKeyFingerprint
        }
        inventory.skipsUnreachableHosts = !requiresAllHosts
        place.inventory = inventory
        return place
    }
}
