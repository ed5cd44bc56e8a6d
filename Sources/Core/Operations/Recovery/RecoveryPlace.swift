import ClusterModel

/// Where a recovery looks for a cluster. Only hosts need more than one look: no service lists them, so specs have to.
struct RecoveryPlace {
    private let spec: ClusterSpec
    private let old: ClusterState?

    /// Of a cluster whose state is lost.
    init(_ given: Cluster) {
        spec = given.spec
        old = nil
    }

    /// An older copy of the state says where its cluster is. A spec that was given counts before it only for its list of hosts.
    init(_ old: ClusterState, given: Cluster?) {
        if let given, given.spec.place.inventory != nil, old.place.inventory != nil {
            spec = given.spec
        } else {
            spec = old.desired.spec
        }
        self.old = old.followingHosts(of: spec)
    }

    /// For the first look.
    var first: CloudPlace { place(adding: [:], insists: false) }

    /// With the hosts that the control plane's spec lists besides. Nil on other clouds.
    func widened(by known: Cluster) -> CloudPlace? {
        spec.place.inventory == nil ? nil : place(adding: known.spec.listedHosts, insists: false)
    }

    /// For a look that fails if a listed host is silent. Nil on other clouds.
    var strict: CloudPlace? { spec.place.inventory == nil ? nil : place(adding: [:], insists: true) }

    private func place(adding more: [IPv4Address: HostSpec], insists: Bool) -> CloudPlace {
        var place = spec.place
        guard var inventory = place.inventory else { return place }
        inventory.listed.merge(more) { first, _ in first }
        for entry in (old?.machines ?? [:]).values {
            guard let address = entry.host?.address, inventory.listed[address]?.hostKey == nil else { continue }
            inventory.listed[address]?.hostKey = entry.hostKeyFingerprint
        }
        inventory.passesOverSilentHosts = !insists
        place.inventory = inventory
        return place
    }
}
