import ClusterModel
import Planning

/// Finds out from the store whether machines differ from the spec. A command's own plan doesn't show that, because most commands leave
/// some changes to others.
public struct PendingWork: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Returns whether the stored spec hasn't been applied in full, including its rolling update.
    public func exists(in name: String) async throws -> Bool {
        let state = try await context.recoveredState(of: name)
        let isUnapplied = try await isUnapplied(state)
        return isUnapplied || state.awaitsRoll
    }

    /// Returns whether the stored spec has changes that no update has delivered.
    func isUnapplied(_ state: ClusterState) async throws -> Bool {
        let applied = try await AppliedSpec.read(for: state, in: context.store)
        return applied.isUnfinished || applied.cluster != state.desired
    }
}

extension ClusterState {
    /// The `rollReasons` without those of on-demand machines in a spot pool, which the spec allows while there is no spot capacity.
    var requiredRolls: [String: Reason] {
        let fallingBack = Set(desired.spec.pools.filter(\.fallsBackToOnDemand).map(\.name))
        return rollReasons.filter { name, reason in reason.field != "spot" || !fallingBack.contains(machines[name]?.pool ?? "") }
    }

    var awaitsRoll: Bool { !requiredRolls.isEmpty }
}
