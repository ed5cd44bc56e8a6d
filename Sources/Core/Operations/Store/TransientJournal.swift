package import ClusterModel
import Engine

/// An in-memory journal, for rehearsals and for deleting a cluster that has lost its state and is known only by its tags.
package actor TransientJournal: RunJournal {
    private var current: ClusterState

    package init(_ state: ClusterState) { current = state }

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

    package func state() async -> ClusterState { current }
    package func record(_ change: StateChange) async throws { current.apply(change) }
    package func stepStarted(_ id: String) async throws {}
    package func stepDone(_ id: String) async throws {}
}
