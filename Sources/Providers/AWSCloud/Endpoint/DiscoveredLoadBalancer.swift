import AWSAPI
import AWSRequests

/// A load balancer of any kind and any owner.
struct DiscoveredLoadBalancer: Sendable {
    var name: String
    /// The ARN, or nil for a classic load balancer, which has only a name.
    var arn: String?
    var subnets: [String]
    var groups: [String]
    var tags: [String: String] = [:]
    /// Nil for a classic load balancer, whose subnets the cloud controller keeps up to date.
    var zones: Set<String>?
    /// The ports that a classic load balancer forwards to.
    var instancePorts: Set<Int> = []

    /// Returns the VPC's network and application load balancers.
    static func current(in vpc: String?, _ aws: AWSAccount) async throws -> [DiscoveredLoadBalancer] {
        let listed = try await aws.pages(ELBv2.DescribeLoadBalancersRequest()).flatMap(\.loadBalancers).filter { $0.vpcId == vpc }
        let tags = try await BalancerTags.read(arns: listed.compactMap(\.loadBalancerArn), aws)
        return listed.compactMap { one -> DiscoveredLoadBalancer? in
            guard let arn = one.loadBalancerArn, let tags = tags[arn] else { return nil }
            return DiscoveredLoadBalancer(
                name: one.loadBalancerName ?? arn, arn: arn, subnets: one.availabilityZones.compactMap(\.subnetId),
                groups: one.securityGroups, tags: tags, zones: Set(one.availabilityZones.compactMap(\.zoneName)))
        }
    }

    static func classic(in vpc: String, _ aws: AWSAccount) async throws -> [DiscoveredLoadBalancer] {
        let listed = try await aws.pages(ELB.DescribeLoadBalancersRequest()).flatMap(\.loadBalancerDescriptions).filter { $0.vpcId == vpc }
        let tags = try await BalancerTags.read(classic: listed.compactMap(\.loadBalancerName), aws)
        return listed.compactMap { one -> DiscoveredLoadBalancer? in
            guard let name = one.loadBalancerName, let tags = tags[name] else { return nil }
            return DiscoveredLoadBalancer(
                name: name, arn: nil, subnets: one.subnets, groups: one.securityGroups, tags: tags,
                instancePorts: Set(one.listenerDescriptions.compactMap { $0.listener?.instancePort }))
        }
    }
}

/// A target group of any owner. It can exist without a load balancer.
struct DiscoveredTargetGroup: Sendable {
    var name: String
    var arn: String
    /// The ARNs of the load balancers that use it.
    var loadBalancers: [String]
    var tags: [String: String]

    static func all(in vpc: String, _ aws: AWSAccount) async throws -> [DiscoveredTargetGroup] {
        let listed = try await aws.pages(ELBv2.DescribeTargetGroupsRequest()).flatMap(\.targetGroups).filter { $0.vpcId == vpc }
        let tags = try await BalancerTags.read(arns: listed.compactMap(\.targetGroupArn), aws)
        return listed.compactMap { one -> DiscoveredTargetGroup? in
            guard let arn = one.targetGroupArn, let tags = tags[arn] else { return nil }
            return DiscoveredTargetGroup(name: one.targetGroupName ?? arn, arn: arn, loadBalancers: one.loadBalancerArns, tags: tags)
        }
    }
}

/// Reads the tags of load balancers and target groups. The results omit resources that no longer exist.
private enum BalancerTags {
    typealias TagsByName = [String: [String: String]]

    static func read(arns: [String], _ aws: AWSAccount) async throws -> TagsByName {
        try await inBatches(arns) { arns in
            var told: TagsByName = [:]
            for described in try await aws.send(ELBv2.DescribeTagsRequest(resourceArns: arns)).tagDescriptions {
                for tag in described.tags { told[described.resourceArn ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
            return told
        }
    }

    static func read(classic names: [String], _ aws: AWSAccount) async throws -> TagsByName {
        try await inBatches(names) { names in
            var told: TagsByName = [:]
            for described in try await aws.send(ELB.DescribeTagsRequest(loadBalancerNames: names)).tagDescriptions {
                for tag in described.tags { told[described.loadBalancerName ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
            return told
        }
    }

    /// AWS rejects a whole batch if one resource has since been deleted, so the batch is then retried one by one.
    private static func inBatches(_ names: [String], _ ask: ([String]) async throws -> TagsByName) async throws -> TagsByName {
        var all: TagsByName = [:]
        var batches = names.batches(of: maxBatchSize)
        while let batch = batches.popLast() {
            do {
                let told = try await ask(batch)
                for name in batch { all[name] = told[name] ?? [:] }
            } catch let error as AWSError where ["LoadBalancerNotFound", "TargetGroupNotFound"].contains(error.code) {
                if batch.count > 1 { batches += batch.batches(of: 1) }
            }
        }
        return all
    }

    /// The maximum number of resources per DescribeTags request.
    private static let maxBatchSize = 20
}
