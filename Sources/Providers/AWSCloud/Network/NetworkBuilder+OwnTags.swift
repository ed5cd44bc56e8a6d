import AWSAPI
import AWSRequests
import ClusterModel

/// Applies changes to the user's custom tags to existing resources. New resources get the tags when they are created.
extension NetworkBuilder {
    func changeOwnTags() async throws {
        let tracked = found.trackedList(AWSTags.ownKeys)
        let keys = Array(desired.tags.keys)
        guard tracked != TrackedList(keys) || found.ownTags != desired.tags else { return try await changePoolTags(isForced: false) }
        let gone = tracked.items.filter { desired.tags[$0] == nil }
        // Each step removes tags first, because the number of tags is limited and IAM's keys are case-insensitive.
        try await trackingChange(AWSTags.ownKeys, keys) {
            try await retagEC2(without: gone)
            try await changePoolTags(isForced: true)
            try await retagLoadBalancers(without: gone)
            try await retagRoles(without: gone)
        }
    }

    private func retagEC2(without gone: [String]) async throws {
        var ids = found.resources(of: request.cluster)
        // Without the workers' group, no machine can have been created.
        if found.groups[.worker] != nil {
            let owned = [AWSInventory.owned(request.cluster)]
            let volumes: [EC2.Volume] = try await aws.pages(EC2.DescribeVolumesRequest(filters: owned)).flatMap(\.volumes)
            ids += volumes.filter { $0.state != "deleting" && $0.state != "deleted" }.compactMap(\.volumeId)
            let interfaces = try await aws.pages(EC2.DescribeNetworkInterfacesRequest(filters: owned)).flatMap(\.networkInterfaces)
            ids += interfaces.compactMap(\.networkInterfaceId)
        }
        for batch in ids.batches(of: 200) {
            // Without keys EC2 would delete all tags.
            if !gone.isEmpty { _ = try await aws.send(EC2.DeleteTagsRequest(resources: batch, tags: gone.map { EC2.Tag(key: $0) })) }
            if !desired.tags.isEmpty { _ = try await aws.send(EC2.CreateTagsRequest(resources: batch, tags: AWSTags.ec2(desired.tags))) }
        }
    }

    /// Retags one resource per request, as AWS requires.
    private func retagLoadBalancers(without gone: [String]) async throws {
        for its in found.loadBalancers.values {
            let arns: [String?] = [its.loadBalancer?.loadBalancerArn, its.group?.targetGroupArn, its.listener?.listenerArn]
            for case let arn? in arns {
                if !gone.isEmpty { _ = try await aws.send(ELBv2.RemoveTagsRequest(resourceArns: [arn], tagKeys: gone)) }
                if !desired.tags.isEmpty {
                    _ = try await aws.send(ELBv2.AddTagsRequest(resourceArns: [arn], tags: AWSTags.elb(desired.tags)))
                }
            }
        }
    }

    private func retagRoles(without gone: [String]) async throws {
        let tags = AWSTags.iam(desired.tags)
        for (role, profile) in found.profiles {
            let name = names.profile(role)
            if !gone.isEmpty { _ = try await aws.send(IAM.UntagInstanceProfileRequest(instanceProfileName: name, tagKeys: gone)) }
            if !tags.isEmpty { _ = try await aws.send(IAM.TagInstanceProfileRequest(instanceProfileName: name, tags: tags)) }
            guard !profile.roles.isEmpty else { continue }
            if !gone.isEmpty { _ = try await aws.send(IAM.UntagRoleRequest(roleName: name, tagKeys: gone)) }
            if !tags.isEmpty { _ = try await aws.send(IAM.TagRoleRequest(roleName: name, tags: tags)) }
        }
    }
}

extension AWSInventory {
    /// The user's custom tags. Those on the workers' security group represent all resources.
    var ownTags: [String: String] {
        let recorded = trackedList(AWSTags.ownKeys)
        let tags = AWSTags.read(groups[.worker]?.tags ?? [])
        var own: [String: String] = [:]
        for key in recorded.items { own[key] = recorded.isSettled ? tags[key] : TrackedList.changing }
        return own
    }

    /// Returns the IDs of the EC2 resources created for the cluster, excluding shared ones.
    fileprivate func resources(of cluster: ClusterIdentity) -> [String] {
        var ids: [String] = []
        func add(_ id: String?, _ tags: [EC2.Tag]) {
            if let id, AWSTags.read(tags)[Tag.clusterUID] == cluster.uid { ids.append(id) }
        }
        if let vpc { add(vpc.vpcId, vpc.tags) }
        if let gateway { add(gateway.internetGatewayId, gateway.tags) }
        for subnet in subnets { add(subnet.subnetId, subnet.tags) }
        for table in routeTables.values { add(table.routeTableId, table.tags) }
        for nat in natGateways where nat.works { add(nat.natGatewayId, nat.tags) }
        for address in addresses { add(address.allocationId, address.tags) }
        for group in groups.values { add(group.groupId, group.tags) }
        for instance in instances where instance.status != .terminated { add(instance.instanceId, instance.tags) }
        return ids
    }
}
