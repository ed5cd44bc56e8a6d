import AWSAPI
import AWSRequests
import ClusterModel

/// An existing VPC that the cluster uses but doesn't own.
enum SharedVPC {
    static let gatewayHint: Advice = "attach one: machines have public addresses, and download what they need from the internet"

    /// Returns the VPC and its attached internet gateway. Each is nil if it doesn't exist.
    static func read(_ id: String, _ aws: AWSAccount) async throws -> (vpc: EC2.Vpc?, gateway: EC2.InternetGateway?) {
        try await withChildTasks { tasks in
            let vpc = tasks.start {
                try await AWSInventory.missing("InvalidVpcID.NotFound") {
                    try await aws.pages(EC2.DescribeVpcsRequest(vpcIds: [id])).flatMap(\.vpcs).first
                }
            }
            let attached = [AWSInventory.filter("attachment.vpc-id", id)]
            let gateway = tasks.start {
                try await aws.pages(EC2.DescribeInternetGatewaysRequest(filters: attached)).flatMap(\.internetGateways).first
            }
            return (try await vpc.value, try await gateway.value)
        }
    }

    /// Returns the reasons that the cluster's subnets can't be created in the VPC, if any.
    /// - Parameters:
    ///   - ranges: the VPC's CIDR blocks.
    ///   - subnets: the ranges of the VPC's existing subnets by ID, excluding the cluster's own.
    static func problems(
        _ desired: DesiredAWSNetwork, id: String, ranges: [IPv4CIDR], subnets: [String: IPv4CIDR], hasGateway: Bool, podCIDR: IPv4CIDR
    ) -> [String] {
        var problems: [String] = []
        if !ranges.contains(where: { $0.contains(desired.vpcCIDR) }) {
            problems.append(
                "vpcCIDR \(desired.vpcCIDR) is not within \(id), which has \(ranges.map { "\($0)" }.joined(separator: ", "))")
        }
        for range in ranges where range.overlaps(podCIDR) { problems.append("the pod range \(podCIDR) overlaps \(id), \(range)") }
        for wanted in desired.subnets {
            guard case .own(let cidr) = wanted.place else { continue }
            for (other, range) in subnets.sorted(by: { $0.key < $1.key }) where range.overlaps(cidr) {
                problems.append("the subnet of \(wanted.zone), \(cidr), would overlap \(other), \(range)")
            }
        }
        if !hasGateway, !desired.sharesSubnets { problems.append("\(id) has no internet gateway (\(gatewayHint.text))") }
        return problems
    }
}

extension AWSCloud {
    /// Returns the problems with the shared VPC and subnets that the spec names, if any.
    func sharedVPCProblems(_ cluster: Cluster) async throws -> [String] {
        // This fails only for a zone that doesn't exist, which is reported separately.
        guard let desired = try? DesiredAWSNetwork(cluster.spec), let id = desired.sharedVPC else { return [] }
        return try await withChildTasks { tasks in
            let its = tasks.start { try await SharedVPC.read(id, self.aws) }
            let others = tasks.start { desired.sharesSubnets ? [:] : try await self.ranges(in: id, besides: cluster.name) }
            let unfit = tasks.start {
                try await SharedSubnets(desired).asyncMap { try await self.sharedSubnetsProblems($0, desired, cluster) }
            }
            let (found, gateway) = try await its.value
            guard let vpc = found else { return ["\(aws.region) has no VPC \(id)"] }
            let ranges = Set([vpc.cidrBlock].compactMap { $0 } + vpc.cidrBlockAssociationSet.compactMap(\.cidrBlock))
            let foreign = await ownerProblems(vpc)
            let ofSubnets = try await unfit.value ?? []
            return foreign + ofSubnets
                + SharedVPC.problems(
                    desired, id: id, ranges: ranges.sorted().compactMap { IPv4CIDR($0) }, subnets: try await others.value,
                    hasGateway: gateway != nil, podCIDR: cluster.spec.network.podCIDR)
        }
    }

    /// Reports a VPC that another account owns, where machines can be launched but pod routes can't be added. STS errors are ignored:
    /// nothing else needs STS, and a network without internet access may not reach it.
    private func ownerProblems(_ vpc: EC2.Vpc) async -> [String] {
        guard let owner = vpc.ownerId, let own = try? await caller().account, owner != own else {
            return []
        }
        return [
            "\(vpc.vpcId ?? "the VPC") belongs to the account \(owner), not to \(own), and only its owner can add the routes to pods: "
                + "use credentials of that account, or a VPC of this one"
        ]
    }

    /// Returns the ranges of a VPC's subnets by ID, excluding the cluster's own.
    private func ranges(in vpc: String, besides cluster: String) async throws -> [String: IPv4CIDR] {
        let inside = [AWSInventory.filter("vpc-id", vpc)]
        let subnets = try await aws.pages(EC2.DescribeSubnetsRequest(filters: inside)).flatMap(\.subnets)
        return subnets.reduce(into: [:]) { ranges, subnet in
            guard let id = subnet.subnetId, AWSTags.read(subnet.tags)[ClusterModel.Tag.cluster] != cluster else { return }
            ranges[id] = subnet.cidrBlock.flatMap { IPv4CIDR($0) }
        }
    }

    private func sharedSubnetsProblems(_ shared: SharedSubnets, _ desired: DesiredAWSNetwork, _ cluster: Cluster) async throws -> [String] {
        let own = [AWSInventory.filter("tag:\(ClusterModel.Tag.cluster)", cluster.name)]
        return try await withChildTasks { tasks in
            let instances = tasks.start { try await self.aws.instances(own) }
            let found = try await SharedSubnets.read(shared.all, vpc: desired.sharedVPC ?? "", aws)
            let ours = Set(try await instances.value.compactMap(\.instanceId))
            let blackholes = found.tables.values.flatMap(\.routes).filter { $0.state == "blackhole" && !ours.contains($0.instanceId ?? "") }
            let stopped = try await SharedSubnets.existingInstances(behind: blackholes, aws)
            return SharedSubnets.problems(desired, found, podCIDR: cluster.spec.network.podCIDR, instances: ours, stopped: stopped)
        }
    }
}
