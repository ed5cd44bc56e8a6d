import ClusterModel
import StateStore

/// The spec that a run works towards. This is where a narrow command is kept from seeing pending changes.
struct RunTarget {
    /// The session for the run. Its state has `desired` in place of a stored spec with pending changes.
    let session: any StateSession
    /// The state before the run. For a narrow command, it has the applied spec.
    let state: ClusterState
    let desired: Cluster
    /// Nil unless the command is narrow.
    let applied: AppliedSpec?
    /// The stored spec with the run's amendment, if it has one.
    let amended: Cluster?
    let leavesStoredChanges: Bool

    init(of run: PlanRun, in session: any StateSession, context: OperationContext) async throws {
        let stored = try await session.known()
        let applied = run.command.isNarrow ? try await AppliedSpec.read(for: stored, in: context.store) : nil
        let state = applied.map { stored.showing($0.cluster) } ?? stored
        var desired = try run.desired(state)
        if run.command.appliesSpec {
            desired = try await context.versioningSecretFiles(in: desired)
        }

        var nextStored = stored.desired
        if let amendment = run.amendment {
            try amendment.edit(&nextStored)
            nextStored = try await context.versioningSecretFiles(in: nextStored)
            if state.desired == stored.desired {
                desired = nextStored
            } else {
                try amendment.copy(nextStored, &desired)
            }
        }

        let hidesStoredSpec: Bool = applied != nil && desired != nextStored
        self.session = hidesStoredSpec ? AppliedSpecSession(session, stored: stored, showing: desired) : session
        self.state = state
        self.desired = desired
        self.applied = applied
        amended = run.amendment == nil ? nil : nextStored
        leavesStoredChanges = hidesStoredSpec && state.desired != stored.desired
    }
}
