import ClusterModel
import SpecFormat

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
    /// is killed before its first step or between two phases leaves no unfinished log.
    func hasUnfinishedPlan(for state: ClusterState) throws -> Bool {
        guard let unfinishedPlanSpec else { return false }
        return try PlanFile.digest(state.desired) == unfinishedPlanSpec
    }
}

extension ClusterSession {
    /// Prepares the session to apply a saved plan, or to resume it.
    /// - Throws: as `checkRerun` and `enforce` do.
    func adopt(_ file: PlanFile) async throws {
        let (state, digest) = (try await session.known(), try file.digest)
        let notes = try await context.store.notes(of: state)
        if let started = notes.startedPlans?.first(where: { $0.digest == digest }) {
            try await checkRerun(of: file, started: started, state: state)
            await memory.track(started)
        }
        if let limits = file.plan.limits { try await enforce(limits, of: file, stored: notes.planProgress) }
    }

    /// - Throws: `.refused` if running the plan again would undo what someone has done since it began.
    private func checkRerun(of file: PlanFile, started: StartedPlan, state: ClusterState) async throws {
        guard state.desired == file.desired else {
            let lines = SpecDiff.differences(old: file.desired, new: state.desired).map { "\n  \($0)" }
            throw file.refusal("\(started.summary), and the stored spec has changed since then:" + lines.joined())
        }
        guard state.begunPlan == started.digest else { throw file.refusal("\(started.summary), and another plan has begun since then") }
        guard started.wasStopped else { return }
        let seen = try await observe()
        let isStopped = seen.cloud.machines.contains { $0.status == .stopped }
        guard isStopped || !started.isFinished else { return }
        var error = file.refusal("\(started.summary), and the cluster was stopped after it began")
        if isStopped {
            error.hint = "when the cluster should run again, start it before you plan: \(slipway: "start cluster \(state.name) --yes")"
        }
        throw error
    }
}
