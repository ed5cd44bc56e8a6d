public import ClusterModel
import Planning

/// Stops a cluster's machines and keeps everything else, for a later `StartCluster`.
public struct StopCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound`; any error from planning or the run.
    public func callAsFunction(_ name: String, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {
        var run = PlanRun(command: .stop) { stage in
            let state = try await stage.state()
            let seen = try await stage.observe()
            let plan = try Planner.stop(state, observation: seen)
            return Planned(plan: plan, desired: stage.desired, state: state, seen: seen, facts: seen, consents: stage.consents)
        }
        run.prepare = { open, stage in
            guard !stage.planned.plan.isEmpty else { return }
            let seen = stage.planned.seen
            let isResumed = seen.cloud.machines.contains { $0.status == .stopped }
            try await open.note(.stopping(running: seen.runningApplications ?? [], isResumed: isResumed))
        }
        return try await context.execute(run, on: name, yes: yes, preview: preview).finalResult
    }
}
