import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Creates the security groups with the desired rules, and removes Slipway's obsolete rules.
    func groups(_ vpc: String) async throws {
        var ids: [MachineRole: String] = [:]
        for (role, group) in found.groups { ids[role] = group.groupId }
        try await withThrowingTaskGroup(of: (MachineRole, String).self) { tasks in
            for role in desired.roles where ids[role] == nil {
                tasks.addTask { (role, try await group(role, vpc)) }
            }
            for try await (role, id) in tasks { ids[role] = id }
        }
        let all = ids
        try await all.keys.concurrentForEach { try await rules($0, all) }
    }

    private func group(_ role: MachineRole, _ vpc: String) async throws -> String {
        let name = names.group(role)
        let there = [AWSInventory.filter("vpc-id", vpc), AWSInventory.filter("group-name", name)]
        var tags = tags(name)
        if role == .controlPlane, let shared = SharedSubnets(desired) {
            tags[AWSTags.sharedSubnets] = shared.tag
            // Needed on delete, to remove pod routes from shared route tables.
            tags[ClusterModel.Tag.podCIDR] = "\(request.podCIDR)"
        }
        if role == .worker { tags[AWSTags.debian] = "\(AWSImage.debianRelease)" }
        if role == .worker, !desired.tags.isEmpty { tags[AWSTags.ownKeys] = TrackedList(Array(desired.tags.keys)).ec2Text }
        if role == .worker, !desired.poolTags.isEmpty { tags[AWSTags.poolTags] = TrackedList(desired.poolTagList).ec2Text }
        for (kind, ids) in desired.ownGroups where role == .worker { tags[AWSTags.ownGroups(kind)] = TrackedList(ids).ec2Text }
        let all = tags
        return try await cloud.once(
            find: { try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: there)).flatMap(\.securityGroups).first?.groupId },
            make: {
                try await $0.send(
                    EC2.CreateSecurityGroupRequest(
                        description: "Machines of the cluster \(request.cluster.name): \(role.groupName)", groupName: name,
                        tagSpecifications: [AWSTags.spec("security-group", all)], vpcId: vpc)
                ).groupId
            })
    }

    /// Adds rules before removing any, so that allowed traffic is never blocked in between.
    private func rules(_ role: MachineRole, _ groups: [MachineRole: String]) async throws {
        guard let id = groups[role] else { return }
        let wanted = desired.rules.filter { $0.group == role }
        // A new group already allows all outbound traffic.
        let existing =
            found.groups[role].map { found.allRules(of: $0, role) }
            ?? wanted.filter { $0.direction == .egress && $0.purpose == SecurityRule.egressPurpose }
        let missing = wanted.filter { rule in !existing.contains { $0.part == rule.part } }
        let surplus = existing.filter(\.isOurs).filter { rule in !wanted.contains { $0.part == rule.part } }
        for (direction, rules) in Dictionary(grouping: missing, by: \.direction).sorted(by: { $0.key.rawValue > $1.key.rawValue }) {
            try await cloud.change(rules.compactMap { $0.permission(groups) }, unlessDone: "InvalidPermission.Duplicate") { permissions in
                if direction == .ingress {
                    _ = try await aws.send(EC2.AuthorizeSecurityGroupIngressRequest(groupId: id, ipPermissions: permissions))
                } else {
                    _ = try await aws.send(EC2.AuthorizeSecurityGroupEgressRequest(groupId: id, ipPermissions: permissions))
                }
            }
        }
        for (direction, rules) in Dictionary(grouping: surplus, by: \.direction) {
            try await cloud.change(rules.compactMap { $0.permission(groups) }, unlessDone: "InvalidPermission.NotFound") { permissions in
                if direction == .ingress {
                    _ = try await aws.send(EC2.RevokeSecurityGroupIngressRequest(groupId: id, ipPermissions: permissions))
                } else {
                    _ = try await aws.send(EC2.RevokeSecurityGroupEgressRequest(groupId: id, ipPermissions: permissions))
                }
            }
        }
    }
}

extension AWSCloud {
    /// Sends a group's rules in one request. EC2 rejects the whole request with `code` if one rule is already in the desired state, so they
    /// are then sent one by one.
    func change(_ rules: [EC2.IpPermission], unlessDone code: String, _ send: ([EC2.IpPermission]) async throws -> Void) async throws {
        do {
            try await send(rules)
        } catch let error as AWSError where error.code == code {
            guard rules.count > 1 else { return }
            for rule in rules { try await unlessDone(code) { try await send([rule]) } }
        }
    }
}

extension SecurityRule {
    /// Returns the rule in EC2's format, or nil while its peer's group doesn't exist.
    func permission(_ groups: [MachineRole: String]) -> EC2.IpPermission? {
        let description = SecurityRule.mark + purpose
        // For ICMP the "ports" are type and code, -1 for all.
        var permission = EC2.IpPermission(fromPort: port, ipProtocol: ipProtocol, toPort: port)
        if ipProtocol == "icmp" {
            permission.fromPort = port ?? -1
            permission.toPort = code ?? -1
        }
        switch peer {
        case .range(let range): permission.ipRanges = [EC2.IpRange(cidrIp: "\(range)", description: description)]
        case .prefixList(let id): permission.prefixListIds = [EC2.PrefixListId(description: description, prefixListId: id)]
        case .group(let role):
            guard let id = groups[role] else { return nil }
            permission.userIdGroupPairs = [EC2.UserIdGroupPair(description: description, groupId: id)]
        }
        return permission
    }
}
