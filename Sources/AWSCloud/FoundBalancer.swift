import AWSAPI
import AWSRequests

/// A load balancer of any kind, whoever has made it.
struct FoundBalancer: Sendable {
    var name: String
    /// Nil for a classic one, which has only its name.
    var arn: String?
    var subnets: [String]
    var groups: [String]
    var tags: [String: String] = [:]

    /// Network and application load balancers.
    static func current(in vpc: String?, _ aws: AWSAccount) async throws -> [FoundBalancer] {
        let listed = try await aws.pages(ELBv2.DescribeLoadBalancersRequest()).flatMap(\.loadBalancers).filter { $0.vpcId == vpc }
        var tags: [String: [String: String]] = [:]
        for arns in listed.compactMap(\.loadBalancerArn).batches(of: mostAtOnce) {
            for described in try await aws.send(ELBv2.DescribeTagsRequest(resourceArns: arns)).tagDescriptions {
                for tag in described.tags { tags[described.resourceArn ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
        }
        return listed.map { one -> FoundBalancer in
            let arn = one.loadBalancerArn ?? ""
            return FoundBalancer(
                name: one.loadBalancerName ?? arn, arn: arn, subnets: one.availabilityZones.compactMap(\.subnetId),
                groups: one.securityGroups, tags: tags[arn] ?? [:])
        }
    }

    static func classic(in vpc: String, _ aws: AWSAccount) async throws -> [FoundBalancer] {
        let listed = try await aws.pages(ELB.DescribeLoadBalancersRequest()).flatMap(\.loadBalancerDescriptions).filter { $0.vpcId == vpc }
        var tags: [String: [String: String]] = [:]
        for names in listed.compactMap(\.loadBalancerName).batches(of: mostAtOnce) {
            for described in try await aws.send(ELB.DescribeTagsRequest(loadBalancerNames: names)).tagDescriptions {
                for tag in described.tags { tags[described.loadBalancerName ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
        }
        return listed.map { one -> FoundBalancer in
            let name = one.loadBalancerName ?? ""
            return FoundBalancer(name: name, arn: nil, subnets: one.subnets, groups: one.securityGroups, tags: tags[name] ?? [:])
        }
    }

    /// Of how many AWS tells the tags in one answer.
    private static let mostAtOnce = 20
}
