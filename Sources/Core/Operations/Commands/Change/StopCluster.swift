public import ClusterModel
import Planning

/// Stops a cluster's machines and keeps everything else, for a later `StartCluster`.
public struct StopCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound`; any error from planning or the run.
    public func callAsFunction(_ name: String, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {
        let planner: PlanRun.PlanMaker = { open, _, _ in
            let (state, seen) = (try await open.session.known(), try await open.observe())
            let plan = try Planner.stop(state, observation: seen)
            if yes, !plan.isEmpty {
                let isResumed = seen.cloud.machines.contains { $0.status == .stopped }
                try await open.note(.stopping(running: seen.runningApplications ?? [], isResumed: isResumed))
            }
            return plan
        }
        return try await context.execute(PlanRun(command: .stop, planners: [planner]), on: name, yes: yes, preview: preview).finalResult
    }
}
