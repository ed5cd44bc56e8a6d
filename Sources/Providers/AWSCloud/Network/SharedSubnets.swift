import AWSAPI
import AWSRequests
import ClusterModel

/// Existing subnets that the cluster uses but doesn't own, as recorded in one of its tags.
struct SharedSubnets: Sendable, Equatable {
    var isPrivate: Bool
    /// Sorted subnet IDs by purpose.
    var ids: [AWSSubnetUse: [String]]

    /// Returns nil if the cluster has its own subnets.
    init?(_ desired: DesiredAWSNetwork) {
        guard desired.sharesSubnets else { return nil }
        isPrivate = desired.isPrivate
        ids = Dictionary(grouping: desired.subnets, by: \.use).mapValues { $0.compactMap(\.sharedID).sorted() }
    }

    /// The tag value, in the form `private machines:ID,ID edge:ID`.
    var tag: String {
        let kinds = ids.filter { !$0.value.isEmpty }.sorted { $0.key.rawValue > $1.key.rawValue }
        let lists = kinds.map { "\($0.key.rawValue):\($0.value.joined(separator: ","))" }
        return ([isPrivate ? "private" : "public"] + lists).joined(separator: " ")
    }

    init?(tag: String) {
        let words = tag.split(separator: " ")
        guard let first = words.first, ["private", "public"].contains(first) else { return nil }
        isPrivate = first == "private"
        ids = [:]
        for word in words.dropFirst() {
            let parts = word.split(separator: ":", maxSplits: 1)
            guard parts.count == 2, let use = AWSSubnetUse(rawValue: String(parts[0])) else { return nil }
            ids[use] = parts[1].split(separator: ",").map(String.init)
        }
    }

    func use(of id: String) -> AWSSubnetUse? { ids.first { $0.value.contains(id) }?.key }
    var all: [String] { ids.values.flatMap { $0 } }

    /// The subnets and route tables as read from AWS.
    struct Found: Sendable {
        var subnets: [EC2.Subnet] = []
        /// Each subnet's associated route table, or else the VPC's main one, by subnet ID.
        var tables: [String: EC2.RouteTable] = [:]
    }

    static func read(_ ids: [String], vpc: String, _ aws: AWSAccount) async throws -> Found {
        try await withChildTasks { tasks in
            let subnets = tasks.start {
                try await aws.pages(EC2.DescribeSubnetsRequest(filters: [EC2.Filter(name: "subnet-id", values: ids)])).flatMap(\.subnets)
            }
            let tables = tasks.start {
                try await aws.pages(EC2.DescribeRouteTablesRequest(filters: [AWSInventory.filter("vpc-id", vpc)])).flatMap(\.routeTables)
            }
            var found = Found(subnets: try await subnets.value.filter { $0.vpcId == vpc })
            let all = try await tables.value
            let main = all.first { $0.associations.contains { $0.main == true } }
            for id in found.subnets.compactMap(\.subnetId) {
                found.tables[id] = all.first { $0.associations.contains { $0.subnetId == id } } ?? main
            }
            return found
        }
    }

    /// Returns the IDs of the instances that the routes lead to and that aren't terminated.
    static func existingInstances(behind routes: [EC2.Route], _ aws: AWSAccount) async throws -> Set<String> {
        var existing: Set<String> = []
        // Unlike a list of IDs, a filter accepts instances that EC2 has forgotten.
        for ids in Set(routes.compactMap(\.instanceId)).sorted().batches(of: 200) {
            let instances = try await aws.instances([EC2.Filter(name: "instance-id", values: ids)])
            existing.formUnion(instances.filter { $0.state?.name != "terminated" }.compactMap(\.instanceId))
        }
        return existing
    }

    /// Returns the reasons that machines can't use the subnets, if any.
    /// - Parameters:
    ///   - instances: IDs of the cluster's own instances. Routes to them aren't conflicts.
    ///   - stopped: IDs of other instances whose routes are blackholes only until they start again.
    static func problems(
        _ desired: DesiredAWSNetwork, _ found: Found, podCIDR: IPv4CIDR, instances: Set<String>, stopped: Set<String>
    ) -> [String] {
        var problems: [String] = []
        for wanted in desired.subnets {
            guard let id = wanted.sharedID else { continue }
            guard let subnet = found.subnets.first(where: { $0.subnetId == id }) else {
                problems.append("\(desired.sharedVPC ?? "the VPC") has no subnet \(id)")
                continue
            }
            if let zone = subnet.availabilityZone, zone != wanted.zone { problems.append("\(id) is in \(zone), not in \(wanted.zone)") }
            if let range = subnet.cidrBlock.flatMap({ IPv4CIDR($0) }), !desired.vpcCIDR.contains(range) {
                problems.append(
                    "\(id), \(range), is not within vpcCIDR, \(desired.vpcCIDR), the range that is allowed in as the cluster's network")
            }
            let routes = found.tables[id]?.routes ?? []
            let defaultRoute = routes.first { $0.isDefault && $0.state != "blackhole" }
            if defaultRoute == nil {
                problems.append("\(id) has no internet access: its route table has no working 0.0.0.0/0")
            } else if wanted.use == .edge || !desired.isPrivate, defaultRoute?.gatewayId?.hasPrefix("igw-") != true {
                problems.append("\(id) is not a public subnet: its 0.0.0.0/0 does not route to an internet gateway")
            }
            guard wanted.use == .machines else { continue }
            for route in routes {
                // A route whose target is gone will simply be replaced.
                guard let range = route.destinationCidrBlock.flatMap({ IPv4CIDR($0) }), range.prefix > 0, range.overlaps(podCIDR),
                    route.state != "blackhole" || stopped.contains(route.instanceId ?? ""), !instances.contains(route.instanceId ?? "")
                else { continue }
                problems.append("the route table of \(id) already has a route to \(range), which overlaps the pod range \(podCIDR)")
            }
        }
        return Set(problems).sorted()
    }
}

extension AWSInventory {
    /// Adds the cluster's shared subnets and their route tables.
    mutating func readShared(_ shared: SharedSubnets, _ aws: AWSAccount) async throws {
        guard let vpc = vpc?.vpcId else { return }
        sharedSubnets = shared
        let found = try await SharedSubnets.read(shared.all, vpc: vpc, aws)
        subnets += found.subnets.sorted { ($0.availabilityZone ?? "") < ($1.availabilityZone ?? "") }
        for id in shared.ids[.machines] ?? [] {
            if let table = found.tables[id], let tableID = table.routeTableId { routeTables[.shared(tableID)] = table }
        }
    }
}
