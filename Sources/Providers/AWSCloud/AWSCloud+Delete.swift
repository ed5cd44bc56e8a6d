import AWSAPI
import AWSRequests
public import ClusterModel
import Synchronization

extension AWSCloud {
    /// Lists the leftover resources that will be deleted with the network, those that will be kept, and those that will block it.
    public func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] {
        try await at(Address(.network, cluster.name), doing: "looking for what was created for the cluster") {
            // Reuse the inventory that the accompanying plan was just built from.
            let observed: AWSInventory? = known.withLock { $0.observed.removeValue(forKey: cluster.uid) }
            let found: AWSInventory = if let observed { observed } else { try await inventory(cluster) }
            let left = try await Leftovers.read(cluster, found, aws)
            var warnings: [String] = []
            if !left.words.isEmpty {
                warnings.append(
                    "these were created for the cluster, and will be deleted with its network: \(left.words.joined(separator: ", "))")
            }
            warnings += left.doubts
            if !left.foreign.isEmpty {
                warnings.append(
                    "these aren't the cluster's, and will block the deletion of its VPC: \(left.foreign.joined(separator: ", "))")
            }
            let arns: [String] = found.apiLoadBalancers.sorted() + left.loadBalancers.compactMap(\.arn)
            let protections = try await arns.concurrentMap { try await self.isProtected(loadBalancer: $0) }
            for (arn, isProtected) in zip(arns, protections) where isProtected {
                warnings.append(
                    "a load balancer has deletion protection, which will block the deletion of the network; "
                        + "turn it off: \(commandLiftingProtection(of: arn))")
            }
            return warnings + (try await terminationWarnings(for: found.instances))
        }
    }

    /// EC2 reports termination protection only for one instance at a time.
    private func terminationWarnings(for instances: [EC2.Instance]) async throws -> [String] {
        let living = instances.filter { $0.status != .terminated }
        let warnings = try await living.concurrentMap { instance -> String? in
            guard let id = instance.instanceId else { return nil }
            do {
                let request = EC2.DescribeInstanceAttributeRequest(attribute: "disableApiTermination", instanceId: id)
                guard try await self.aws.send(request).disableApiTermination?.value == true else { return nil }
            } catch let error as AWSError where error.denial != nil || error.code == "InvalidInstanceID.NotFound" {
                // The delete doesn't need this permission, and reports the protection itself.
                return nil
            }
            return "\(instance.machineName ?? id) has termination protection, which will block its deletion; "
                + "turn it off: \(Self.commandLiftingProtection(ofInstance: id, region: self.aws.region))"
        }
        return warnings.compactMap(\.self).sorted()
    }

    static func commandLiftingProtection(ofInstance id: String, region: String) -> String {
        "aws ec2 modify-instance-attribute --region \(region) --instance-id \(id.shellWord) --no-disable-api-termination"
    }

    func isProtected(loadBalancer arn: String) async throws -> Bool {
        let attributes = try await AWSInventory.missing("LoadBalancerNotFound") {
            try await aws.send(ELBv2.DescribeLoadBalancerAttributesRequest(loadBalancerArn: arn)).attributes
        }
        return (attributes ?? []).contains { $0.key == Self.protectionAttribute && $0.value == "true" }
    }

    func commandLiftingProtection(of arn: String) -> String {
        "aws elbv2 modify-load-balancer-attributes --region \(aws.region) --load-balancer-arn \(arn.shellWord) "
            + "--attributes Key=\(Self.protectionAttribute),Value=false"
    }

    private static let protectionAttribute = "deletion_protection.enabled"

    public func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await at(Address(.network, cluster.name), doing: "removing the network") {
            let inventory = try await inventory(cluster)
            let living = inventory.instances.filter { $0.state?.name != "terminated" }.compactMap { $0.machineName ?? $0.instanceId }
            guard living.isEmpty else {
                throw SlipwayError(
                    .refused, doing: "removing the network", cause: "the network still has \(living.sorted().joined(separator: ", "))",
                    hint: "delete its machines first: \(slipway: "delete cluster \(cluster.name)")")
            }
            try await NetworkRemoval(cloud: self, cluster: cluster, found: inventory).all()
        }
    }
}
