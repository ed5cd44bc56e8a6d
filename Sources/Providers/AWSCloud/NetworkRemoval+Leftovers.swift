import AWSAPI
import AWSRequests
import ClusterModel

/// Deletes resources that other software created for the cluster. The controllers that would delete them are no longer running.
extension NetworkRemoval {
    /// Tags groups with the uid before the load balancers and rules that prove ownership are deleted, so a resumed run still finds them.
    func mark(_ groups: [EC2.SecurityGroup]) async throws {
        guard !groups.isEmpty else { return }
        let uid = AWSTags.ec2([ClusterModel.Tag.clusterUID: cluster.uid])
        _ = try await aws.send(EC2.CreateTagsRequest(resources: groups.compactMap(\.groupId), tags: uid))
    }

    /// Deletes load balancers and their target groups.
    func remove(loadBalancers: [DiscoveredLoadBalancer]) async throws {
        for loadBalancer in loadBalancers {
            reportRemoval(loadBalancer.words)
            guard let arn = loadBalancer.arn else {
                _ = try await aws.send(ELB.DeleteLoadBalancerRequest(loadBalancerName: loadBalancer.name))
                continue
            }
            var groups: [ELBv2.TargetGroup] = []
            try await cloud.unlessDone("TargetGroupNotFound") {
                groups = try await aws.pages(ELBv2.DescribeTargetGroupsRequest(loadBalancerArn: arn)).flatMap(\.targetGroups)
            }
            _ = try await aws.send(ELBv2.DeleteLoadBalancerRequest(loadBalancerArn: arn))
            for group in groups.compactMap(\.targetGroupArn) { try await remove(targetGroup: group) }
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
