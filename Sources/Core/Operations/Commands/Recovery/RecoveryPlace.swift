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
    var first: CloudLocation { place(adding: nil, requiresAllHosts: false) }

    /// Returns the location with the additional hosts in the control plane's spec, or nil on other clouds.
    func widened(by known: Cluster) -> CloudLocation? {
        spec.place.inventory == nil ? nil : place(adding: known.spec, requiresAllHosts: false)
    }

    /// The location for a search that fails if a listed host is unreachable. Nil on other clouds.
    var strict: CloudLocation? { spec.place.inventory == nil ? nil : place(adding: nil, requiresAllHosts: true) }

    private func place(adding more: ClusterSpec?, requiresAllHosts: Bool) -> CloudLocation {
        var place = spec.place
        guard var inventory = place.inventory else { return place }
        // The key file of the computer that was lost may not exist on this one.
        var more = more
        if let login = more?.cloud.hosts?.login { more?.cloud.hosts?.login = inventory.settings.login.filled(from: login) }
        inventory.listed.merge(more?.listedHosts ?? [:]) { first, _ in first }
        // A host that is leaving the control plane may be listed elsewhere already.
        inventory.controlPlane.formUnion((more?.controlPlane.hosts ?? []).map(\.address))
        inventory.controlPlane.formUnion(old?.machines.controlPlane.compactMap { $0.host?.address } ?? [])
        for entry in (old?.machines ?? [:]).values {
            guard let address = entry.host?.address, inventory.listed[address]?.hostKey == nil else { continue }
            inventory.listed[address]?.hostKey = entry.hostKeyFingerprint
        }
        inventory.skipsUnreachableHosts = !requiresAllHosts
        place.inventory = inventory
        return place
    }
}
