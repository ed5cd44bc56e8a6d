import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Ensures the subnets and returns their IDs by purpose and zone.
    func subnets(_ vpc: String) async throws -> [AWSSubnetUse: [String: String]] {
        try await withThrowingTaskGroup(of: (DesiredAWSNetwork.Subnet, String).self) { tasks in
            for wanted in desired.subnets { tasks.addTask { (wanted, try await subnet(wanted, vpc)) } }
            return try await tasks.reduce(into: [:]) { $0[$1.0.use, default: [:]][$1.0.zone] = $1.1 }
        }
    }

    private func subnet(_ wanted: DesiredAWSNetwork.Subnet, _ vpc: String) async throws -> String {
        guard case .own(let cidr) = wanted.place else { return wanted.sharedID ?? "" }
        let roles = balancerRoles(wanted.use)
        if let known = found.subnets(for: wanted.use).first(where: { $0.availabilityZone == wanted.zone }), let id = known.subnetId {
            // Older releases didn't add these tags to public subnets.
            let present = AWSTags.read(known.tags)
            if roles.keys.allSatisfy({ present[$0] == nil }) {
                _ = try await aws.send(EC2.CreateTagsRequest(resources: [id], tags: AWSTags.ec2(roles)))
            }
            return id
        }
        let there = [AWSInventory.filter("vpc-id", vpc), AWSInventory.filter("cidr-block", "\(cidr)")]
        let suffix = wanted.use == .edge ? "-public" : ""
        var tags = tags("slipway-\(request.cluster.name)-\(wanted.zone)\(suffix)")
        if desired.isPrivate { tags[AWSTags.subnet] = wanted.use.rawValue }
        let all = tags.merging(roles) { _, role in role }
        return try await cloud.once(
            find: { try await aws.pages(EC2.DescribeSubnetsRequest(filters: there)).flatMap(\.subnets).first?.subnetId },
            make: {
                try await $0.send(
                    EC2.CreateSubnetRequest(
                        availabilityZone: wanted.zone, cidrBlock: "\(cidr)", tagSpecifications: [AWSTags.spec("subnet", all)],
                        vpcId: vpc)
                ).subnet?.subnetId
            })
    }

    /// Returns the tags that controllers use to choose subnets for load balancers. Without them, other tagged subnets are preferred.
    private func balancerRoles(_ use: AWSSubnetUse) -> [String: String] {
        let outside = "kubernetes.io/role/elb"
        let inside = "kubernetes.io/role/internal-elb"
        guard desired.isPrivate else { return [outside: "1", inside: "1"] }
        return use == .edge ? [outside: "1"] : [inside: "1"]
    }

    /// Updates the shared-subnets tag when a zone is added. A new security group is created with the tag.
    func recordSharedSubnets() async throws {
        guard let shared = SharedSubnets(desired), let group = found.groups[.controlPlane], found.sharedSubnets != shared else { return }
        _ = try await aws.send(
            EC2.CreateTagsRequest(resources: [group.groupId ?? ""], tags: AWSTags.ec2([AWSTags.sharedSubnets: shared.tag])))
    }

    // MARK: Route tables

    /// Ensures the route tables and their default routes. Pod routes are added elsewhere.
    func routeTables(
        _ vpc: String, subnets: [AWSSubnetUse: [String: String]], gateway: String, natGateways: [String: String]
    ) async throws {
        let associated = found.tableOfSubnet
        try await desired.tables.concurrentForEach { kind in
            let ids = desired.subnets.filter { desired.table(of: $0) == kind }.compactMap { subnets[$0.use]?[$0.zone] }
            let id = try await routeTable(kind, vpc)
            for subnet in ids where associated[subnet] != kind { try await associate(subnet, id) }
            var defaultRoute = EC2.CreateRouteRequest(destinationCidrBlock: "\(IPv4CIDR.everywhere)", routeTableId: id)
            if case .nat(let zone) = kind { defaultRoute.natGatewayId = natGateways[zone] } else { defaultRoute.gatewayId = gateway }
            try await setDefaultRoute(kind, by: defaultRoute)
        }
    }

    private func routeTable(_ kind: AWSRouteTable, _ vpc: String) async throws -> String {
        if let id = found.routeTables[kind]?.routeTableId { return id }
        var wanted = [AWSInventory.owned(request.cluster)]
        var tags = tags("slipway-\(request.cluster.name)")
        if kind != .main {
            tags["Name"] = "slipway-\(request.cluster.name)-\(kind.text.replacing(" ", with: "-"))"
            tags[AWSTags.routeTable] = kind.text
            wanted.append(AWSInventory.filter("tag:\(AWSTags.routeTable)", kind.text))
        }
        let all = tags
        let there = wanted
        return try await cloud.once(
            find: { try await aws.pages(EC2.DescribeRouteTablesRequest(filters: there)).flatMap(\.routeTables).first?.routeTableId },
            make: {
                try await $0.send(EC2.CreateRouteTableRequest(tagSpecifications: [AWSTags.spec("route-table", all)], vpcId: vpc))
                    .routeTable?.routeTableId
            })
    }

    /// Associates a subnet with a table, first disassociating it from any other table of the cluster.
    private func associate(_ subnet: String, _ table: String) async throws {
        let old = found.routeTables.values.flatMap(\.associations).filter { $0.subnetId == subnet && $0.main != true }
        for association in old {
            try await cloud.unlessDone("InvalidAssociationID.NotFound") {
                _ = try await aws.send(EC2.DisassociateRouteTableRequest(associationId: association.routeTableAssociationId))
            }
        }
        try await cloud.unlessDone("Resource.AlreadyAssociated") {
            _ = try await aws.send(EC2.AssociateRouteTableRequest(routeTableId: table, subnetId: subnet))
        }
    }

    private func setDefaultRoute(_ kind: AWSRouteTable, by defaultRoute: EC2.CreateRouteRequest) async throws {
        let known = found.routeTables[kind]?.routes.first(where: \.isDefault)
        if known == nil {
            try await cloud.unlessDone("RouteAlreadyExists") { _ = try await aws.send(defaultRoute) }
        } else if known?.gatewayId != defaultRoute.gatewayId || known?.natGatewayId != defaultRoute.natGatewayId
            || known?.state == "blackhole"
        {
            _ = try await aws.send(
                EC2.ReplaceRouteRequest(
                    destinationCidrBlock: defaultRoute.destinationCidrBlock, gatewayId: defaultRoute.gatewayId,
                    natGatewayId: defaultRoute.natGatewayId,
                    routeTableId: defaultRoute.routeTableId))
        }
    }
}
