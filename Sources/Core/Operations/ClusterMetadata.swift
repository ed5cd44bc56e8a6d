import ClusterModel
import Foundation
import StateStore

/// Cluster data stored beside the state file, because earlier releases refuse a state with unknown keys.
/// Only the holder of the cluster's lock writes it.
struct ClusterMetadata: Codable, Equatable, Sendable {
    /// The serial of the state when this copy of the store last applied a changed spec.
    var appliedSerial: Int?
    /// The spec that was applied last, while the stored one has pending changes. See `AppliedSpec`.
    var appliedSpec: Cluster?
    /// True from the first step towards a changed spec until a command has applied it in full.
    var isSpecUnfinished: Bool?
    /// The digest of that unfinished spec, if it came from a saved plan. The plan can be resumed while the stored spec is that one.
    var unfinishedPlanSpec: String?
    /// The release of an upgrade that hasn't finished. Without it, a run that was killed after the last machine would be followed by
    /// an upgrade to the next release.
    var upgradeTarget: KubernetesVersion?
    /// The request of the last rolling update that changed something.
    var lastRoll: RollRequest?
    /// The applications that `start` has to bring back. See `StoppedApplications`.
    var stoppedApplications: [Application]?
    /// True from the first step of a plan that was created while the API was down until the nodes have been checked for stale ones.
    var hasUncheckedNodes: Bool?
    /// The progress of the saved plan with limits that was started last.
    var planProgress: PlanProgress?
    /// The most recent saved plans that have begun, oldest first.
    var startedPlans: [StartedPlan]?
    /// The store that the cluster was moved here from, and when. A cloud may show the previous tags for a while.
    var movedFrom: String?
    var movedAt: Date?

    static func read(for state: ClusterState, in store: any StateStore) async throws -> ClusterMetadata {
        try await KeeperFiles(state.name, in: store).notes(uid: state.uid) ?? ClusterMetadata()
    }

    static func update(for state: ClusterState, in store: any StateStore, _ change: (inout ClusterMetadata) -> Void) async throws {
        let old = try await read(for: state, in: store)
        var new = old
        change(&new)
        if new != old { try await KeeperFiles(state.name, in: store).save(new, uid: state.uid) }
    }
}
