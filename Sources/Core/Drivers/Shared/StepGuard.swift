package import ClusterModel

/// A check around every step of a run. It selects steps by their `podEffect`, so a planner can't leave it out.
package protocol StepGuard: Sendable {
    /// - Parameter next: performs the step, within the remaining guards.
    func perform(_ step: Step, in context: StepContext, by next: () async throws -> StepOutcome) async throws -> StepOutcome
}

package struct GuardedDriver: Driver {
    private let base: any Driver
    private let guards: ArraySlice<any StepGuard>

    /// - Parameter guards: the outermost first.
    package init(_ base: any Driver, guards: some Sequence<any StepGuard>) {
        self.base = base
        self.guards = ArraySlice(guards)
    }

    package func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        guard let first = guards.first else { return try await base.perform(step, in: context) }
        return try await first.perform(step, in: context) {
            try await GuardedDriver(base, guards: guards.dropFirst()).perform(step, in: context)
        }
    }
}
