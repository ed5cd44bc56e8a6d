import AWSAPI
import AWSRequests
import ClusterModel

/// Deletes a network in dependency order, waiting for resources that AWS is still releasing.
struct NetworkRemoval: Sendable {
    let cloud: AWSCloud
    let cluster: ClusterIdentity
    let found: AWSInventory

    var aws: AWSAccount { cloud.aws }
    private var names: AWSNames { AWSNames(cluster: cluster) }

    func all() async throws {
        try await withChildTasks { tasks in
            let profiles = tasks.start { try await self.profiles() }
            let keyPair = tasks.start { try await self.keyPair() }
            if let dns = found.dns { try await cloud.remove(dns, of: cluster) }
            try await loadBalancers()
            let left = try await Leftovers.read(cluster, found, aws)
            for warning in left.doubts { cloud.say(warning) }
            try await mark(left)
            try await remove(loadBalancers: left.loadBalancers, targetGroups: left.targetGroups)
            let endpointsGo = try await remove(endpoints: left.endpoints)
            // Delete the routes before the security group whose tags are needed to find them.
            try await podRoutes()
            try await rulesThatNameGroups()
            // Delete these before the cluster's own groups, which are needed to find a shared VPC.
            try await remove(leftGroups: left.groups)
            for group in found.groups.values { try await remove(group: group) }
            try await natGateways()
            if endpointsGo { try await remove(leftGroups: left.endpointGroups) }
            try await subnets()
            try await gateway()
            try await vpc()
            try await keyPair.value
            try await profiles.value
        }
    }

    private func loadBalancers() async throws {
        try await found.loadBalancers.values.concurrentForEach { loadBalancer in
            if let arn = loadBalancer.loadBalancer?.loadBalancerArn { try await remove(loadBalancer: arn) }
            if let group = loadBalancer.group?.targetGroupArn { try await remove(targetGroup: group) }
        }
    }

    /// Deletes a load balancer and its listeners.
    func remove(loadBalancer arn: String) async throws {
        do {
            _ = try await aws.send(ELBv2.DeleteLoadBalancerRequest(loadBalancerArn: arn))
        } catch let error as AWSError where error.code == "OperationNotPermitted" {
            guard try await cloud.isProtected(loadBalancer: arn) else { throw error }
            throw SlipwayError(
                .refused, doing: "removing a load balancer", cause: "\(arn) has deletion protection",
                hint: "turn it off: \(cloud.commandLiftingProtection(of: arn)); then run the same command again")
        }
    }

    func remove(targetGroup: String) async throws {
        try await explainingBlockers("ResourceInUse", on: "target group") {
            try await cloud.unlessDone("TargetGroupNotFound") {
                _ = try await aws.send(ELBv2.DeleteTargetGroupRequest(targetGroupArn: targetGroup))
            }
        }
    }

    /// Revokes rules that reference other groups, because a referenced group can't be deleted.
    private func rulesThatNameGroups() async throws {
        for group in found.groups.values {
            let naming = group.ipPermissions.filter { !$0.userIdGroupPairs.isEmpty }
            guard !naming.isEmpty else { continue }
            let permissions = naming.flatMap { permission in
                permission.userIdGroupPairs.map { pair in
                    var only = permission
                    only.ipRanges = []
                    only.ipv6Ranges = []
                    only.prefixListIds = []
                    // Outside a default VPC, a group can only be referenced by ID.
                    only.userIdGroupPairs = [EC2.UserIdGroupPair(description: pair.description, groupId: pair.groupId)]
                    return only
                }
            }
            try await cloud.change(permissions, unlessDone: "InvalidPermission.NotFound") {
                _ = try await aws.send(EC2.RevokeSecurityGroupIngressRequest(groupId: group.groupId, ipPermissions: $0))
            }
        }
    }

    func remove(group: EC2.SecurityGroup) async throws {
        try await explainingBlockers("DependencyViolation", on: group.words) {
            try await cloud.unlessDone("InvalidGroup.NotFound") {
                _ = try await aws.send(EC2.DeleteSecurityGroupRequest(groupId: group.groupId))
            }
        }
    }

    private func natGateways() async throws {
        try await cloud.end(found.natGateways)
        try await found.addresses.compactMap(\.allocationId).concurrentForEach { id in
            try await explainingBlockers("InvalidIPAddress.InUse", on: "address of a NAT gateway") {
                try await cloud.unlessDone("InvalidAllocationID.NotFound") {
                    _ = try await aws.send(EC2.ReleaseAddressRequest(allocationId: id))
                }
            }
        }
    }

    private func subnets() async throws {
        for association in found.ownTables.flatMap(\.associations) where association.main != true {
            try await cloud.unlessDone("InvalidAssociationID.NotFound") {
                _ = try await aws.send(EC2.DisassociateRouteTableRequest(associationId: association.routeTableAssociationId))
            }
        }
        try await found.ownSubnets.concurrentForEach { subnet in
            try await explainingBlockers("DependencyViolation", on: "subnet \(subnet.availabilityZone ?? "")") {
                try await cloud.unlessDone("InvalidSubnetID.NotFound") {
                    _ = try await aws.send(EC2.DeleteSubnetRequest(subnetId: subnet.subnetId))
                }
            }
        }
        for table in found.ownTables.compactMap(\.routeTableId) {
            try await explainingBlockers("DependencyViolation", on: "route table") {
                try await cloud.unlessDone("InvalidRouteTableID.NotFound") {
                    _ = try await aws.send(EC2.DeleteRouteTableRequest(routeTableId: table))
                }
            }
        }
    }

    /// Deletes the pod routes that terminated machines left in shared route tables.
    private func podRoutes() async throws {
        guard let pods = AWSTags.read(found.home?.tags ?? [])[Tag.podCIDR].flatMap({ IPv4CIDR($0) }) else { return }
        for table in found.sharedTables {
            let routes = table.routes.filter { $0.destinationCidrBlock.flatMap { IPv4CIDR($0) }.map { pods.contains($0) } ?? false }
            // The cluster has no machines by now, so a route to an existing instance is a neighbour's.
            let neighbours = try await SharedSubnets.existingInstances(behind: routes, aws)
            let ranges = routes.filter { !neighbours.contains($0.instanceId ?? "") }.compactMap(\.destinationCidrBlock)
            try await ranges.concurrentForEach { range in
                try await cloud.unlessDone("InvalidRoute.NotFound") {
                    _ = try await aws.send(EC2.DeleteRouteRequest(destinationCidrBlock: range, routeTableId: table.routeTableId))
                }
            }
        }
    }

    private func gateway() async throws {
        guard !found.sharesVPC, let id = found.gateway?.internetGatewayId else { return }
        for attachment in found.gateway?.attachments ?? [] {
            // Recently released public addresses block the detach for a while.
            try await explainingBlockers("DependencyViolation", on: "internet gateway") {
                try await cloud.unlessDone("Gateway.NotAttached") {
                    _ = try await aws.send(EC2.DetachInternetGatewayRequest(internetGatewayId: id, vpcId: attachment.vpcId))
                }
            }
        }
        try await cloud.unlessDone("InvalidInternetGatewayID.NotFound") {
            _ = try await aws.send(EC2.DeleteInternetGatewayRequest(internetGatewayId: id))
        }
    }

    private func vpc() async throws {
        guard !found.sharesVPC, let id = found.vpc?.vpcId else { return }
        try await explainingBlockers("DependencyViolation", on: "VPC \(id)") {
            try await cloud.unlessDone("InvalidVpcID.NotFound") { _ = try await aws.send(EC2.DeleteVpcRequest(vpcId: id)) }
        }
    }

    private func keyPair() async throws {
        try await cloud.unlessDone("InvalidKeyPair.NotFound") { _ = try await aws.send(EC2.DeleteKeyPairRequest(keyName: names.keyPair)) }
    }

    private func profiles() async throws {
        let keepers: [String] = KeeperPermission.allCases.map(\.rawValue)
        let hasKeeper: Bool = found.permitted.contains { $0.hasPrefix(KeeperPermission.cluster.rawValue) }
        try await MachineRole.nodeRoles.concurrentForEach { role in
            let name = names.profile(role)
            if let profile = found.profiles[role] {
                // Revoke these before deleting the profile whose tags list them.
                try await cloud.revoke(profile.nodePermissions.items, from: name)
                if role == .controlPlane, hasKeeper { try await cloud.revoke(keepers, from: name) }
                let policies = profile.ownPolicies.items
                if !policies.isEmpty {
                    // A role outside any profile may already be deleted, so don't wait for it to propagate like a new one.
                    let maxWait: Duration? = profile.roles.isEmpty ? Duration.zero : nil
                    try await cloud.unlessDone("NoSuchEntity") { _ = try await cloud.detach(policies, from: name, maxWait: maxWait) }
                }
                for its in profile.roles {
                    try await cloud.unlessDone("NoSuchEntity") {
                        _ = try await aws.send(
                            IAM.RemoveRoleFromInstanceProfileRequest(instanceProfileName: name, roleName: its.roleName))
                    }
                }
                try await cloud.unlessDone("NoSuchEntity") {
                    _ = try await aws.send(IAM.DeleteInstanceProfileRequest(instanceProfileName: name))
                }
            }
            if role == .controlPlane { try await permissions(of: name) }
            // A killed run can leave a role without its profile. Policies that users added are theirs to remove, as AWS's error explains.
            do {
                try await deleteRole(name, maxWait: role == .controlPlane ? Duration.zero : nil)
            } catch let error as AWSError where error.code == "DeleteConflict" && role == .controlPlane {
                // A run may have been killed before recording the keeper's policies. Waiting won't remove them, so only the second try
                // waits.
                try await cloud.revoke(keepers, from: name)
                try await deleteRole(name)
            }
        }
    }

    private func deleteRole(_ name: String, maxWait: Duration? = nil) async throws {
        try await cloud.unlessDone("NoSuchEntity") { _ = try await aws.send(IAM.DeleteRoleRequest(roleName: name), maxWait: maxWait) }
    }

    /// Revokes all add-on and backup policies, including any that a killed run never recorded.
    private func permissions(of role: String) async throws {
        try await cloud.revoke(DesiredAWSNetwork.addonsNeedingPermissions + [DesiredAWSNetwork.backups], from: role)
    }

    /// Runs `work`. If AWS still reports the resource as in use after the usual wait, the error lists what may be using it.
    func explainingBlockers(_ code: String, on what: String, _ work: () async throws -> Void) async throws {
        do {
            try await work()
        } catch let error as AWSError where error.code == code {
            let interfaces = await interfaces()
            let groups = await foreignGroups()
            let blockers = interfaces + groups
            throw SlipwayError(
                .failed, doing: "removing the \(what)",
                cause: "\(error)" + (blockers.isEmpty ? "" : "; in its VPC there are still: \(blockers.joined(separator: ", "))"),
                hint: "remove the resources that Slipway did not create, and run the same command again")
        }
    }

    /// Describes the security groups from outside the cluster in a VPC that is being deleted.
    private func foreignGroups() async -> [String] {
        guard let id = found.vpc?.vpcId, !found.sharesVPC else { return [] }
        let seen = try? await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: [AWSInventory.filter("vpc-id", id)]))
        let groups: [EC2.SecurityGroup] = (seen ?? []).flatMap(\.securityGroups)
        let foreign = groups.filter { $0.groupName != "default" && AWSTags.read($0.tags)[Tag.clusterUID] != cluster.uid }
        return foreign.map { "\($0.words) (\($0.groupId ?? ""))" }.sorted()
    }

    /// Describes the network interfaces that remain in the cluster's network.
    private func interfaces() async -> [String] {
        guard let id = found.vpc?.vpcId else { return [] }
        // In a shared VPC, list only the cluster's subnets.
        let place =
            found.sharesVPC
            ? EC2.Filter(name: "subnet-id", values: found.subnets.compactMap(\.subnetId)) : AWSInventory.filter("vpc-id", id)
        let seen = try? await aws.pages(EC2.DescribeNetworkInterfacesRequest(filters: [place]))
        return (seen ?? []).flatMap(\.networkInterfaces).map { interface in
            [interface.networkInterfaceId, interface.description].compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: " ")
        }.sorted()
    }
}
