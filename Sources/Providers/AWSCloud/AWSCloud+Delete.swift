import AWSAPI
import AWSRequests
public import ClusterModel
import Synchronization

extension AWSCloud {
    /// Lists the leftover resources that will be deleted with the network, and those that will be kept.
    public func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] {
        try await at(Address(.network, cluster.name), doing: "looking for what was created for the cluster") {
            // Reuse the inventory that the accompanying plan was just built from.
            let observed: AWSInventory? = known.withLock { $0.observed.removeValue(forKey: cluster.uid) }
            let found: AWSInventory = if let observed { observed } else { try await inventory(cluster) }
            let left = try await Leftovers.read(cluster, found, aws)
            guard !left.words.isEmpty else { return left.doubts }
            return ["these were created for the cluster, and will be deleted with its network: \(left.words.joined(separator: ", "))"]
                + left.doubts
        }
    }

    public func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await at(Address(.network, cluster.name), doing: "removing the network") {
            let inventory = try await inventory(cluster)
            let living = inventory.instances.filter { $0.state?.name != "terminated" }.compactMap { $0.machineName ?? $0.instanceId }
            guard living.isEmpty else {
                throw SlipwayError(
                    .refused, doing: "removing the network", cause: "the network still has \(living.sorted().joined(separator: ", "))",
                    hint: "delete its machines first: slipway delete cluster \(cluster.name)")
            }
            try await NetworkRemoval(cloud: self, cluster: cluster, found: inventory).all()
        }
    }
}
