import AWSAPI
import AWSRequests
import ClusterModel

/// Deletes resources that other software created for the cluster. The controllers that would delete them are no longer running.
extension NetworkRemoval {
    /// Tags groups with the uid before the load balancers and rules that prove ownership are deleted, so a resumed run still finds them.
    func mark(_ left: Leftovers) async throws {
        let uid = [ClusterModel.Tag.clusterUID: cluster.uid]
        if !left.groups.isEmpty {
            _ = try await aws.send(EC2.CreateTagsRequest(resources: left.groups.compactMap(\.groupId), tags: AWSTags.ec2(uid)))
        }
        for group in left.targetGroups where group.tags[ClusterModel.Tag.clusterUID] == nil {
            try await cloud.unlessDone("TargetGroupNotFound") {
                _ = try await aws.send(ELBv2.AddTagsRequest(resourceArns: [group.arn], tags: AWSTags.elb(uid)))
            }
        }
    }

    /// Deletes load balancers, and then the target groups, which can't be deleted while they are in use.
    func remove(loadBalancers: [DiscoveredLoadBalancer], targetGroups: [DiscoveredTargetGroup]) async throws {
        for loadBalancer in loadBalancers {
            reportRemoval(loadBalancer.words)
            if let arn = loadBalancer.arn {
                try await remove(loadBalancer: arn)
            } else {
                _ = try await aws.send(ELB.DeleteLoadBalancerRequest(loadBalancerName: loadBalancer.name))
            }
        }
        for group in targetGroups {
            reportRemoval(group.words)
            try await remove(targetGroup: group.arn)
        }
    }

    /// Deletes VPC endpoints. If AWS keeps one anyway, the error for the subnet that it blocks will name it.
    /// - Returns: false if permission is denied, as with the policy of older releases. GuardDuty may still delete the endpoint itself.
    func remove(endpoints: [String]) async throws -> Bool {
        for id in endpoints {
            reportRemoval("VPC endpoint \(id)")
            do {
                _ = try await aws.send(EC2.DeleteVpcEndpointsRequest(vpcEndpointIds: [id]))
            } catch let error as AWSError where error.denial != nil {
                cloud.say("the VPC endpoint \(id) is left to GuardDuty: removing it needs the permission ec2:DeleteVpcEndpoints")
                return false
            }
        }
        return true
    }

    /// Deletes security groups. They must no longer be in use or referenced by any rule.
    func remove(leftGroups: [EC2.SecurityGroup]) async throws {
        for group in leftGroups {
            reportRemoval(group.words)
            try await remove(group: group)
        }
    }

    private func reportRemoval(_ what: String) { cloud.say("removing the \(what), created for the cluster") }
}
