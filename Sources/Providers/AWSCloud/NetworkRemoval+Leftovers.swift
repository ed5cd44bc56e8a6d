import AWSAPI
import AWSRequests
import ClusterModel

/// What others have made for the cluster: its controllers, which would remove it, do not run any more.
extension NetworkRemoval {
    /// Gives groups the uid before the load balancers and rules go that prove whose they are: a run after a kill still knows it.
    func mark(_ groups: [EC2.SecurityGroup]) async throws {
        guard !groups.isEmpty else { return }
        let uid = AWSTags.ec2([ClusterModel.Tag.clusterUID: cluster.uid])
        _ = try await aws.send(EC2.CreateTagsRequest(resources: groups.compactMap(\.groupId), tags: uid))
    }

    /// With their target groups.
    func remove(loadBalancers: [FoundBalancer]) async throws {
        for loadBalancer in loadBalancers {
            tell(loadBalancer.words)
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

    /// One that AWS keeps all the same is named by the error of the subnet that it holds.
    /// - Returns: false for whoever may not, as under the policy of older releases. GuardDuty may yet take it away itself.
    func remove(endpoints: [String]) async throws -> Bool {
        for id in endpoints {
            tell("VPC endpoint \(id)")
            do {
                _ = try await aws.send(EC2.DeleteVpcEndpointsRequest(vpcEndpointIds: [id]))
            } catch let error as AWSError where error.denial != nil {
                cloud.say("the VPC endpoint \(id) is left to GuardDuty: removing it needs the permission ec2:DeleteVpcEndpoints")
                return false
            }
        }
        return true
    }

    /// Once nothing has them, and no rule names them.
    func remove(leftGroups: [EC2.SecurityGroup]) async throws {
        for group in leftGroups {
            tell(group.words)
            try await remove(group: group)
        }
    }

    private func tell(_ what: String) { cloud.say("removing the \(what), created for the cluster") }
}
