import AWSRequests
import ClusterModel

extension AWSInventory {
    /// The network's observed parts, keyed like `DesiredAWSNetwork.parts`.
    var parts: [String: String] {
        var parts: [String: String] = [:]
        let tables = tableOfSubnet
        if profiles[.controlPlane] != nil { parts[AWSNetworkPart.permissions] = AWSNetworkPart.permitted(permitted) }
        if hasOutdatedPolicies { parts[AWSNetworkPart.outdatedPolicies] = "present" }
        if let id = vpc?.vpcId, let cidr = vpc?.cidrBlock { parts[AWSNetworkPart.vpc] = sharesVPC ? AWSNetworkPart.shared(id) : cidr }
        for subnet in subnets {
            guard let zone = subnet.availabilityZone, let cidr = subnet.cidrBlock else { continue }
            let id = subnet.subnetId ?? ""
            let use = use(of: subnet)
            guard sharedSubnets?.use(of: id) == nil else {
                parts[AWSNetworkPart.subnet(zone, use)] = AWSNetworkPart.shared(id)
                continue
            }
            // Check only the kind of table. The desired network decides between one per zone and one for all zones.
            let fits = tables[id].map { use == .edge ? $0 == .edge : $0 != .edge } ?? false
            parts[AWSNetworkPart.subnet(zone, use)] = fits ? cidr : "\(cidr), without its route table"
        }
        for zone in Set(natGateways.compactMap(\.zone)) {
            parts[AWSNetworkPart.nat(zone)] = natGateway(zone)?.state ?? natGateways.first { $0.zone == zone }?.state
        }
        if sharedSubnets == nil, gateway?.attachments.contains(where: { $0.vpcId == vpc?.vpcId }) == true {
            parts[AWSNetworkPart.gateway] = "attached"
        }
        for table in routeTables.keys where !table.isShared { parts[AWSNetworkPart.defaultRoute(table)] = target(of: table) }
        for (role, group) in groups {
            parts[AWSNetworkPart.group(role)] = "present"
            for rule in allRules(of: group, role) { parts[rule.part] = rule.isOurs ? rule.purpose : AWSNetworkPart.foreignRule }
        }
        for (role, profile) in profiles where !profile.roles.isEmpty { parts[AWSNetworkPart.profile(role)] = "present" }
        for (suffix, loadBalancer) in loadBalancers {
            if let created = loadBalancer.loadBalancer {
                parts[AWSNetworkPart.loadBalancer(suffix)] = created.availabilityZones.compactMap(\.zoneName).sorted().joined(
                    separator: ", ")
            }
            if let group = loadBalancer.group?.targetGroupArn, loadBalancer.listener?.targets.contains(group) == true {
                parts[AWSNetworkPart.listener(suffix)] = "tcp \(NodePorts.api)"
            }
        }
        if let dns { parts[AWSNetworkPart.record(dns.record.name)] = condition(of: dns) }
        for (role, profile) in profiles { parts[AWSNetworkPart.ownPermissions(role)] = profile.nodePermissions.part }
        for (key, value) in ownTags { parts[AWSNetworkPart.ownTag(key)] = value }
        for (pool, fingerprint) in poolTagFingerprints { parts[AWSNetworkPart.ownTags(of: pool)] = fingerprint }
        for (role, profile) in profiles { parts[AWSNetworkPart.ownBoundary(role)] = profile.boundary }
        for role in MachineRole.nodeRoles { parts[AWSNetworkPart.ownGroups(role)] = trackedList(AWSTags.ownGroups(role)).part }
        for (role, profile) in profiles { parts[AWSNetworkPart.ownPolicies(role)] = profile.ownPolicies.part }
        return parts
    }

    /// The API record stored in the network's tags.
    var apiRecord: APIRecord? { AWSTags.read(home?.tags ?? [])[APIRecord.tag].flatMap(APIRecord.init(tag:)) }

    /// Describes the record's state, or returns nil if it is missing or belongs to another owner.
    private func condition(of sets: RecordSets) -> String? {
        let uid = AWSTags.read(home?.tags ?? [])[Tag.clusterUID]
        guard let owner = sets.owner, owner.uid == uid else { return nil }
        return sets.points(to: loadBalancers[sets.record.suffix]?.loadBalancer) ? AWSNetworkPart.pointsToAPI : "points elsewhere"
    }

    /// Returns the group's rules, including those that Slipway didn't create.
    func allRules(of group: EC2.SecurityGroup, _ role: MachineRole) -> [SecurityRule] {
        let roles = Dictionary(
            groups.compactMap { role, group in group.groupId.map { ($0, role) } }, uniquingKeysWith: { first, _ in first })
        return group.ipPermissions.flatMap { $0.rules(role, .ingress, groups: roles) }
            + group.ipPermissionsEgress.flatMap { $0.rules(role, .egress, groups: roles) }
    }
}

extension SecurityRule {
    /// True if Slipway created the rule. Only its rules have a purpose.
    var isOurs: Bool { !purpose.isEmpty }
}

extension EC2.Route {
    var isDefault: Bool { destinationCidrBlock == "\(IPv4CIDR.everywhere)" }
}

extension ELBv2.Listener {
    /// The target groups that the listener forwards to.
    var targets: [String] {
        defaultActions.flatMap { action in
            [action.targetGroupArn].compactMap { $0 } + (action.forwardConfig?.targetGroups.compactMap(\.targetGroupArn) ?? [])
        }
    }
}

extension EC2.IpPermission {
    /// Returns one rule per peer.
    func rules(_ role: MachineRole, _ direction: SecurityRule.Direction, groups: [String: MachineRole]) -> [SecurityRule] {
        let name = ipProtocol ?? "-1"
        let isICMP = name == "icmp"
        // Slipway never creates port ranges.
        guard isICMP || fromPort == toPort else { return [] }
        // For ICMP the "ports" are type and code, -1 for all.
        let port = fromPort == -1 ? nil : fromPort
        let code = isICMP && toPort != -1 ? toPort : nil
        func rule(_ peer: SecurityRule.Peer, _ description: String?) -> SecurityRule {
            var purpose = ""
            if let description, description.hasPrefix(SecurityRule.mark) {
                purpose = String(description.dropFirst(SecurityRule.mark.count))
            } else if direction == .egress, name == "-1", peer == .range(.everywhere) {
                // AWS adds this rule to every new group, without a description.
                purpose = SecurityRule.egressPurpose
            }
            return SecurityRule(group: role, direction: direction, ipProtocol: name, port: port, code: code, peer: peer, purpose: purpose)
        }
        let ranges = ipRanges.compactMap { range in
            range.cidrIp.flatMap { IPv4CIDR($0) }.map { rule(.range($0), range.description) }
        }
        let pairs = userIdGroupPairs.compactMap { pair in
            pair.groupId.flatMap { groups[$0] }.map { rule(.group($0), pair.description) }
        }
        let lists = prefixListIds.compactMap { list in
            list.prefixListId.map { rule(.prefixList($0), list.description) }
        }
        return ranges + pairs + lists
    }
}
