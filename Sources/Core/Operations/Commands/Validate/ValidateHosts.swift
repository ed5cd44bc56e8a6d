public import ClusterModel
import StateStore

/// Reports problems with the hosts in a spec. Takes no lock and changes nothing.
public struct ValidateHosts: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Checks the spec's hosts, and those that the stored cluster of the same name already has.
    /// - Throws: `.usage` if the spec's cloud creates its own machines.
    public func callAsFunction(_ spec: Cluster) async throws -> HostReport {
        var state: ClusterState?
        do { state = try await context.store.readState(spec.name) } catch let error as SlipwayError where error.code == .notFound {}
        let cluster =
            if let state { try await context.identifyingMovedHosts(in: spec.merged(with: state.desired), state: state) } else { spec }
        guard cluster.spec.cloud.provider.traits.usesExistingHosts,
            let cloud = try context.infrastructure(state?.place(towards: cluster) ?? cluster.spec.place).hostChecking
        else {
            throw SlipwayError(
                .usage, doing: "checking hosts", cause: "the spec lists none: its cloud is \(spec.spec.cloud.provider.rawValue)",
                hint: "check the spec itself with: \(slipway: "validate spec -f FILE")")
        }
        return try await RunContext.waiting { try await cloud.check(cluster) }
    }
}
