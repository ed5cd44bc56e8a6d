public import ClusterModel

public import struct Foundation.Date

/// All inputs of a plan. Identical inputs produce byte-identical plans.
public struct PlanningInput: Sendable {
    public var desired: Cluster
    public var state: ClusterState
    /// The observation, reduced to the fields that planning uses. See `facts(of:state:content:)`.
    public let observation: Observation
    /// Whether the cluster's secrets exist in the store.
    public var hasSecrets: Bool
    public var content: DesiredContent
    /// The current time, which decides which certificates are due.
    public var now: Date
    public var consents = Consents()
    /// The zones that just ran out of capacity, by pool.
    public var fullZones: [String: Set<String>] = [:]
    public var helmTurn = HelmTurn.never
    /// Whether a rolling update also does the work that is otherwise left to an update, such as switching the token issuer.
    public var isReconciling = false
    /// Workers that get no repair, because a later stage of the command deletes them.
    public var unrepaired: Set<String> = []
    /// Machines that the command may not delete, so that others are chosen as surplus.
    public var protected: Set<String> = []
    /// Whether the host that one replacement frees serves the next in the same plan. Such a plan can't be applied. It lets a prediction
    /// cover a pool in one plan, where the run needs one for each host.
    public var reusesReleasedHosts = false
    /// Zones in which a keeper's repair creates no machine.
    var avoidedZones: Set<String> = []
    /// Spare hosts that have just failed their checks.
    public var unfitHosts: Set<IPv4Address> = []
    /// Hosts that passed their checks but failed to join. They are tried last, in this order.
    public var failedHosts: [IPv4Address] = []
    /// Workers to remove instead of the default choice. Their pool's count already excludes them.
    var unneeded: Set<String> = []
    /// Lost workers that aren't replaced. Their pool's count already excludes them.
    var unreplaced: Set<String> = []
    /// Workers that never served and that the caller deletes. They are planned as if they didn't exist, but keep their pod ranges.
    var discarded: Set<String> = []
    /// If set, machines are created and deleted only in these pools, so that trouble elsewhere doesn't affect the plan.
    var onlyPools: Set<String>?
    /// The observation, indexed by name.
    private(set) var seen: ObservationIndex

    public init(
        desired: Cluster, state: ClusterState, observation: Observation, hasSecrets: Bool, content: DesiredContent, now: Date,
        consents: Consents = Consents()
    ) {
        let sized = desired.sized(by: state)
        self.desired = desired.spec.cloud.provider.traits.createsMachines ? sized : sized.changedInPlace
        var state = state.refreshed(by: observation.cloud)
        state.keepVersions(before: desired)
        // From here on, a machine without its own version uses this one.
        state.desired.spec.kubernetesVersion = desired.spec.kubernetesVersion
        self.state = state.followingHosts(of: desired.spec)
        var facts = PlanningInput.facts(of: observation, state: state, content: content)
        // A change of someone else's release must not outdate a saved plan.
        let listed = Set((desired.spec.helmReleases ?? []).filter { $0.helm.managed != false }.map(\.releaseID))
        let releases = (facts.cluster.helmReleases ?? [:]).filter { $0.value.isManaged || listed.contains($0.key) }
        facts.cluster.helmReleases = releases.isEmpty ? nil : releases
        if listed.isEmpty { facts.cluster.helmFailure = nil }
        self.observation = facts
        seen = ObservationIndex(facts)
        self.hasSecrets = hasSecrets
        self.content = content
        self.now = now
        self.consents = consents
    }
}

extension PlanningInput {
    /// Whether the machines' workloads are known, which requires the API unless the cluster is too new to have any.
    var knowsWorkload: Bool { !ControlPlaneRules.mark(self).isInitialised || observation.cluster.api.status == .ready }

    /// Returns whether a plan with this intent does all of an update's work.
    func isUpdate(_ intent: Plan.Intent) -> Bool { intent == .update || intent == .roll && isReconciling }

    /// Returns the hosts for a pool's new machines in order of preference, or nil if the cloud creates machines.
    func spares(of pool: String) -> [HostSpec]? {
        guard let free = PoolHosts(pool, of: desired.spec)?.free(besides: takenHosts.union(unfitHosts)) else { return nil }
        func rank(_ host: HostSpec) -> Int { failedHosts.firstIndex(of: host.address) ?? -1 }
        return free.sorted { rank($0) < rank($1) }
    }

    /// Returns the desired node. Until it is admitted, it inherits the labels that users added to the node it replaces; after that they may
    /// remove them. Taints aren't inherited, because they describe one machine's problem, such as a bad disk.
    func desiredNode(of machine: DesiredMachine) -> DesiredNode {
        var definition = content.node(machine)
        let isAdmitted = seen.nodes[machine.name]?.isAdmitted == true
        if !isAdmitted, let labels = machine.replaces.flatMap({ customMetadata(on: $0) })?.labels, !labels.isEmpty {
            definition.kept = CustomNodeMetadata(labels: labels)
        }
        return definition
    }

    /// Returns the labels and taints that users added to a node, or nil if there are none.
    func customMetadata(on name: String) -> CustomNodeMetadata? {
        guard let node = seen.nodes[name], let entry = state.machines[name] else { return nil }
        let marks = node.customMetadata(besides: content.node(entry.definition))
        return marks.isEmpty ? nil : marks
    }
}

extension Cluster {
    /// Returns a copy in which each autoscaled pool's count is its current size. The copy must not be stored.
    public func sized(by state: ClusterState) -> Cluster {
        var copy = self
        for (index, pool) in spec.pools.enumerated() { copy.spec.pools[index].count = state.size(of: pool) }
        return copy
    }

    fileprivate var changedInPlace: Cluster {
        var copy = self
        copy.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
        // A pool with a spare host can keep its configured strategy.
        for (index, pool) in spec.pools.enumerated() where pool.hosts?.count ?? 0 <= pool.count {
            copy.spec.pools[index].update.strategy = .inPlace
        }
        return copy
    }
}

/// The desired content of the machines and the cluster, as digests and desired nodes. Computed by `Bootstrap`.
public struct DesiredContent: Sendable {
    /// Returns the digest of each machine's content, in the same order. One call is much faster than a call for each machine.
    public var specDigests: @Sendable ([DesiredMachine]) -> [Result<String, any Error>]
    public var node: @Sendable (DesiredMachine) -> DesiredNode
    public var manifestsDigest: String
    /// The add-ons for the control plane's oldest release, because newer add-ons may need APIs that it doesn't serve.
    public var addons: [DesiredAddon] = []
    /// The add-ons for the spec's release, or nil if the control plane already runs it.
    public var nextAddons: [DesiredAddon]?
    /// The digest of the recovery bundle that each control plane machine keeps in case the state store is lost.
    public var recoveryDigest: String
    public var issuer = IssuerFacts()

    public func specDigest(_ machine: DesiredMachine) throws -> String { try specDigests([machine])[0].get() }
}

/// The desired state of an add-on.
public struct DesiredAddon: Sendable, Equatable {
    public var name: String
    /// The digest of all of the add-on's objects.
    public var digest: String
    /// The add-ons that must be ready before this one is installed.
    public var needs: Set<String> = []
    /// The Kubernetes release that the add-on is rendered for, or nil for the spec's.
    public var version: KubernetesVersion?
}
