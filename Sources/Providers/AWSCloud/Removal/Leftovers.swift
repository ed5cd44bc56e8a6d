import AWSAPI
import AWSRequests
import ClusterModel

/// Resources that other software created for a cluster and would leave behind: controllers for Services, and GuardDuty for the VPC.
///
/// Controllers tag by cluster name, which another cluster in the same VPC may share, so the name alone never proves ownership. A resource
/// must also have the uid, be located where only this cluster could have put it, or be allowed in by the cluster's own security groups.
struct Leftovers: Sendable {
    var loadBalancers: [DiscoveredLoadBalancer] = []
    var targetGroups: [DiscoveredTargetGroup] = []
    var groups: [EC2.SecurityGroup] = []
    /// IDs of GuardDuty's VPC endpoints.
    var endpoints: [String] = []
    /// The security groups that GuardDuty created for its endpoints.
    var endpointGroups: [EC2.SecurityGroup] = []
    /// Descriptions of resources that have the cluster's name but no other proof of ownership. They are kept.
    var ambiguous: [String] = []
    /// Descriptions of unrelated resources in the cluster's own VPC. They are kept, and block the VPC's deletion.
    var foreign: [String] = []

    /// Descriptions of the resources to delete.
    var words: [String] {
        let ofEndpoints: [String] = endpoints.map { "VPC endpoint \($0)" }
        let ofGroups: [String] = (groups + endpointGroups).map(\.words)
        let ofBalancers: [String] = loadBalancers.map(\.words) + targetGroups.map(\.words)
        return ofBalancers + ofEndpoints + ofGroups
    }

    /// A warning that lists the resources that are kept, if any.
    var doubts: [String] {
        guard !ambiguous.isEmpty else { return [] }
        return ["these stay, as they carry the cluster's name and may be another cluster's: \(ambiguous.joined(separator: ", "))"]
    }

    static func read(_ cluster: ClusterIdentity, _ found: AWSInventory, _ aws: AWSAccount) async throws -> Leftovers {
        guard let vpc = found.vpc?.vpcId else { return Leftovers() }
        let inside = [AWSInventory.filter("vpc-id", vpc)]
        return try await withChildTasks { tasks in
            let current = tasks.start { try await DiscoveredLoadBalancer.current(in: vpc, aws) }
            let classic = tasks.start { try await DiscoveredLoadBalancer.classic(in: vpc, aws) }
            let targets = tasks.start { try await DiscoveredTargetGroup.all(in: vpc, aws) }
            let groups = try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: inside)).flatMap(\.securityGroups)
            let balancers = try await current.value + classic.value
            let instances: [String] = found.sharesVPC ? [] : try await foreignInstances(inside, besides: cluster, aws)
            let hasNeighbours = found.sharesVPC || !instances.isEmpty
            let evidence = Evidence(cluster: cluster, found: found, allGroups: groups, hasNeighbours: hasNeighbours)
            var left = evidence.sift(balancers, try await targets.value)
            if !found.sharesVPC { left.foreign = instances.map { "instance \($0)" } + evidence.unrelated(balancers) }
            guard !hasNeighbours else { return left }
            // GuardDuty adds these to every VPC with a monitored instance, and doesn't always remove them.
            let endpoints = try await aws.pages(EC2.DescribeVpcEndpointsRequest(filters: inside)).flatMap(\.vpcEndpoints)
            left.endpoints = endpoints.filter { isGuardDutyManaged($0.tags) && $0.state?.lowercased() != "deleted" }.compactMap(
                \.vpcEndpointId)
            left.endpointGroups = groups.filter { isGuardDutyManaged($0.tags) }
            return left
        }
    }

    /// Returns the IDs of the VPC's instances from outside the cluster. They keep the VPC, and GuardDuty still monitors them.
    private static func foreignInstances(_ inside: [EC2.Filter], besides cluster: ClusterIdentity, _ aws: AWSAccount) async throws
        -> [String]
    {
        let living = try await aws.instances(inside).filter { $0.status != .terminated }
        return living.filter { AWSTags.read($0.tags)[ClusterModel.Tag.clusterUID] != cluster.uid }.compactMap(\.instanceId)
    }

    fileprivate static func isGuardDutyManaged(_ tags: [EC2.Tag]) -> Bool { AWSTags.read(tags)["GuardDutyManaged"] == "true" }
}

/// Distinguishes the cluster's resources from those of another cluster with the same name.
private struct Evidence {
    let cluster: ClusterIdentity
    let found: AWSInventory
    /// All security groups in the VPC.
    let allGroups: [EC2.SecurityGroup]
    /// True if the VPC is shared or has instances from outside the cluster.
    let hasNeighbours: Bool

    func sift(_ balancers: [DiscoveredLoadBalancer], _ targetGroups: [DiscoveredTargetGroup]) -> Leftovers {
        let forAPI = Set(found.apiLoadBalancers)
        var left = Leftovers()
        var usedByOthers: Set<String> = []
        for balancer in balancers where !forAPI.contains(balancer.arn ?? "") {
            if isCandidate(balancer.tags), owns(balancer) {
                left.loadBalancers.append(balancer)
                continue
            }
            usedByOthers.formUnion(balancer.groups)
            if isCandidate(balancer.tags) { left.ambiguous.append(balancer.words) }
        }
        sift(targetGroups, among: balancers, into: &left)
        let used = admittedGroups.union(left.loadBalancers.flatMap(\.groups)).subtracting(usedByOthers)
        for group in namedGroups where isCandidate(AWSTags.read(group.tags)) {
            let hasUID = AWSTags.read(group.tags)[ClusterModel.Tag.clusterUID] == cluster.uid
            let isUsed = group.isControllerManaged && used.contains(group.groupId ?? "")
            if hasUID || isUsed || (isAlone && !hasNeighbours) { left.groups.append(group) } else { left.ambiguous.append(group.words) }
        }
        return left
    }

    /// Judges target groups by their own tags. Controllers create them first, so they remain if their load balancer was never created.
    private func sift(_ targetGroups: [DiscoveredTargetGroup], among balancers: [DiscoveredLoadBalancer], into left: inout Leftovers) {
        let forAPI = Set(found.loadBalancers.values.compactMap { $0.group?.targetGroupArn })
        let leaving = Set(left.loadBalancers.compactMap(\.arn))
        // A target group may still name a load balancer that was just deleted.
        let staying = Set(balancers.compactMap(\.arn)).subtracting(leaving)
        for group in targetGroups where !forAPI.contains(group.arn) && isCandidate(group.tags) {
            guard staying.isDisjoint(with: group.loadBalancers) else { continue }
            let hasUID = group.tags[ClusterModel.Tag.clusterUID] == cluster.uid
            if hasUID || !leaving.isDisjoint(with: group.loadBalancers) || (isAlone && !hasNeighbours) {
                left.targetGroups.append(group)
            } else {
                left.ambiguous.append(group.words)
            }
        }
    }

    /// Describes the load balancers and security groups that neither the cluster nor AWS created.
    func unrelated(_ balancers: [DiscoveredLoadBalancer]) -> [String] {
        func isForeign(_ tags: [String: String]) -> Bool { !isCandidate(tags) && tags[ClusterModel.Tag.clusterUID] != cluster.uid }
        let groups = allGroups.filter {
            $0.groupName != "default" && !Leftovers.isGuardDutyManaged($0.tags) && isForeign(AWSTags.read($0.tags))
        }
        return balancers.filter { isForeign($0.tags) }.map(\.words) + groups.map(\.words)
    }

    /// Returns true if the tags have the cluster's name and no other cluster's uid.
    private func isCandidate(_ tags: [String: String]) -> Bool {
        AWSTags.claim(tags, for: cluster.name) && (tags[ClusterModel.Tag.clusterUID] ?? cluster.uid) == cluster.uid
    }

    private func owns(_ balancer: DiscoveredLoadBalancer) -> Bool {
        if balancer.tags[ClusterModel.Tag.clusterUID] == cluster.uid { return true }
        if admittedNames.contains(balancer.name) || !admittedGroups.isDisjoint(with: balancer.groups) { return true }
        // Controllers find subnets by cluster name, so a same-named cluster's controller may have chosen this cluster's subnets.
        guard isAlone else { return false }
        return !hasNeighbours || Set(balancer.subnets).isSubset(of: found.ownSubnets.compactMap(\.subnetId))
    }

    /// Security groups tagged with the cluster's name, except those of its machines.
    private var namedGroups: [EC2.SecurityGroup] {
        let own = Set(found.groups.values.compactMap(\.groupId))
        return allGroups.filter { !own.contains($0.groupId ?? "") && AWSTags.claim(AWSTags.read($0.tags), for: cluster.name) }
    }

    /// True if no other cluster with this name has a machine security group in the VPC.
    private var isAlone: Bool {
        !namedGroups.contains { group in
            if let uid = AWSTags.read(group.tags)[ClusterModel.Tag.clusterUID] { return uid != cluster.uid }
            return hasNeighbours && !group.isControllerManaged
        }
    }

    private var rules: [EC2.IpPermission] { found.groups.values.flatMap(\.ipPermissions) }

    /// Names of network load balancers that may reach the machines. The cloud controller puts each name in its rules' descriptions.
    private var admittedNames: Set<String> {
        let descriptions: [String] = rules.flatMap(\.ipRanges).compactMap(\.description)
        let marked = descriptions.filter { $0.hasPrefix("kubernetes.io/rule/nlb/") }
        return Set(marked.compactMap { $0.split(separator: "=").last }.map { String($0) })
    }

    /// IDs of the groups through which classic load balancers reach the machines. The cloud controller creates one for each.
    private var admittedGroups: Set<String> {
        let admitted = Set(rules.flatMap(\.userIdGroupPairs).compactMap(\.groupId))
        return admitted.intersection(namedGroups.filter { $0.groupName?.hasPrefix("k8s-elb-") == true }.compactMap(\.groupId))
    }
}

extension DiscoveredLoadBalancer {
    var words: String { "load balancer \(name)" }
}

extension DiscoveredTargetGroup {
    var words: String { "target group \(name)" }
}

extension AWSInventory {
    /// The ARNs of the API's load balancers.
    var apiLoadBalancers: [String] { loadBalancers.values.compactMap { $0.loadBalancer?.loadBalancerArn } }
}

extension EC2.SecurityGroup {
    var words: String { "security group \(groupName ?? groupId ?? "")" }
    /// True if the name has the prefix that both controllers use.
    fileprivate var isControllerManaged: Bool { groupName?.hasPrefix("k8s-") == true }
}
