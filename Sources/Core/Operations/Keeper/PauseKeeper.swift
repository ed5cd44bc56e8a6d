public import ClusterModel
public import Foundation

/// Pauses a cluster's keepers for a while. Takes no lock, and works even if no keeper is running.
public struct PauseKeeper: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Returns: when the pause ends.
    /// - Throws: `.notFound`.
    public func callAsFunction(_ name: String, for time: Seconds) async throws -> Date {
        let state = try await context.recoveredState(of: name)
        let end = context.run.now().addingTimeInterval(TimeInterval(time.value))
        try await KeeperFiles(name, in: context.store).pause(until: end, uid: state.uid)
        return end
    }

    /// - Throws: `.notFound`.
    public func resume(_ name: String) async throws {
        _ = try await context.recoveredState(of: name)
        try await KeeperFiles(name, in: context.store).resume()
    }
}
