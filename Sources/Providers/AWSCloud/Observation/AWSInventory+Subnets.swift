import AWSRequests
import ClusterModel

extension AWSInventory {
    /// Returns a subnet's purpose. An untagged subnet of the cluster is for machines.
    func use(of subnet: EC2.Subnet) -> AWSSubnetUse {
        sharedSubnets?.use(of: subnet.subnetId ?? "")
            ?? AWSTags.read(subnet.tags)[AWSTags.subnet].flatMap(AWSSubnetUse.init(rawValue:)) ?? .machines
    }

    func subnets(for use: AWSSubnetUse) -> [EC2.Subnet] { subnets.filter { self.use(of: $0) == use } }

    var ownSubnets: [EC2.Subnet] { subnets.filter { sharedSubnets?.use(of: $0.subnetId ?? "") == nil } }
    var ownTables: [EC2.RouteTable] { routeTables.filter { !$0.key.isShared }.map(\.value) }
    var sharedTables: [EC2.RouteTable] { routeTables.filter(\.key.isShared).map(\.value) }

    /// True if nodes have no public addresses.
    var isPrivate: Bool { sharedSubnets?.isPrivate ?? subnets.contains { use(of: $0) == .edge } }

    /// The route tables of the machines' subnets.
    var machineTables: [EC2.RouteTable] { routeTables.filter { $0.key != .edge }.map(\.value) }

    /// The associated route table, by subnet ID.
    var tableOfSubnet: [String: AWSRouteTable] {
        var tables: [String: AWSRouteTable] = [:]
        for (kind, table) in routeTables { for id in table.associations.compactMap(\.subnetId) { tables[id] = kind } }
        return tables
    }

    /// Returns the zone's pending or available NAT gateway.
    func natGateway(_ zone: String) -> EC2.NatGateway? {
        natGateways.first { $0.works && $0.zone == zone }
    }

    /// Returns the name of the network part that a table's default route points to, or nil if there is no such route or part.
    func target(of table: AWSRouteTable) -> String? {
        guard let route = routeTables[table]?.routes.first(where: \.isDefault) else { return nil }
        if let id = route.gatewayId, id == gateway?.internetGatewayId { return AWSNetworkPart.gateway }
        guard let id = route.natGatewayId else { return nil }
        return natGateways.first { $0.works && $0.natGatewayId == id }?.zone.map(AWSNetworkPart.nat)
    }
}

extension EC2.NatGateway {
    /// True if the gateway is pending or available.
    var works: Bool { ["pending", "available"].contains(state ?? "") }
    var zone: String? { AWSTags.read(tags)[AWSTags.nat] }
}

extension EC2.Address {
    var natZone: String? { AWSTags.read(tags)[AWSTags.nat] }
}
