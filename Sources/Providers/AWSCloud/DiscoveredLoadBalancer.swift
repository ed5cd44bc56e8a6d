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

    /// Returns the VPC's network and application load balancers.
    static func current(in vpc: String?, _ aws: AWSAccount) async throws -> [DiscoveredLoadBalancer] {
        let listed = try await aws.pages(ELBv2.DescribeLoadBalancersRequest()).flatMap(\.loadBalancers).filter { $0.vpcId == vpc }
        let tags = try await readTags(of: listed.compactMap(\.loadBalancerArn)) { arns in
            var told: TagsByName = [:]
            for described in try await aws.send(ELBv2.DescribeTagsRequest(resourceArns: arns)).tagDescriptions {
                for tag in described.tags { told[described.resourceArn ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
            return told
        }
        return listed.map { one -> DiscoveredLoadBalancer in
            let arn = one.loadBalancerArn ?? ""
            return DiscoveredLoadBalancer(
                name: one.loadBalancerName ?? arn, arn: arn, subnets: one.availabilityZones.compactMap(\.subnetId),
                groups: one.securityGroups, tags: tags[arn] ?? [:])
        }
    }

    static func classic(in vpc: String, _ aws: AWSAccount) async throws -> [DiscoveredLoadBalancer] {
        let listed = try await aws.pages(ELB.DescribeLoadBalancersRequest()).flatMap(\.loadBalancerDescriptions).filter { $0.vpcId == vpc }
        let tags = try await readTags(of: listed.compactMap(\.loadBalancerName)) { names in
            var told: TagsByName = [:]
            for described in try await aws.send(ELB.DescribeTagsRequest(loadBalancerNames: names)).tagDescriptions {
                for tag in described.tags { told[described.loadBalancerName ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
            return told
        }
        return listed.map { one -> DiscoveredLoadBalancer in
            let name = one.loadBalancerName ?? ""
            return DiscoveredLoadBalancer(name: name, arn: nil, subnets: one.subnets, groups: one.securityGroups, tags: tags[name] ?? [:])
        }
    }

    private typealias TagsByName = [String: [String: String]]

    /// Reads tags in batches. AWS rejects a whole batch if one load balancer has since been deleted, so it is then retried one by one.
    private static func readTags(of names: [String], _ ask: ([String]) async throws -> TagsByName) async throws -> TagsByName {
        var all: TagsByName = [:]
        var batches = names.batches(of: maxBatchSize)
        while let batch = batches.popLast() {
            do {
                for (name, tags) in try await ask(batch) { all[name] = tags }
            } catch let error as AWSError where error.code == "LoadBalancerNotFound" {
                if batch.count > 1 { batches += batch.batches(of: 1) }
            }
        }
        return all
    }

    /// The maximum number of load balancers per DescribeTags request.
    private static let maxBatchSize = 20
}
