import ClusterModel
import Engine

/// An in-memory journal, for rehearsals and for deleting a cluster that has lost its state and is known only by its tags.
actor TransientJournal: RunJournal {
    private var current: ClusterState

    init(_ state: ClusterState) { current = state }

    init(_ identity: ClusterIdentity, provider: CloudProvider) {
        current = ClusterState(lineage: "", uid: identity.uid, desired: TransientJournal.unknown(identity.name, provider))
        current.deleting = true
    }

    /// Returns a placeholder spec. Only the name is known, and the delete needs nothing else.
    private static func unknown(_ name: String, _ provider: CloudProvider) -> Cluster {
        Cluster(
            name: name,
            spec: ClusterSpec(
                kubernetesVersion: nil, cloud: CloudSpec(provider: provider), access: AccessSpec(),
                controlPlane: ControlPlaneSpec(count: 1, zones: [], instanceType: ""), pools: [],
                network: NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR), assets: AssetsSpec(),
                deletionProtection: false))
    }

    func state() async -> ClusterState { current }
    func record(_ change: StateChange) async throws { current.apply(change) }
    func stepStarted(_ id: String) async throws {}
    func stepDone(_ id: String) async throws {}
}
