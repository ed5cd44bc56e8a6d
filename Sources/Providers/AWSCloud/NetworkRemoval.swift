import AWSAPI
import AWSRequests
import ClusterModel

/// Takes a network apart, in the order in which its parts use each other. What AWS is still letting go of is waited for.
struct NetworkRemoval: Sendable {
    let cloud: AWSCloud
    let cluster: ClusterIdentity
    let found: AWSInventory

    var aws: AWSAccount { cloud.aws }
    private var names: AWSNames { AWSNames(cluster: cluster) }

    func all() async throws {
        async let profiles: Void = profiles()
        async let keyPair: Void = keyPair()
        if let dns = found.dns { try await cloud.remove(dns, of: cluster) }
        try await loadBalancers()
        let left = try await Leftovers.read(cluster, found, aws)
        for remark in left.doubts { cloud.say(remark) }
        try await mark(left.groups)
        try await remove(loadBalancers: left.loadBalancers)
        let endpointsGo = try await remove(endpoints: left.endpoints)
        // Before the group whose tags tell of them.
        try await podRoutes()
        try await rulesThatNameGroups()
        // Before the cluster's own, by which a shared VPC is found.
        try await remove(leftGroups: left.groups)
        for group in found.groups.values { try await remove(group: group) }
        try await natGateways()
        if endpointsGo { try await remove(leftGroups: left.endpointGroups) }
        try await subnets()
        try await gateway()
        try await vpc()
        try await keyPair
        try await profiles
    }

    private func loadBalancers() async throws {
        try await each(found.loadBalancers.values) { loadBalancer in
            if let arn = loadBalancer.loadBalancer?.loadBalancerArn {
                // Its listeners go with it.
                _ = try await aws.send(ELBv2.DeleteLoadBalancerRequest(loadBalancerArn: arn))
            }
            if let group = loadBalancer.group?.targetGroupArn { try await remove(targetGroup: group) }
        }
    }

    func remove(targetGroup: String) async throws {
        try await insist("ResourceInUse", on: "target group") {
            try await cloud.unlessDone("TargetGroupNotFound") {
                _ = try await aws.send(ELBv2.DeleteTargetGroupRequest(targetGroupArn: targetGroup))
            }
        }
    }

    /// Groups that name each other in rules cannot go: the rules go first.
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
                    // Outside of a default VPC a group is known by its id alone.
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
        try await insist("DependencyViolation", on: group.words) {
            try await cloud.unlessDone("InvalidGroup.NotFound") {
                _ = try await aws.send(EC2.DeleteSecurityGroupRequest(groupId: group.groupId))
            }
        }
    }

    private func natGateways() async throws {
        try await cloud.end(found.natGateways)
        try await each(found.addresses.compactMap(\.allocationId)) { id in
            try await insist("InvalidIPAddress.InUse", on: "address of a NAT gateway") {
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
        try await each(found.ownSubnets) { subnet in
            try await insist("DependencyViolation", on: "subnet \(subnet.availabilityZone ?? "")") {
                try await cloud.unlessDone("InvalidSubnetID.NotFound") {
                    _ = try await aws.send(EC2.DeleteSubnetRequest(subnetId: subnet.subnetId))
                }
            }
        }
        for table in found.ownTables.compactMap(\.routeTableId) {
            try await insist("DependencyViolation", on: "route table") {
                try await cloud.unlessDone("InvalidRouteTableID.NotFound") {
                    _ = try await aws.send(EC2.DeleteRouteTableRequest(routeTableId: table))
                }
            }
        }
    }

    /// What leads to the cluster's pods from tables that stay. Machines that are gone have left it there.
    private func podRoutes() async throws {
        guard let pods = AWSTags.read(found.home?.tags ?? [])[Tag.podCIDR].flatMap({ IPv4CIDR($0) }) else { return }
        for table in found.sharedTables {
            let ranges = table.routes.compactMap(\.destinationCidrBlock).filter { IPv4CIDR($0).map { pods.contains($0) } ?? false }
            try await each(ranges) { range in
                try await cloud.unlessDone("InvalidRoute.NotFound") {
                    _ = try await aws.send(EC2.DeleteRouteRequest(destinationCidrBlock: range, routeTableId: table.routeTableId))
                }
            }
        }
    }

    private func gateway() async throws {
        guard !found.sharesVPC, let id = found.gateway?.internetGatewayId else { return }
        for attachment in found.gateway?.attachments ?? [] {
            // Public addresses that were just given back hold it for a while.
            try await insist("DependencyViolation", on: "internet gateway") {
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
        try await insist("DependencyViolation", on: "VPC \(id)") {
            try await cloud.unlessDone("InvalidVpcID.NotFound") { _ = try await aws.send(EC2.DeleteVpcRequest(vpcId: id)) }
        }
    }

    private func keyPair() async throws {
        try await cloud.unlessDone("InvalidKeyPair.NotFound") { _ = try await aws.send(EC2.DeleteKeyPairRequest(keyName: names.keyPair)) }
    }

    private func profiles() async throws {
        let keepers: [String] = KeeperPermission.allCases.map(\.rawValue)
        let hasKeeper: Bool = found.permitted.contains { $0.hasPrefix(KeeperPermission.cluster.rawValue) }
        try await each(MachineRole.ofNodes) { role in
            let name = names.profile(role)
            if let profile = found.profiles[role] {
                // Before the profile, whose tags tell of them.
                try await cloud.revoke(profile.nodeRights.items, from: name)
                if role == .controlPlane, hasKeeper { try await cloud.revoke(keepers, from: name) }
                let policies = profile.ownPolicies.items
                if !policies.isEmpty {
                    // A role that is in no profile may well be gone: it is not waited for as a new one is.
                    let patience: Duration? = profile.roles.isEmpty ? Duration.zero : nil
                    try await cloud.unlessDone("NoSuchEntity") { _ = try await cloud.detach(policies, from: name, patience: patience) }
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
            // A role without its profile is what a run has left that was killed in between. Permissions that people gave it
            // are theirs to take away, and AWS says so.
            do {
                try await deleteRole(name, patience: role == .controlPlane ? Duration.zero : nil)
            } catch let error as AWSError where error.code == "DeleteConflict" && role == .controlPlane {
                // A run may have been killed before it noted them. Waiting cannot help with those, so only the second try waits.
                try await cloud.revoke(keepers, from: name)
                try await deleteRole(name)
            }
        }
    }

    private func deleteRole(_ name: String, patience: Duration? = nil) async throws {
        try await cloud.unlessDone("NoSuchEntity") { _ = try await aws.send(IAM.DeleteRoleRequest(roleName: name), patience: patience) }
    }

    /// Also those that a run has left that was killed before it noted them.
    private func permissions(of role: String) async throws {
        try await cloud.revoke(AWSNetworkDesign.askingAddons + [AWSNetworkDesign.backups], from: role)
    }

    /// Says what uses a thing that AWS calls in use for longer than its users take to go.
    func insist(_ code: String, on what: String, _ work: () async throws -> Void) async throws {
        do {
            try await work()
        } catch let error as AWSError where error.code == code {
            let interfaces = await interfaces()
            let groups = await foreignGroups()
            let blockers = interfaces + groups
            throw SlipwayError(
                .failed, doing: "removing the \(what)",
                cause: "\(error)" + (blockers.isEmpty ? "" : "; in its VPC there are still: \(blockers.joined(separator: ", "))"),
                hint: "remove what is not Slipway's, and run the same again")
        }
    }

    /// Groups of others in a VPC that is to go.
    private func foreignGroups() async -> [String] {
        guard let id = found.vpc?.vpcId, !found.sharesVPC else { return [] }
        let seen = try? await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: [AWSInventory.filter("vpc-id", id)]))
        let groups: [EC2.SecurityGroup] = (seen ?? []).flatMap(\.securityGroups)
        let foreign = groups.filter { $0.groupName != "default" && AWSTags.read($0.tags)[Tag.clusterUID] != cluster.uid }
        return foreign.map { "\($0.words) (\($0.groupId ?? ""))" }.sorted()
    }

    /// What still has a network interface where the cluster's network is.
    private func interfaces() async -> [String] {
        guard let id = found.vpc?.vpcId else { return [] }
        // Of a shared VPC what is in the cluster's own subnets.
        let place =
            found.sharesVPC
            ? EC2.Filter(name: "subnet-id", values: found.subnets.compactMap(\.subnetId)) : AWSInventory.filter("vpc-id", id)
        let seen = try? await aws.pages(EC2.DescribeNetworkInterfacesRequest(filters: [place]))
        return (seen ?? []).flatMap(\.networkInterfaces).map { interface in
            [interface.networkInterfaceId, interface.description].compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: " ")
        }.sorted()
    }
}
