import ClusterModel

/// A saved plan whose spec has been stored. A cluster can return to the state that a plan was created for, so only this record tells
/// a rerun from a first run.
struct StartedPlan: Codable, Equatable, Sendable {
    /// How many plans `ClusterNotes` keeps.
    static let limit = 200

    /// The digest of the plan file.
    var digest: String
    var isFinished = false
    /// Whether `stop` has run since the plan began.
    var wasStopped = false

    var summary: String { isFinished ? "the plan has already been applied" : "the plan was partly applied" }
}

extension ClusterNotes {
    mutating func recordStart(ofPlan digest: String) {
        let plans = startedPlans ?? []
        guard !plans.contains(where: { $0.digest == digest }) else { return }
        startedPlans = Array((plans + [StartedPlan(digest: digest)]).suffix(StartedPlan.limit))
    }

    mutating func recordEnd(ofPlan digest: String) {
        // A run may have been killed between storing the spec and recording the start, and have left nothing for this one to store.
        recordStart(ofPlan: digest)
        if let index = startedPlans?.firstIndex(where: { $0.digest == digest }) { startedPlans?[index].isFinished = true }
    }

    /// Marks the last plan, which is the only one that can be resumed.
    mutating func recordStop() {
        if let index = startedPlans?.indices.last { startedPlans?[index].wasStopped = true }
        unfinishedPlanSpec = nil
    }

    /// Returns whether a saved plan has stored its spec and is still to be resumed. The run logs can't show that, because a run that
    /// is killed before its first step or between two stages leaves no unfinished log.
    func hasUnfinishedPlan(for state: ClusterState) throws -> Bool {
        guard let unfinishedPlanSpec else { return false }
        return try PlanFile.digest(state.desired) == unfinishedPlanSpec
    }
}

/// How far a saved plan with limits has come. `ClusterNotes` keeps it for the plan that was started last.
struct PlanProgress: Codable, Equatable, Sendable {
    /// The digest of the plan file.
    var digest: String
    /// The machines that the plan has created or is about to create, sorted.
    var created: [String] = []
    /// Only an earlier release sets this, and it refuses a file without the key. `StartedPlan` records the end of a plan.
    var isFinished = false
}
