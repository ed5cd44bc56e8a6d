import AWSAPI
import AWSRequests
import ClusterModel

/// What others have made for a cluster and would leave behind: its controllers for Services, and GuardDuty for its VPC.
///
/// Controllers tag by the cluster's name, which a second cluster in the same VPC may have, too. So the name is never enough: a thing
/// also has the uid, or is where only this cluster can have put it, or the cluster's own security groups let it in.
struct Leftovers: Sendable {
    var loadBalancers: [FoundBalancer] = []
    var groups: [EC2.SecurityGroup] = []
    /// GuardDuty's, by id.
    var endpoints: [String] = []
    /// What GuardDuty has made for these.
    var endpointGroups: [EC2.SecurityGroup] = []
    /// What has the cluster's name and nothing else that speaks for it, in words. It stays.
    var doubtful: [String] = []

    /// What goes, in words.
    var words: [String] {
        let ofEndpoints: [String] = endpoints.map { "VPC endpoint \($0)" }
        let ofGroups: [String] = (groups + endpointGroups).map(\.words)
        return loadBalancers.map(\.words) + ofEndpoints + ofGroups
    }

    /// What stays, in a sentence; none when nothing does.
    var doubts: [String] {
        guard !doubtful.isEmpty else { return [] }
        return ["these stay, as they carry the cluster's name and may be another cluster's: \(doubtful.joined(separator: ", "))"]
    }

    static func read(_ cluster: ClusterIdentity, _ found: AWSInventory, _ aws: AWSAccount) async throws -> Leftovers {
        guard let vpc = found.vpc?.vpcId else { return Leftovers() }
        let inside = [AWSInventory.filter("vpc-id", vpc)]
        async let current = FoundBalancer.current(in: vpc, aws)
        async let classic = FoundBalancer.classic(in: vpc, aws)
        let groups = try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: inside)).flatMap(\.securityGroups)
        let balancers = try await current + classic
        var hasNeighbours = found.sharesVPC
        if !hasNeighbours { hasNeighbours = try await hasMachinesOfOthers(inside, besides: cluster, aws) }
        var left = Evidence(cluster: cluster, found: found, allGroups: groups, hasNeighbours: hasNeighbours).sift(balancers)
        guard !hasNeighbours else { return left }
        // GuardDuty adds these to every VPC with a machine that it watches, and does not always take them away.
        let endpoints = try await aws.pages(EC2.DescribeVpcEndpointsRequest(filters: inside)).flatMap(\.vpcEndpoints)
        left.endpoints = endpoints.filter { isGuardDutys($0.tags) && $0.state?.lowercased() != "deleted" }.compactMap(\.vpcEndpointId)
        left.endpointGroups = groups.filter { isGuardDutys($0.tags) }
        return left
    }

    /// Others may have moved into a VPC that was made for the cluster. It stays then, and GuardDuty still watches them.
    private static func hasMachinesOfOthers(_ inside: [EC2.Filter], besides cluster: ClusterIdentity, _ aws: AWSAccount) async throws
        -> Bool
    {
        let living = try await aws.instances(inside).filter { $0.status != .terminated }
        return living.contains { AWSTags.read($0.tags)[ClusterModel.Tag.clusterUID] != cluster.uid }
    }

    private static func isGuardDutys(_ tags: [EC2.Tag]) -> Bool { AWSTags.read(tags)["GuardDutyManaged"] == "true" }
}

/// What tells the cluster's things from those of a namesake.
private struct Evidence {
    let cluster: ClusterIdentity
    let found: AWSInventory
    /// Of the whole VPC.
    let allGroups: [EC2.SecurityGroup]
    /// The VPC is somebody else's, or has machines of others.
    let hasNeighbours: Bool

    func sift(_ balancers: [FoundBalancer]) -> Leftovers {
        let forAPI = Set(found.loadBalancers.values.compactMap { $0.loadBalancer?.loadBalancerArn })
        var left = Leftovers()
        var usedByOthers: Set<String> = []
        for balancer in balancers where !forAPI.contains(balancer.arn ?? "") {
            if isCandidate(balancer.tags), owns(balancer) {
                left.loadBalancers.append(balancer)
                continue
            }
            usedByOthers.formUnion(balancer.groups)
            if isCandidate(balancer.tags) { left.doubtful.append(balancer.words) }
        }
        let used = admittedGroups.union(left.loadBalancers.flatMap(\.groups)).subtracting(usedByOthers)
        for group in namedGroups where isCandidate(AWSTags.read(group.tags)) {
            let hasUID = AWSTags.read(group.tags)[ClusterModel.Tag.clusterUID] == cluster.uid
            let isUsed = group.isOfController && used.contains(group.groupId ?? "")
            if hasUID || isUsed || (isAlone && !hasNeighbours) { left.groups.append(group) } else { left.doubtful.append(group.words) }
        }
        return left
    }

    /// It has the cluster's name, and no other cluster's uid.
    private func isCandidate(_ tags: [String: String]) -> Bool {
        AWSTags.claim(tags, for: cluster.name) && (tags[ClusterModel.Tag.clusterUID] ?? cluster.uid) == cluster.uid
    }

    private func owns(_ balancer: FoundBalancer) -> Bool {
        if balancer.tags[ClusterModel.Tag.clusterUID] == cluster.uid { return true }
        if admittedNames.contains(balancer.name) || !admittedGroups.isDisjoint(with: balancer.groups) { return true }
        // A namesake's controller finds subnets by the name, and so may have chosen this cluster's.
        guard isAlone else { return false }
        return !hasNeighbours || Set(balancer.subnets).isSubset(of: found.ownSubnets.compactMap(\.subnetId))
    }

    /// Those with the cluster's name, but for the groups of its machines.
    private var namedGroups: [EC2.SecurityGroup] {
        let own = Set(found.groups.values.compactMap(\.groupId))
        return allGroups.filter { !own.contains($0.groupId ?? "") && AWSTags.claim(AWSTags.read($0.tags), for: cluster.name) }
    }

    /// No namesake has a group for machines in the VPC.
    private var isAlone: Bool {
        !namedGroups.contains { group in
            if let uid = AWSTags.read(group.tags)[ClusterModel.Tag.clusterUID] { return uid != cluster.uid }
            return hasNeighbours && !group.isOfController
        }
    }

    private var rules: [EC2.IpPermission] { found.groups.values.flatMap(\.ipPermissions) }

    /// The cloud controller lets a network load balancer in to the machines by rules that it describes with the balancer's name.
    private var admittedNames: Set<String> {
        let descriptions: [String] = rules.flatMap(\.ipRanges).compactMap(\.description)
        let marked = descriptions.filter { $0.hasPrefix("kubernetes.io/rule/nlb/") }
        return Set(marked.compactMap { $0.split(separator: "=").last }.map { String($0) })
    }

    /// It lets a classic one in by a group that it has made for that one alone.
    private var admittedGroups: Set<String> {
        let admitted = Set(rules.flatMap(\.userIdGroupPairs).compactMap(\.groupId))
        return admitted.intersection(namedGroups.filter { $0.groupName?.hasPrefix("k8s-elb-") == true }.compactMap(\.groupId))
    }
}

extension FoundBalancer {
    var words: String { "load balancer \(name)" }
}

extension EC2.SecurityGroup {
    var words: String { "security group \(groupName ?? groupId ?? "")" }
    /// Both controllers call theirs so.
    fileprivate var isOfController: Bool { groupName?.hasPrefix("k8s-") == true }
}
