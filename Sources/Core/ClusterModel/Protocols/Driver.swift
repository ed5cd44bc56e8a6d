/// Applies the actions of one kind. Each action checks, acts and verifies, and is idempotent.
public protocol Driver: Sendable {
    /// Performs the step. Throws `SlipwayError`; the engine retries transient errors.
    func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome
}

public enum StepOutcome: String, Codable, Sendable {
    /// Something was changed.
    case changed
    /// The resource was already in the desired state.
    case unchanged
}

/// The services available to a driver while it applies a step.
public struct StepContext: Sendable {
    public var run: RunContext
    /// Returns the current state, including the changes of concurrent steps.
    public var state: @Sendable () async -> ClusterState
    /// Persists a state change before it returns. Record an intent before the action that it announces.
    public var record: @Sendable (StateChange) async throws -> Void
    /// Reports progress within a long step.
    public var progress: @Sendable (String) -> Void
    /// Reports a problem that doesn't fail the step. Unlike progress, it stays on the screen. Defaults to `progress`.
    public var warn: @Sendable (String) -> Void

    public init(
        run: RunContext, state: @escaping @Sendable () async -> ClusterState,
        record: @escaping @Sendable (StateChange) async throws -> Void, progress: @escaping @Sendable (String) -> Void,
        warn: (@Sendable (String) -> Void)? = nil
    ) {
        self.run = run
        self.state = state
        self.record = record
        self.progress = progress
        self.warn = warn ?? progress
    }
}
