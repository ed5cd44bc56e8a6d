public import ClusterModel
import Planning

/// Starts a cluster's existing machines and their services. Never creates or deletes machines, whatever the spec says.
public struct StartCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound`; `.failed` if the cluster was never created; any error from planning or the run.
    public func callAsFunction(_ name: String, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {
        let run = PlanRun(
            command: .start, planner: { try await $0.plan(Planner.start) },
            desired: StartCluster.stored)
        return try await context.execute(run, on: name, yes: yes, preview: preview).finalResult
    }

    private static func stored(_ state: ClusterState) throws -> Cluster {
        guard state.network != nil, state.machines.values.contains(where: { $0.role == .controlPlane && $0.providerID != nil }) else {
            throw SlipwayError(
                .failed, at: Address(.cluster, state.name), doing: "starting the cluster", cause: "the cluster has not been created yet",
                hint: "create it with: \(slipway: "update cluster \(state.name) --yes")")
        }
        return state.desired
    }
}
