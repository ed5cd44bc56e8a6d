import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Ensures a target group for each load balancer and returns their ARNs by suffix. The targets are the API servers, which get a TCP
    /// health check every ten seconds.
    func targetGroups(_ vpc: String) async throws -> [String: String] {
        try await withThrowingTaskGroup(of: (String, String).self) { tasks in
            for loadBalancer in desired.loadBalancers {
                tasks.addTask { (loadBalancer.suffix, try await targetGroup(loadBalancer.suffix, vpc)) }
            }
            return try await tasks.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func targetGroup(_ suffix: String, _ vpc: String) async throws -> String {
        if let arn = found.loadBalancers[suffix]?.group?.targetGroupArn { return arn }
        let name = names.loadBalancer(suffix)
        return try await cloud.once(
            find: {
                try await AWSInventory.missing("TargetGroupNotFound") {
                    try await aws.send(ELBv2.DescribeTargetGroupsRequest(names: [name])).targetGroups.first?.targetGroupArn
                }
            },
            make: {
                try await $0.send(
                    ELBv2.CreateTargetGroupRequest(
                        healthCheckEnabled: true, healthCheckIntervalSeconds: 10, healthCheckProtocol: "TCP", healthyThresholdCount: 2,
                        name: name, port: NodePorts.api, protocol: "TCP", tags: AWSTags.elb(tags(name)), targetType: "instance",
                        unhealthyThresholdCount: 2, vpcId: vpc)
                ).targetGroups.first?.targetGroupArn
            })
    }

    func loadBalancers(subnets: [AWSSubnetUse: [String: String]], targets: [String: String]) async throws {
        try await desired.loadBalancers.concurrentForEach { loadBalancer in
            let own = subnets[desired.use(by: loadBalancer)] ?? [:]
            let zones = desired.controlPlaneZones.compactMap { own[$0] }
            try await self.cloud.explainingLoadBalancerBlock {
                try await self.loadBalancer(loadBalancer, subnets: zones, target: targets[loadBalancer.suffix])
            }
        }
    }

    private func loadBalancer(_ wanted: DesiredAWSNetwork.LoadBalancer, subnets: [String], target: String?) async throws {
        let known = found.loadBalancers[wanted.suffix]
        let name = names.loadBalancer(wanted.suffix)
        var arn = known?.loadBalancer?.loadBalancerArn
        if arn == nil {
            arn = try await cloud.once(
                find: {
                    try await AWSInventory.missing("LoadBalancerNotFound") {
                        try await aws.send(ELBv2.DescribeLoadBalancersRequest(names: [name])).loadBalancers.first?.loadBalancerArn
                    }
                },
                make: {
                    try await $0.send(
                        ELBv2.CreateLoadBalancerRequest(
                            name: name, scheme: wanted.exposure == .internal ? "internal" : "internet-facing", subnets: subnets,
                            tags: AWSTags.elb(tags(name)), type: "network")
                    ).loadBalancers.first?.loadBalancerArn
                })
        } else if Set(known?.loadBalancer?.availabilityZones.compactMap(\.subnetId) ?? []) != Set(subnets) {
            _ = try await aws.send(ELBv2.SetSubnetsRequest(loadBalancerArn: arn, subnets: subnets))
        }
        if let target, known?.listener?.targets.contains(target) != true {
            // Set this before creating the listener, so that it is repeated after a kill. Without it, a zone with no healthy control plane
            // node is only dropped from DNS, and clients that know its address keep connecting there.
            let crossZone = ELBv2.LoadBalancerAttribute(key: "load_balancing.cross_zone.enabled", value: "true")
            _ = try await aws.send(ELBv2.ModifyLoadBalancerAttributesRequest(attributes: [crossZone], loadBalancerArn: arn))
            try await cloud.unlessDone("DuplicateListener") {
                _ = try await aws.send(
                    ELBv2.CreateListenerRequest(
                        defaultActions: [ELBv2.Action(targetGroupArn: target, type: "forward")], loadBalancerArn: arn,
                        port: NodePorts.api, protocol: "TCP", tags: AWSTags.elb(desired.tags)))
            }
        }
    }
}
