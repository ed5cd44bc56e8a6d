public import ClusterModel
import SpecFormat
import StateStore

/// Writes a cluster's network as Terraform configuration, so that Terraform creates it instead of Slipway.
public struct PlanNetwork: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameter spec: nil to use the stored spec.
    /// - Throws: `.refused` if Slipway has already created the cluster's network.
    public func callAsFunction(_ name: String, spec: Cluster?) async throws -> String {
        let wanted = if let spec { spec } else { try await context.recoveredState(of: name).desired }
        let text = try TerraformNetwork.configuration(for: wanted)
        if let state = try await context.store.readState(name), state.network != nil, state.desired.spec.cloud.aws?.subnets == nil {
            throw SlipwayError(
                .refused, at: Address(.cluster, name), doing: "writing its network for Terraform",
                cause: "Slipway has created its network, and a cluster cannot move to another one",
                hint: "have Terraform create the network of another cluster, before that cluster is created")
        }
        return text
    }
}
