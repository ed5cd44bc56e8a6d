import AWSAPI
import AWSRequests
import ClusterModel

/// What controllers in the cluster have made for its Services, and left: they do not run any more who could remove it.
extension NetworkRemoval {
    /// Load balancers with their target groups. In subnets that others use as well nothing is removed: by its name alone a cluster
    /// is not known from another's.
    func controllersLoadBalancers() async throws {
        guard let vpc = found.vpc?.vpcId, found.sharedSubnets == nil else { return }
        let own = Set(found.ownSubnets.compactMap(\.subnetId))
        let ours = Set(found.loadBalancers.values.compactMap { $0.loadBalancer?.loadBalancerArn })
        let loadBalancers = try await aws.pages(ELBv2.DescribeLoadBalancersRequest()).flatMap(\.loadBalancers).filter { loadBalancer in
            loadBalancer.vpcId == vpc && !ours.contains(loadBalancer.loadBalancerArn ?? "")
                && loadBalancer.availabilityZones.allSatisfy { own.contains($0.subnetId ?? "") }
        }
        guard !loadBalancers.isEmpty else { return }
        let left = try await cloud.madeByControllers(loadBalancers.compactMap(\.loadBalancerArn), of: cluster)
        for loadBalancer in loadBalancers {
            guard let arn = loadBalancer.loadBalancerArn, left.contains(arn) else { continue }
            cloud.say("removing the load balancer \(loadBalancer.loadBalancerName ?? arn), created for the cluster")
            let groups = try await aws.pages(ELBv2.DescribeTargetGroupsRequest(loadBalancerArn: arn)).flatMap(\.targetGroups)
            _ = try await aws.send(ELBv2.DeleteLoadBalancerRequest(loadBalancerArn: arn))
            for group in groups.compactMap(\.targetGroupArn) { try await remove(targetGroup: group) }
        }
    }

    /// Security groups, once nothing has them any more.
    func controllersGroups() async throws {
        guard let vpc = found.vpc?.vpcId, !found.sharesVPC else { return }
        let filters = [AWSInventory.filter("vpc-id", vpc), AWSInventory.filter("tag:\(AWSTags.ofKubernetes(cluster.name))", "owned")]
        let left = try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: filters)).flatMap(\.securityGroups).filter { group in
            !group.tags.contains { $0.key == Tag.clusterUID }
        }
        for group in left {
            cloud.say("removing the security group \(group.groupName ?? group.groupId ?? ""), created for the cluster")
            try await insist("DependencyViolation", on: "security group \(group.groupName ?? "")") {
                try await cloud.unlessDone("InvalidGroup.NotFound") {
                    _ = try await aws.send(EC2.DeleteSecurityGroupRequest(groupId: group.groupId))
                }
            }
        }
    }
}
