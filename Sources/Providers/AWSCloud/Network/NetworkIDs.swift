import AWSRequests
import ClusterModel

/// The AWS IDs of a cluster's network resources.
struct NetworkIDs: Sendable {
    var vpc: String?
    /// The resource that holds the network's tags.
    var home: String?
    /// Subnet IDs by purpose and zone.
    var subnets: [AWSSubnetUse: [String: String]] = [:]
    var groups: [MachineRole: String] = [:]
    /// The route tables of the machines' subnets.
    var routeTables: [String] = []
    /// The target group ARN of each load balancer.
    var targetGroups: [String] = []

    /// True if machines are in private subnets.
    var isPrivate = false
    /// The Debian release that the cluster was created with. It is pinned, because another release would give new machines a different
    /// etcd.
    var debian: Int?

    /// Returns the kind of subnet for a role. In a private cluster, only the bastion is in a public subnet.
    func place(of role: MachineRole) -> (use: AWSSubnetUse, isPublic: Bool) {
        guard isPrivate else { return (.machines, true) }
        return role == .bastion ? (.edge, true) : (.machines, false)
    }

    init(_ inventory: AWSInventory) {
        vpc = inventory.vpc?.vpcId
        home = inventory.home?.id
        for subnet in inventory.subnets {
            if let zone = subnet.availabilityZone { subnets[inventory.use(of: subnet), default: [:]][zone] = subnet.subnetId }
        }
        isPrivate = inventory.isPrivate
        debian = inventory.groups[.worker]?.debian
        groups = inventory.groups.compactMapValues(\.groupId)
        routeTables = inventory.machineTables.compactMap(\.routeTableId).sorted()
        targetGroups = inventory.loadBalancers.values.compactMap(\.group?.targetGroupArn).sorted()
    }
}

extension EC2.SecurityGroup {
    /// The Debian release recorded on the workers' group. Clusters without the tag were created with Debian 12.
    var debian: Int { Int(AWSTags.read(tags)[AWSTags.debian] ?? "") ?? 12 }
}

extension AWSInventory {
    /// Instance IDs of live machines, by name.
    var living: [String: String] {
        var ids: [String: String] = [:]
        for instance in instances.sorted(by: { $0.isBetter(than: $1) }) where instance.status != .terminated {
            guard let name = instance.machineName, let id = instance.instanceId, ids[name] == nil else { continue }
            ids[name] = id
        }
        return ids
    }
}
