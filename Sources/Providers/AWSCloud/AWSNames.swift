import ClusterModel

/// Names of a cluster's AWS resources that must be unique. They use the cluster's uid, because clusters can share a name and because load
/// balancer and role names must be short.
struct AWSNames {
    let cluster: ClusterIdentity

    func group(_ role: MachineRole) -> String { "slipway-\(cluster.name)-\(cluster.uid)-\(role.groupName)" }
    /// Returns the name of a load balancer and its target group, at most 32 characters long.
    func loadBalancer(_ suffix: String) -> String { "slipway-\(cluster.uid)-\(suffix)" }
    /// Returns the name of an instance profile and its role, at most 64 characters long.
    func profile(_ role: MachineRole) -> String { "slipway-\(cluster.uid)-\(role.groupName)" }
    /// The name of the key pair that only clusters created by older releases have.
    var keyPair: String { "slipway-\(cluster.name)-\(cluster.uid)" }
}
