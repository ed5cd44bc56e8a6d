import AWSAPI
import AWSRequests
public import ClusterModel

extension AWSCloud {
    public func balancerHealth(_ cluster: ClusterIdentity) async throws -> [BalancerHealth] {
        try await at(Address(.cluster, cluster.name), doing: "asking load balancers for their targets") {
            let ids = try await ids(cluster)
            guard let vpc = ids.vpc else { return [] }
            let found = try await withChildTasks { [aws] tasks in
                let classic = tasks.start { try await DiscoveredLoadBalancer.classic(in: vpc, aws) }
                return try await DiscoveredLoadBalancer.current(in: vpc, aws) + classic.value
            }
            let own = found.filter { AWSTags.claim($0.tags, for: cluster.name) }.sorted { $0.name < $1.name }
            return try await own.concurrentMap(atOnce: 4) { balancer in
                // Its Service may have been deleted since the list was read.
                try await AWSInventory.missing("LoadBalancerNotFound") { try await self.health(of: balancer, besides: ids.targetGroups) }
            }.flatMap { $0 ?? [] }
        }
    }

    /// - Parameter apiGroups: the target groups of the API, whose load balancers have the cluster's tag too.
    private func health(of balancer: DiscoveredLoadBalancer, besides apiGroups: [String]) async throws -> [BalancerHealth] {
        guard let arn = balancer.arn else {
            let states = try await aws.send(ELB.DescribeInstanceHealthRequest(loadBalancerName: balancer.name)).instanceStates
            return [BalancerHealth(name: balancer.name, nodePorts: balancer.instancePorts, targets: states.map(\.status))]
        }
        var ports: [BalancerHealth] = []
        for group in try await aws.pages(ELBv2.DescribeTargetGroupsRequest(loadBalancerArn: arn)).flatMap(\.targetGroups) {
            guard let groupARN = group.targetGroupArn, !apiGroups.contains(groupARN) else { continue }
            let targets = try await AWSInventory.missing("TargetGroupNotFound") {
                try await aws.send(ELBv2.DescribeTargetHealthRequest(targetGroupArn: groupARN)).targetHealthDescriptions
            }
            guard let targets else { continue }
            var health = BalancerHealth(
                name: balancer.name, nodePorts: group.port.map { [$0] } ?? [], targets: targets.compactMap(\.targetHealth?.status),
                zones: balancer.zones)
            health.checksApplication = ["HTTP", "HTTPS"].contains(group.protocol)
            ports.append(health)
        }
        return ports
    }
}

extension ELBv2.TargetHealth {
    /// Nil for a target that gets no new connections. One that is `unavailable` has no health checks, and gets them all.
    fileprivate var status: BalancerHealth.Status? {
        switch state {
        case "healthy", "unavailable": .healthy
        case "initial": .starting
        case "unhealthy": .failing
        default: nil
        }
    }
}

extension ELB.InstanceState {
    /// Only the description tells a new instance from a broken one.
    fileprivate var status: BalancerHealth.Status {
        if state == "InService" { return .healthy }
        return description?.hasPrefix("Instance registration is still in progress") == true ? .starting : .failing
    }
}
