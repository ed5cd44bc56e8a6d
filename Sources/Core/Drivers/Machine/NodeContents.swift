import Bootstrap
import ClusterModel

/// Derives `Bootstrap`'s node content input and cluster manifests from a state.
enum NodeContents {
    /// - Throws: `.failed` while the machine or the network does not exist.
    static func input(_ machine: String, state: ClusterState, secretsVersion: String) throws -> NodeContentInput {
        guard let entry = state.machines[machine], let providerID = entry.providerID, let address = entry.address,
            let network = state.network
        else {
            throw SlipwayError(
                .failed, at: Address(.host, machine), doing: "rendering its content",
                cause: "the machine or its network has not been created yet")
        }
        var late = LateValues(address: address, providerID: providerID, network: network)
        // Users reach a host's API at its login address.
        if entry.host != nil { late.accessAddress = entry.accessAddress?.description }
        var input = try NodeContentInput(
            cluster: state.identity, spec: state.desired.spec, machine: entry.definition, secretsVersion: secretsVersion, late: late
        )
        input.issuers = state.apiIssuers(for: state.desired.spec)
        return input
    }

    static func manifests(_ state: ClusterState) throws -> [JSONValue] {
        guard let version = state.desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "rendering the manifests", cause: "the Kubernetes version was not resolved")
        }
        return ClusterManifests.objects(cluster: state.identity, version: version)
    }
}
