import ClusterModel
import Foundation
import Planning

/// Cluster data stored beside the state file, because earlier releases refuse a state with unknown keys.
/// Only the holder of the cluster's lock changes it, through a `NoteChange`.
struct ClusterNotes: Codable, Equatable, Sendable {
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
    /// True if the last command that changed something was allowed to move volumes.
    var movesVolumes: Bool?
    /// Each application's number of ready pods before an unfinished change.
    var baseline: Baseline?
    /// The applications that `start` has to bring back. A stopped cluster can't be asked for them.
    var stoppedApplications: [Application]?
    /// True from the first step of a plan that was created while the API was down until the nodes have been checked for stale ones.
    var hasUncheckedNodes: Bool?
    /// The progress of the saved plan with limits that was started last.
    var planProgress: PlanProgress?
    /// The most recent saved plans that have begun, oldest first.
    var startedPlans: [StartedPlan]?
    /// The files that `apply -f` was last given.
    var origin: SpecOrigin?
    /// The store that the cluster was moved here from, and when. A cloud may show the previous tags for a while.
    var movedFrom: String?
    var movedAt: Date?
}
