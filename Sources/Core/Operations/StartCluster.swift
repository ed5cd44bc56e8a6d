public import ClusterModel
import Planning
import StateStore

/// Starts the machines that a cluster has, and all that runs on them. Makes and removes none, whatever the spec says.
public struct StartCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: `.notFound`; `.failed` for a cluster that was never made; what planning and the run throw.
    public func callAsFunction(_ name: String, yes: Bool, preview: @Sendable (Plan) -> Void) async throws -> OperationResult {
        let run = PlanRun(
            command: .start, planners: [{ open, desired, _ in try await open.plan(desired) { try Planner.start($0) } }],
            desired: StartCluster.stored)
        return try await context.execute(run, on: name, yes: yes, preview: preview).told
    }

    private static func stored(_ state: ClusterState) throws -> Cluster {
        guard state.network != nil, state.machines.values.contains(where: { $0.role == .controlPlane && $0.providerID != nil }) else {
            throw SlipwayError(
                .failed, at: Address(.cluster, state.name), doing: "starting the cluster", cause: "the cluster has not been created yet",
                hint: "create it with: slipway update cluster \(state.name) --yes")
        }
        return state.desired
    }
}
