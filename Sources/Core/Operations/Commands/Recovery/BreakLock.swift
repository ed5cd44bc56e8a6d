import ClusterModel
public import StateStore

/// Removes the lock of a command that has died.
public struct BreakLock: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Throws: as `StateStore.breakLock`; `.notFound` if the user probably means a cluster in another store.
    public func callAsFunction(_ name: String, id: String) async throws -> BrokenLock {
        do {
            return try await context.store.breakLock(name, id: id)
        } catch let error as SlipwayError where error.code == .notFound {
            if let state = try? await context.store.readState(name), state.isOnlyPlanned { try await context.checkHidesNoCluster(state) }
            throw error
        }
    }
}
