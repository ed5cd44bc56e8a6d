import AWSAPI
import AWSRequests
public import ClusterModel

extension AWSCloud {
    public func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        let cluster = request.cluster
        return try await at(Address(.network, cluster.name), doing: "creating the network") {
            var inventory = try await inventory(cluster)
            // AWS networks never go down, so an existing one is up.
            guard let spec = request.spec else { return try record(inventory, cluster) }
            let desired = try DesiredAWSNetwork(spec)
            if let shared = desired.sharedVPC, inventory.vpc == nil { try await inventory.readShared(shared, aws, cluster) }
            let build = NetworkBuilder(cloud: self, request: request, desired: desired, found: inventory)
            return try record(try await build.complete(), cluster)
        }
    }

    public func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        let address = Address(.network, cluster.name)
        try await at(address, doing: "tagging the network") {
            let id = try await part("network", of: cluster, \.home)
            _ = try await aws.send(EC2.CreateTagsRequest(resources: [id], tags: AWSTags.ec2(tags)))
        }
    }

    static func missing(_ what: String, _ cluster: ClusterIdentity) -> SlipwayError {
        SlipwayError(
            .notFound, at: Address(.network, cluster.name), doing: "looking for the \(what)", cause: "no network has the cluster's tags",
            hint: "run: \(slipway: "update cluster \(cluster.name)")", retry: .transient)
    }

    func record(_ inventory: AWSInventory, _ cluster: ClusterIdentity) throws -> NetworkRecord {
        guard let record = inventory.record else {
            throw SlipwayError(
                .failed, at: Address(.network, cluster.name), doing: "creating the network", cause: "AWS does not show all of it yet",
                hint: "run it again", retry: .transient)
        }
        return record
    }
}

extension AWSInventory {
    /// The network's record, or nil while the VPC or the internal load balancer is missing.
    var record: NetworkRecord? {
        guard let id = vpc?.vpcId, let cidr = vpc?.cidrBlock.flatMap({ IPv4CIDR($0) }),
            let inside = loadBalancers["internal"]?.loadBalancer?.dnsName
        else { return nil }
        return NetworkRecord(
            id: id, cidr: cidr, gateway: cidr.address(at: 1) ?? cidr.base, apiAddress: inside,
            accessAddress: loadBalancers["public"]?.loadBalancer?.dnsName, ids: ids)
    }

    /// Resource IDs and addresses, for users who grant the cluster access to a database's security group or through a firewall.
    private var ids: [String: String] {
        var ids: [String: String] = [:]
        ids[AWSNetworkPart.vpc] = vpc?.vpcId
        ids[AWSNetworkPart.gateway] = gateway?.internetGatewayId
        for subnet in subnets {
            if let zone = subnet.availabilityZone { ids[AWSNetworkPart.subnet(zone, use(of: subnet))] = subnet.subnetId }
        }
        for (role, group) in groups { ids[AWSNetworkPart.group(role)] = group.groupId }
        for (kind, table) in routeTables { ids[AWSNetworkPart.table(kind)] = table.routeTableId }
        for gateway in natGateways where gateway.state == "available" {
            guard let zone = gateway.zone else { continue }
            ids[AWSNetworkPart.nat(zone)] = gateway.natGatewayId
            ids[AWSNetworkPart.natAddress(zone)] = gateway.natGatewayAddresses.first?.publicIp
        }
        return ids
    }
}
