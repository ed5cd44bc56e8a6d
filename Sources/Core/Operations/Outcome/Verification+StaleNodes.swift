import ClusterModel
import Planning

/// Deletes the stale nodes that a command couldn't see because the API was down.
extension Verification {
    private var deletesStaleNodes: Bool {
        switch command {
        // A stop or a delete ends without an API, and the keeper touches only the machines that it repairs.
        case .stop, .delete, .keeper: false
        default: true
        }
    }

    /// Call this before a plan's first step. The record outlasts a kill, after which the rerun may find the API up.
    func recordUncheckedNodes(plannedWith seen: Observation) async throws {
        let state = try await open.session.known()
        guard deletesStaleNodes, state.etcd.isInitialised, seen.cluster.api.status != .ready else { return }
        try await open.note(.nodesUnchecked(true))
    }

    /// Runs a plan that only deletes nodes, because the command's own planner might roll or replace machines again. If the API is still
    /// down, the next command does it.
    func deleteStaleNodes(baseline: Baseline?) async throws {
        guard deletesStaleNodes else { return }
        let state = try await open.session.known()
        let store = open.context.store
        guard try await store.notes(of: state).hasUncheckedNodes == true else { return }
        // There is rarely a stale node, so the first check logs in to no machine and reads no pods.
        let seen = try await open.clients.observe(state, inspecting: Observer.Inspection(logins: []))
        guard seen.cluster.api.status == .ready else { return }
        if !seen.staleNodes(of: state).isEmpty {
            let planner = StagePlanner(open: open, initial: state, desired: desired, consents: consents)
            let planned = try await planner.plan { Planner.deleteStaleNodes($0) }
            guard !planned.plan.isEmpty else { return }
            let names = planned.plan.targets(of: .deleteNode).sorted()
            open.context.say("deleting nodes whose machines are gone: \(names.joined(separator: ", "))")
            let reviewed = try ReviewedPlan(cleanup: planned, permissions: [], baseline: baseline)
            _ = try await open.run(reviewed, operation: "\(open.context.name(of: command))-stale-nodes")
        }
        try await open.note(.nodesUnchecked(false))
    }
}
