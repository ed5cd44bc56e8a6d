import ClusterModel
import Planning

/// How far a saved plan with limits has come. `ClusterNotes` keeps it for the plan that was started last.
struct PlanProgress: Codable, Equatable, Sendable {
    /// The digest of the plan file.
    var digest: String
    /// The machines that the plan has created or is about to create, sorted.
    var created: [String] = []
    /// Only an earlier release sets this, and it refuses a file without the key. `StartedPlan` records the end of a plan.
    var isFinished = false
}

/// A saved plan whose phases are planned again when it is applied. It holds each of them to what the reviewer saw.
struct PlanReview: Sendable {
    let file: PlanFile
    let limits: PlanLimits
    var progress: PlanProgress
    /// Whether an earlier run has applied the plan in full.
    var isFinished = false

    /// Describes the machines and objects that the plan touches beyond the limits.
    func excess(of plan: Plan) -> [String] { limits.excess(of: plan, created: Set(progress.created)) }

    /// - Throws: `.refused` if the plan goes beyond the limits or the consents, or if the saved plan has nothing left to allow.
    func check(_ plan: Plan, seen: Observation) throws {
        guard !plan.isEmpty else { return }
        guard !isFinished else {
            throw file.refusal("the plan has already been applied, and the cluster has changed since then")
        }
        let excess = excess(of: plan)
        guard excess.isEmpty else {
            throw file.refusal("matching the spec now takes more than the plan allows: \(excess.joined(separator: ", "))")
        }
        if let cause = file.unreviewedLosses(of: plan, seen: seen) { throw file.refusal(cause) }
    }
}

extension ClusterSession {
    /// Holds every later plan of this session to the file's limits. `audit` checks them.
    /// - Parameter stored: the progress in the store, which may be that of another plan.
    /// - Throws: `.refused` if the file is out of date. Once it has begun, only a change of the stored spec makes it so.
    func enforce(_ limits: PlanLimits, of file: PlanFile, stored: PlanProgress?) async throws {
        let (state, digest) = (try await session.known(), try file.digest)
        var review = PlanReview(file: file, limits: limits, progress: PlanProgress(digest: digest))
        // The spec is stored before the first step, so a run that stopped earlier has changed nothing.
        if state.begunPlan == digest, state.desired == file.desired {
            if let stored, stored.digest == digest { review.progress = stored }
            let started = await memory.startedPlan
            review.isFinished = started?.isFinished == true || review.progress.isFinished
        } else {
            var facts = try await observe()
            _ = try await plan(file.desired, drain: file.overrides, observation: facts) { input in
                facts = input.observation
                return Plan(intent: .repair, cluster: state.identity, steps: [])
            }
            let changes = try file.changes(stored: state.desired, facts: facts)
            guard changes.isEmpty else { throw file.refusal(file.staleness(changes, stored: state.desired, serial: state.serial)) }
        }
        await memory.track(review)
    }

    /// Plans a phase. Pods decide which surplus machine goes, so if they have moved since the review, the reviewed pods decide.
    func planWithinLimits(_ desired: Cluster, drain: DrainOverrides, _ planner: (PlanningInput) throws -> Plan) async throws -> Plan {
        let current = try await plan(desired, drain: drain, planner)
        guard let review = await memory.review, !review.excess(of: current).isEmpty else { return current }
        var seen = try await lastObservation()
        seen.cluster.workload = review.file.facts.cluster.workload
        return try await plan(desired, drain: drain, observation: seen, planner)
    }

    /// Records who creates the plan's new machines. Call this before its first step.
    func recordCreator(of plan: Plan) async throws {
        let names = Set(plan.newMachines.map(\.name))
        let state = try await session.known()
        if var review = await memory.review {
            review.progress.created = names.union(review.progress.created).sorted()
            try await note(.planProgressed(review.progress))
            return await memory.track(review)
        }
        // A saved plan that stopped early may have announced the names that this command now takes.
        let taken = names.filter { state.machines[$0] == nil }
        guard state.begunPlan != nil, !taken.isEmpty else { return }
        try await note(.namesTaken(taken))
    }
}
