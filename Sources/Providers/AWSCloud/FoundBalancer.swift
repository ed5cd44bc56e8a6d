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
        let tags = try await readTags(of: listed.compactMap(\.loadBalancerArn)) { arns in
            var told: TagsByName = [:]
            for described in try await aws.send(ELBv2.DescribeTagsRequest(resourceArns: arns)).tagDescriptions {
                for tag in described.tags { told[described.resourceArn ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
            return told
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
        let tags = try await readTags(of: listed.compactMap(\.loadBalancerName)) { names in
            var told: TagsByName = [:]
            for described in try await aws.send(ELB.DescribeTagsRequest(loadBalancerNames: names)).tagDescriptions {
                for tag in described.tags { told[described.loadBalancerName ?? "", default: [:]][tag.key ?? ""] = tag.value }
            }
            return told
        }
        return listed.map { one -> FoundBalancer in
            let name = one.loadBalancerName ?? ""
            return FoundBalancer(name: name, arn: nil, subnets: one.subnets, groups: one.securityGroups, tags: tags[name] ?? [:])
        }
    }

    private typealias TagsByName = [String: [String: String]]

    /// One that was deleted since it was listed has none. AWS refuses a whole request for it, so then each is asked for alone.
    private static func readTags(of names: [String], _ ask: ([String]) async throws -> TagsByName) async throws -> TagsByName {
        var all: TagsByName = [:]
        var batches = names.batches(of: mostAtOnce)
        while let batch = batches.popLast() {
            do {
                for (name, tags) in try await ask(batch) { all[name] = tags }
            } catch let error as AWSError where error.code == "LoadBalancerNotFound" {
                if batch.count > 1 { batches += batch.batches(of: 1) }
            }
        }
        return all
    }

    /// Of how many AWS tells the tags in one answer.
    private static let mostAtOnce = 20
}
