import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Adds existing machines to the user's security groups, and removes them from groups that the spec no longer lists.
    func changeOwnGroups() async throws {
        for role in MachineRole.nodeRoles {
            let wanted: [String] = desired.ownGroups[role] ?? []
            let tracked = found.trackedList(AWSTags.ownGroups(role))
            guard tracked != TrackedList(wanted) else { continue }
            try await trackingChange(AWSTags.ownGroups(role), wanted) {
                for instance in found.instances where instance.role == role && instance.status != .terminated {
                    let present = Set(instance.securityGroups.compactMap(\.groupId))
                    var groups = present.subtracting(tracked.items).union(wanted)
                    if let own = found.groups[role]?.groupId { groups.insert(own) }
                    guard groups != present else { continue }
                    _ = try await aws.send(EC2.ModifyInstanceAttributeRequest(groups: groups.sorted(), instanceId: instance.instanceId))
                }
            }
        }
    }
}

extension AWSCloud {
    func ownGroupProblems(_ cluster: Cluster) async throws -> [String] {
        guard let settings = cluster.spec.cloud.aws, let vpc = settings.vpcID else { return [] }
        let ids = Set(settings.securityGroups(of: .controlPlane) + settings.securityGroups(of: .worker)).sorted()
        guard !ids.isEmpty else { return [] }
        let filters = [AWSInventory.filter("vpc-id", vpc), EC2.Filter(name: "group-id", values: ids)]
        let groups: [EC2.SecurityGroup] = try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: filters)).flatMap(\.securityGroups)
        return ids.compactMap { id -> String? in
            guard let group = groups.first(where: { $0.groupId == id }) else { return "the VPC \(vpc) has no security group \(id)" }
            let tags = AWSTags.read(group.tags)
            // The cloud controller fails on a machine with two such groups, and a delete would mistake this one for a leftover.
            guard tags[AWSTags.kubernetesClusterKey(cluster.name)] != nil || AWSTags.claim(tags, for: cluster.name) else { return nil }
            return "the security group \(id) is tagged as the cluster's, which only one of a machine's groups may be"
        }
    }
}
