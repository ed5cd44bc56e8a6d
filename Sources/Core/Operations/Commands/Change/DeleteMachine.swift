public import ClusterModel
public import Planning

/// Replaces one machine with a new one, and leaves all pending changes for the next update.
public struct DeleteMachine: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans, and with `yes` applies the plan.
    /// - Throws: `.notFound`; `.refused` if the machine can only be updated in place; any error from planning or the run.
    public func callAsFunction(
        _ name: String, machine: String, yes: Bool, consents: Consents, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let planner: PlanRun.PlanMaker = { stage in
            // The machine may be gone by the time that a later plan creates its replacement.
            try await stage.plan { try Planner.replace($0, machine: machine, of: stage.initial.machines[machine]?.pool) }
        }
        let run = PlanRun(command: .deleteMachine(machine), planner: planner, consents: consents)
        return try await context.execute(run, on: name, yes: yes, preview: preview).finalResult
    }
}
