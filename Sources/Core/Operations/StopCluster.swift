public import ClusterModel
import Planning
import StateStore

/// Stops a cluster's machines and keeps everything else, for a later `StartCluster`.
public struct StopCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound`; any error from planning or the run.
    public func callAsFunction(_ name: String, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {

        let run = PlanRun(
            command: .stop,
            planners: [{ open, _, _ in try Planner.stop(try await open.session.known(), observation: try await open.observe()) }])
        return try await context.execute(run, on: name, yes: yes, preview: preview).finalResult
    }
}
