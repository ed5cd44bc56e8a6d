import AWSAPI
import AWSRequests
public import ClusterModel
import Synchronization

extension AWSCloud {
    /// Lists the resources that will be deleted with the network, those that will be kept, and those that will block it.
    public func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] {
        try await at(Address(.network, cluster.name), doing: "looking for what was created for the cluster") {
            let (found, left) = try await leftovers(of: cluster)
            var warnings: [String] = []
            if !found.ownParts.isEmpty {
                warnings.append("these will be deleted with the network: \(found.ownParts.joined(separator: ", "))")
            }
            if !left.words.isEmpty {
                warnings.append(
                    "these were created for the cluster, and will be deleted with its network: \(left.words.joined(separator: ", "))")
            }
            warnings += left.doubts
            if !left.foreign.isEmpty {
                warnings.append(
                    "these aren't the cluster's, and will block the deletion of its VPC: \(left.foreign.joined(separator: ", "))")
            }
            return warnings
        }
    }

    public func obstacles(to deletion: Deletion) async throws -> [Obstacle] {
        let cluster = deletion.cluster
        return try await at(Address(.cluster, cluster.name), doing: "checking for protected resources") { () async throws -> [Obstacle] in
            var obstacles = try await deletion.machines.sorted().concurrentMap { try await self.protection(ofMachine: $0, of: cluster) }
            guard deletion.includesNetwork else { return obstacles.compactMap(\.self) }
            let (found, left) = try await leftovers(of: cluster)
            let arns: [String] = found.apiLoadBalancers.sorted() + left.loadBalancers.compactMap(\.arn)
            obstacles += try await arns.concurrentMap { arn -> Obstacle? in
                guard try await self.isProtected(loadBalancer: arn) else { return nil }
                let name = arn.split(separator: "/").dropLast().last ?? ""
                return Obstacle(
                    "the load balancer \(name) has deletion protection", hint: "turn it off: \(self.commandLiftingProtection(of: arn))")
            }
            return obstacles.compactMap(\.self)
        }
    }

    /// Returns what controllers have created for the cluster, as of the observation that the accompanying plan was built from.
    private func leftovers(of cluster: ClusterIdentity) async throws -> (found: AWSInventory, left: Leftovers) {
        let (observed, left) = known.withLock { ($0.observed[cluster.uid], $0.leftovers[cluster.uid]) }
        if let observed, let left { return (observed, left) }
        let found: AWSInventory = if let observed { observed } else { try await inventory(cluster) }
        let read = try await Leftovers.read(cluster, found, aws)
        if observed != nil { known.withLock { $0.leftovers[cluster.uid] = read } }
        return (found, read)
    }

    /// EC2 reports termination protection only for one instance at a time.
    private func protection(ofMachine name: String, of cluster: ClusterIdentity) async throws -> Obstacle? {
        do {
            let id = try await id(of: name, cluster)
            let request = EC2.DescribeInstanceAttributeRequest(attribute: "disableApiTermination", instanceId: id)
            guard try await aws.send(request).disableApiTermination?.value == true else { return nil }
            let command = Self.commandLiftingProtection(ofInstance: id, region: aws.region)
            return Obstacle("\(name) has termination protection", hint: "turn it off: \(command)")
        } catch let error as AWSError where error.denial != nil || error.code == "InvalidInstanceID.NotFound" {
            // The delete doesn't need this permission, and reports the protection itself.
            return nil
        } catch let error as SlipwayError where error.code == .notFound {
            return nil
        }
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

extension AWSInventory {
    /// Describes the parts of the network that Slipway has created, and that a user might miss or pay for.
    fileprivate var ownParts: [String] {
        let counts = [
            ("API load balancer", loadBalancers.values.count { $0.loadBalancer != nil }), ("NAT gateway", natGateways.count),
            ("Elastic IP", addresses.count), ("subnet", ownSubnets.count), ("security group", groups.count), ("IAM role", profiles.count),
        ]
        let counted = counts.filter { $0.1 > 0 }.map { TerminalText.counted($0.1, $0.0) }
        return counted + (apiRecord.map { ["the DNS record \($0.name)"] } ?? [])
    }
}
