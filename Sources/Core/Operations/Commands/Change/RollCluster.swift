public import ClusterModel
public import Planning

/// Replaces, without downtime, the machines that differ from the spec in ways that can't be changed in place.
public struct RollCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// The user's options for a rolling update.
    public struct Options: Sendable {
        public var selection: RollSelection
        public var consents: Consents
        /// Whether to delete a new machine that never served if the roll fails.
        public var removesOnFailure: Bool
        /// Whether a new release may be installed while clients use APIs that it has removed.
        public var breaksClients = false

        public init(
            selection: RollSelection = .differing, consents: Consents = Consents(), removesOnFailure: Bool = false
        ) {
            self.selection = selection
            self.consents = consents
            self.removesOnFailure = removesOnFailure
        }

        var acceptedRisks: Set<PlanRun.Risk> {
            Set((removesOnFailure ? [.removeFailedMachines] : []) + (breaksClients ? [.breakClients] : []))
        }
    }

    /// Plans, and with `yes` applies the plan.
    /// - Parameter opensToWorld: whether `spec` may open the cluster to the whole internet.
    /// - Throws: `.notFound`; `.refused` if pods would be lost or a budget blocks a drain; any error from planning or the run.
    public func callAsFunction(
        _ name: String, spec: Cluster? = nil, opensToWorld: Bool = false, options: Options = Options(), yes: Bool,
        preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let planner: PlanRun.PlanMaker = { stage in
            let changed = stage.earlier.flatMap {
                $0.isDeferred(by: .controlPlaneResize) ? $0.targets(of: .resizeMachine) : $0.changedInPlace
            }
            return try await stage.plan { input in
                // An earlier plan of this run may already have handled the selected machine.
                if !stage.earlier.isEmpty, case .machine(let name) = options.selection,
                    input.state.machines[name] == nil || changed.contains(name)
                {
                    return try Planner.converge(input, intent: .roll)
                }
                return try Planner.roll(input, options.selection)
            }
        }
        let run = PlanRun(
            command: .roll(options.selection), planner: planner, desired: { try (spec ?? $0.desired).merged(with: $0.desired) },
            consents: options.consents,
            acceptedRisks: options.acceptedRisks.union(opensToWorld ? [.openToWorld] : []))
        return try await context.execute(run, on: name, spec: spec, yes: yes, preview: preview).finalResult
    }
}
