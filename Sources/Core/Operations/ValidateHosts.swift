public import ClusterModel
import StateStore

/// Says what is wrong with the hosts of a spec. Takes no lock, changes nothing.
public struct ValidateHosts: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Hosts that the store's cluster of this name has already count as well.
    /// - Throws: `.usage` for a spec of a cloud that makes its machines.
    public func callAsFunction(_ spec: Cluster) async throws -> HostReport {
        var state: ClusterState?
        do { state = try await context.store.readState(spec.name) } catch let error as SlipwayError where error.code == .notFound {}
        let cluster =
            if let state { try await context.identifyingMovedHosts(in: spec.resolved(as: state.desired), state: state) } else { spec }
        guard cluster.spec.cloud.provider.traits.borrowsHosts,
            let cloud = try context.infrastructure(state?.place(towards: cluster) ?? cluster.spec.place).hostChecking
        else {
            throw SlipwayError(
                .usage, doing: "checking hosts", cause: "the spec lists none: its cloud is \(spec.spec.cloud.provider.rawValue)",
                hint: "check the spec itself with: slipway validate spec -f FILE")
        }
        return try await RunContext.waiting { try await cloud.check(cluster) }
    }
}
