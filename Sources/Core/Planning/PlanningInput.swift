public import ClusterModel

public import struct Foundation.Date

/// Everything a plan is made from. Identical inputs give byte-identical plans.
public struct PlanningInput: Sendable {
    public var desired: Cluster
    public var state: ClusterState
    /// Of what was observed only what planning looks at, see `facts(of:state:content:)`.
    public let observation: Observation
    /// Whether the cluster's secrets exist in the store.
    public var hasSecrets: Bool
    public var content: ContentDesign
    /// Decides which certificates are due.
    public var now: Date
    public var drain = DrainOverrides()
    /// By pool, the zones in which its cloud has just had no machine to spare.
    public var fullZones: [String: Set<String>] = [:]
    /// Spare hosts that have just failed their checks.
    public var unfitHosts: Set<IPv4Address> = []
    /// Hosts that once passed their checks and did not join. They are the last choice, in this order.
    public var failedHosts: [IPv4Address] = []
    /// Workers that go, whichever would be chosen otherwise. Their pool's count is without them.
    var unneeded: Set<String> = []
    /// Lost workers whose place no new machine takes. Their pool's count is without them.
    var unreplaced: Set<String> = []
    /// The observation by name.
    private(set) var seen: ObservationIndex

    public init(
        desired: Cluster, state: ClusterState, observation: Observation, hasSecrets: Bool, content: ContentDesign, now: Date,
        drain: DrainOverrides = DrainOverrides()
    ) {
        let sized = desired.sized(by: state)
        self.desired = desired.spec.cloud.provider.traits.makesMachines ? sized : sized.changedInPlace
        var state = state.refreshed(by: observation.cloud)
        state.keepVersions(before: desired)
        // A machine without a release of its own has this one from here on.
        state.desired.spec.kubernetesVersion = desired.spec.kubernetesVersion
        self.state = state.followingHosts(of: desired.spec)
        let facts = PlanningInput.facts(of: observation, state: state, content: content)
        self.observation = facts
        seen = ObservationIndex(facts)
        self.hasSecrets = hasSecrets
        self.content = content
        self.now = now
        self.drain = drain
    }
}

extension PlanningInput {
    /// Whether it is known what runs on the machines, or nothing can yet. Only the API says so.
    var knowsWorkload: Bool { !ControlPlaneRules.mark(self).isInitialised || observation.cluster.api.status == .ready }

    /// The hosts that new machines of a pool get, in this order; nil where the cloud makes machines.
    func spares(of pool: String) -> [HostSpec]? {
        guard let free = PoolHosts(pool, of: desired.spec)?.free(besides: takenHosts.union(unfitHosts)) else { return nil }
        func rank(_ host: HostSpec) -> Int { failedHosts.firstIndex(of: host.address) ?? -1 }
        return free.sorted { rank($0) < rank($1) }
    }

    /// With the labels that users gave the node whose place it takes, until it was admitted: then those are theirs to take off. A taint says
    /// what is the matter with one machine, as that its disk is bad, and goes with it.
    func nodeDesign(of machine: MachineDesign) -> NodeDesign {
        var design = content.node(machine)
        let isAdmitted = seen.nodes[machine.name]?.isAdmitted == true
        if !isAdmitted, let labels = machine.replaces.flatMap({ marksByHand(on: $0) })?.labels, !labels.isEmpty {
            design.kept = NodeMarks(labels: labels)
        }
        return design
    }

    /// Nil when there are none.
    func marksByHand(on name: String) -> NodeMarks? {
        guard let node = seen.nodes[name], let entry = state.machines[name] else { return nil }
        let marks = node.marksByHand(besides: content.node(entry.design))
        return marks.isEmpty ? nil : marks
    }
}

extension Cluster {
    /// With the sizes of pools that scale as their counts. Not to be stored.
    public func sized(by state: ClusterState) -> Cluster {
        var copy = self
        for (index, pool) in spec.pools.enumerated() { copy.spec.pools[index].count = state.size(of: pool) }
        return copy
    }

    fileprivate var changedInPlace: Cluster {
        var copy = self
        copy.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
        // A pool with a spare can have what it asks for.
        for (index, pool) in spec.pools.enumerated() where pool.hosts?.count ?? 0 <= pool.count {
            copy.spec.pools[index].update.strategy = .inPlace
        }
        return copy
    }
}

/// What machines and cluster should hold, as digests and node designs. Computed by `Bootstrap`.
public struct ContentDesign: Sendable {
    public var specDigest: @Sendable (MachineDesign) throws -> String
    public var node: @Sendable (MachineDesign) -> NodeDesign
    public var manifestsDigest: String
    /// For the oldest release that the control plane has: newer ones may need what its API servers never serve.
    public var addons: [AddonDesign]
    /// For the spec's release; nil where that is the same.
    public var nextAddons: [AddonDesign]?
    /// Of what each control plane machine keeps for the day on which the state store is lost.
    public var recoveryDigest: String
    public var issuer = IssuerFacts()

    public init(
        specDigest: @escaping @Sendable (MachineDesign) throws -> String, node: @escaping @Sendable (MachineDesign) -> NodeDesign,
        manifestsDigest: String, addons: [AddonDesign] = [], nextAddons: [AddonDesign]? = nil, recoveryDigest: String
    ) {
        self.specDigest = specDigest
        self.node = node
        self.manifestsDigest = manifestsDigest
        self.addons = addons
        self.nextAddons = nextAddons
        self.recoveryDigest = recoveryDigest
    }
}

/// An add-on as it should be.
public struct AddonDesign: Sendable, Equatable {
    public var name: String
    /// Over all its objects.
    public var digest: String
    /// Add-ons that have to serve before it is installed.
    public var needs: Set<String>
    /// The release that it is made for; nil for the spec's.
    public var version: KubernetesVersion?

    public init(name: String, digest: String, needs: Set<String> = [], version: KubernetesVersion? = nil) {
        self.name = name
        self.digest = digest
        self.needs = needs
        self.version = version
    }
}
