import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// TTL of the owner's TXT record.
    private static let ownerSeconds = 300

    /// Creates the DNS record that the spec requests, and deletes one that it no longer requests.
    /// - Parameter made: the inventory, including the load balancers that the record may point to.
    func record(_ made: AWSInventory) async throws -> AWSInventory {
        var made = made
        var target: APIRecord?
        if let name = desired.dnsName {
            if let known = made.dns?.record, known.name == name, desired.hostedZone == nil || desired.hostedZone == known.zone {
                target = known
            } else {
                target = try await cloud.place(name, zone: desired.hostedZone, exposure: desired.exposure)
            }
        }
        let owner = RecordOwner(request.cluster)
        var sets: RecordSets?
        if let target {
            let read = made.dns?.record == target ? made.dns : nil
            let now = if let read { read } else { try await RecordSets.read(target, aws) }
            // Check before deleting the old record, so that the API keeps its name if the new one is taken.
            if let foreign = now.foreign({ $0 == owner }) { throw foreign }
            sets = now
        }
        let home = made.home?.id ?? ""
        if let old = made.dns, old.record != target {
            try await cloud.remove(old, of: request.cluster)
            _ = try await aws.send(EC2.DeleteTagsRequest(resources: [home], tags: [EC2.Tag(key: APIRecord.tag)]))
            made.dns = nil
        }
        guard let target, let sets else { return made }
        if made.dns == nil {
            // Tag before creating the record, so that a delete finds it even after a kill.
            _ = try await aws.send(EC2.CreateTagsRequest(resources: [home], tags: AWSTags.ec2([APIRecord.tag: target.tag])))
            made.dns = sets
        }
        if target.suffix == AWSAPIExposure.internal.suffix, !made.sharesVPC { try await enableHostnames(made.vpc?.vpcId) }
        let loadBalancer = made.loadBalancers[target.suffix]?.loadBalancer
        if sets.owner == nil || !sets.points(to: loadBalancer) {
            _ = try await aws.send(change(target, owner, to: loadBalancer, besides: sets))
            made.dns = try await RecordSets.read(target, aws)
        }
        return made
    }

    /// Enables DNS hostnames. Private zones require them, and the VPCs of earlier releases have them disabled.
    private func enableHostnames(_ vpc: String?) async throws {
        let known = try await aws.send(EC2.DescribeVpcAttributeRequest(attribute: "enableDnsHostnames", vpcId: vpc))
        guard known.enableDnsHostnames?.value != true else { return }
        _ = try await aws.send(EC2.ModifyVpcAttributeRequest(enableDnsHostnames: EC2.AttributeBooleanValue(value: true), vpcId: vpc))
    }

    /// Builds one atomic change, so that the record never exists without its owner. Conflicting records under the name are deleted.
    private func change(
        _ target: APIRecord, _ owner: RecordOwner, to loadBalancer: ELBv2.LoadBalancer?, besides sets: RecordSets
    ) -> Route53.ChangeResourceRecordSetsRequest {
        let wrong = sets.addresses.filter { $0.type != "A" || $0.setIdentifier != nil }
        let text = Route53.ResourceRecordSet(
            name: target.ownerName, resourceRecords: [Route53.ResourceRecord(value: owner.text)], ttl: Self.ownerSeconds, type: "TXT")
        let alias = Route53.ResourceRecordSet(
            aliasTarget: Route53.AliasTarget(
                dnsName: loadBalancer?.dnsName, evaluateTargetHealth: false, hostedZoneId: loadBalancer?.canonicalHostedZoneId),
            name: target.name, type: "A")
        let changes =
            wrong.map { Route53.Change(action: "DELETE", resourceRecordSet: $0) }
            + [text, alias].map { Route53.Change(action: "UPSERT", resourceRecordSet: $0) }
        return Route53.ChangeResourceRecordSetsRequest(
            changeBatch: Route53.ChangeBatch(changes: changes, comment: "slipway: the API of the cluster \(owner.cluster)"),
            hostedZoneId: target.zone)
    }
}

extension AWSCloud {
    /// Deletes the record sets and their owner record, but only if the cluster owns them.
    func remove(_ sets: RecordSets, of cluster: ClusterIdentity) async throws {
        guard sets.owner == RecordOwner(cluster) else { return }
        let changes = (sets.addresses + sets.texts).map { set in
            var set = set
            set.name = set.name.map(DNSName.plain)
            return Route53.Change(action: "DELETE", resourceRecordSet: set)
        }
        let request = Route53.ChangeResourceRecordSetsRequest(
            changeBatch: Route53.ChangeBatch(changes: changes, comment: "slipway: the API of the cluster \(cluster.name)"),
            hostedZoneId: sets.record.zone)
        do {
            _ = try await aws.send(request)
        } catch let error as AWSError where error.code == "InvalidChangeBatch" {
            // Deleting a missing record fails. An earlier attempt may have succeeded even though its response was lost.
            guard try await RecordSets.read(sets.record, aws).owner != RecordOwner(cluster) else { throw error }
        }
    }
}
