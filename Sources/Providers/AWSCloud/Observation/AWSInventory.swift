import AWSAPI
import AWSRequests
import ClusterModel

/// All of a cluster's AWS resources, found by tag and name. The number of calls doesn't depend on the cluster's size.
struct AWSInventory: Sendable {
    /// A load balancer with its target group and listener.
    struct LoadBalancer: Sendable {
        var loadBalancer: ELBv2.LoadBalancer?
        var group: ELBv2.TargetGroup?
        var listener: ELBv2.Listener?
        /// Target health by instance ID.
        var health: [String: String] = [:]
    }

    var vpc: EC2.Vpc?
    /// True if the VPC and its gateway belong to the user. Slipway never modifies them.
    var sharesVPC = false
    /// Both the cluster's own and its shared subnets.
    var subnets: [EC2.Subnet] = []
    var sharedSubnets: SharedSubnets?
    var gateway: EC2.InternetGateway?
    var routeTables: [AWSRouteTable: EC2.RouteTable] = [:]
    /// NAT gateways that aren't deleted.
    var natGateways: [EC2.NatGateway] = []
    var addresses: [EC2.Address] = []
    var groups: [MachineRole: EC2.SecurityGroup] = [:]
    /// Live instances, and terminated ones that AWS still lists.
    var instances: [EC2.Instance] = []
    /// Load balancers by name suffix.
    var loadBalancers: [String: LoadBalancer] = [:]
    var profiles: [MachineRole: IAM.InstanceProfile] = [:]
    /// The API's record sets, or nil if no record was ever created.
    var dns: RecordSets?
    /// Whether this release would write other policies for `permitted`. A tag shows that, so no policy has to be read.
    var hasOutdatedPolicies = false

    /// The permissions granted to control plane machines (see `DesiredAWSNetwork.permitted`).
    var permitted: [String] {
        let tags = AWSTags.read(iam: profiles[.controlPlane]?.tags ?? [])
        return (tags[AWSTags.permissions] ?? "").split(separator: " ").map(String.init)
    }

    static let suffixes = ["internal", "public"]

    /// Reads the inventory with concurrent requests.
    static func read(_ cluster: ClusterIdentity, _ aws: AWSAccount) async throws -> AWSInventory {
        let names = AWSNames(cluster: cluster)
        let owned = [owned(cluster)]
        return try await withChildTasks { tasks in
            let vpcs = tasks.start { try await aws.pages(EC2.DescribeVpcsRequest(filters: owned)) }
            let subnets = tasks.start { try await aws.pages(EC2.DescribeSubnetsRequest(filters: owned)) }
            let gateways = tasks.start { try await aws.pages(EC2.DescribeInternetGatewaysRequest(filters: owned)) }
            let tables = tasks.start { try await aws.pages(EC2.DescribeRouteTablesRequest(filters: owned)) }
            let groups = tasks.start { try await aws.pages(EC2.DescribeSecurityGroupsRequest(filters: owned)) }
            let instances = tasks.start { try await aws.instances(of: cluster) }
            let loadBalancers = tasks.start { try await Self.loadBalancers(names, aws) }
            let profiles = tasks.start { try await Self.profiles(names, aws) }

            var inventory = AWSInventory()
            inventory.vpc = try await vpcs.value.flatMap(\.vpcs).first
            inventory.subnets = try await subnets.value.flatMap(\.subnets).sorted {
                ($0.availabilityZone ?? "") < ($1.availabilityZone ?? "")
            }
            inventory.gateway = try await gateways.value.flatMap(\.internetGateways).first
            for table in try await tables.value.flatMap(\.routeTables) {
                if let kind = AWSRouteTable(AWSTags.read(table.tags)[AWSTags.routeTable]) { inventory.routeTables[kind] = table }
            }
            for group in try await groups.value.flatMap(\.securityGroups) {
                if let role = MachineRole.allCases.first(where: { names.group($0) == group.groupName }) { inventory.groups[role] = group }
            }
            inventory.instances = try await instances.value
            inventory.loadBalancers = try await loadBalancers.value
            inventory.profiles = try await profiles.value
            if let profile = inventory.profiles[.controlPlane] {
                let granted = inventory.permitted + profile.nodePermissions.items
                let current = try? RolePermissions.fingerprint(of: granted, cluster: cluster, region: aws.region)
                inventory.hasOutdatedPolicies = !granted.isEmpty && AWSTags.read(iam: profile.tags)[AWSTags.policies] != current
            }
            if inventory.vpc == nil, let shared = inventory.groups.values.first?.vpcId ?? inventory.subnets.first?.vpcId {
                try await inventory.readShared(shared, aws, cluster)
            }
            if let shared = AWSTags.read(inventory.home?.tags ?? [])[AWSTags.sharedSubnets].flatMap(SharedSubnets.init(tag:)) {
                try await inventory.readShared(shared, aws)
            }
            // NAT gateways and their addresses are created after their subnets and deleted before them.
            if inventory.ownSubnets.contains(where: { inventory.use(of: $0) == .edge }) { try await inventory.readNAT(aws, owned) }
            if let record = inventory.apiRecord { inventory.dns = try await RecordSets.read(record, aws) }
            return inventory
        }
    }

    /// Adds a VPC that exists independently of the cluster. Its ID is known from the cluster's resources in it.
    mutating func readShared(_ id: String, _ aws: AWSAccount, _ cluster: ClusterIdentity) async throws {
        let found = try await SharedVPC.read(id, aws)
        vpc = found.vpc
        // The VPC may be the cluster's own, and just too new to have been listed.
        guard AWSTags.read(vpc?.tags ?? [])[ClusterModel.Tag.clusterUID] != cluster.uid else { return }
        gateway = found.gateway
        sharesVPC = true
    }

    private mutating func readNAT(_ aws: AWSAccount, _ owned: [EC2.Filter]) async throws {
        try await withChildTasks { tasks in
            let gateways = tasks.start { try await aws.pages(EC2.DescribeNatGatewaysRequest(filter: owned)).flatMap(\.natGateways) }
            let addresses = tasks.start { try await aws.send(EC2.DescribeAddressesRequest(filters: owned)).addresses }
            natGateways = try await gateways.value.filter { $0.state != "deleted" }
            self.addresses = try await addresses.value
        }
    }

    /// The resource that holds the network's tags: the VPC, or the control plane's security group if the VPC is shared.
    var home: (id: String, tags: [EC2.Tag])? {
        if !sharesVPC { return vpc.flatMap { vpc in vpc.vpcId.map { ($0, vpc.tags) } } }
        return groups[.controlPlane].flatMap { group in group.groupId.map { ($0, group.tags) } }
    }

    static func owned(_ cluster: ClusterIdentity) -> EC2.Filter { filter("tag:\(Tag.clusterUID)", cluster.uid) }

    static func filter(_ name: String, _ values: String...) -> EC2.Filter { EC2.Filter(name: name, values: values) }

    private static func loadBalancers(_ names: AWSNames, _ aws: AWSAccount) async throws -> [String: LoadBalancer] {
        try await withThrowingTaskGroup(of: (String, LoadBalancer).self) { tasks in
            for suffix in suffixes {
                tasks.addTask { (suffix, try await loadBalancer(named: names.loadBalancer(suffix), aws)) }
            }
            return try await tasks.reduce(into: [:]) { found, next in
                if next.1.loadBalancer != nil || next.1.group != nil { found[next.0] = next.1 }
            }
        }
    }

    private static func loadBalancer(named name: String, _ aws: AWSAccount) async throws -> LoadBalancer {
        try await withChildTasks { tasks in
            let loadBalancer = tasks.start {
                try await missing("LoadBalancerNotFound") {
                    try await aws.send(ELBv2.DescribeLoadBalancersRequest(names: [name])).loadBalancers.first
                }
            }
            let group = tasks.start {
                try await missing("TargetGroupNotFound") {
                    try await aws.send(ELBv2.DescribeTargetGroupsRequest(names: [name])).targetGroups.first
                }
            }
            var found = LoadBalancer(loadBalancer: try await loadBalancer.value, group: try await group.value)
            let arn = found.loadBalancer?.loadBalancerArn
            let groupArn = found.group?.targetGroupArn
            let listener = tasks.start {
                try await arn.asyncMap { arn in
                    try await aws.pages(ELBv2.DescribeListenersRequest(loadBalancerArn: arn)).flatMap(\.listeners).first {
                        $0.port == NodePorts.api
                    }
                }
            }
            let health = tasks.start {
                try await groupArn.asyncMap { arn in
                    try await aws.send(ELBv2.DescribeTargetHealthRequest(targetGroupArn: arn)).targetHealthDescriptions
                }
            }
            found.listener = try await listener.value.flatMap { $0 }
            for target in try await health.value ?? [] {
                if let id = target.target?.id { found.health[id] = target.targetHealth?.state ?? "unknown" }
            }
            return found
        }
    }

    private static func profiles(_ names: AWSNames, _ aws: AWSAccount) async throws -> [MachineRole: IAM.InstanceProfile] {
        try await withThrowingTaskGroup(of: (MachineRole, IAM.InstanceProfile?).self) { tasks in
            for role in MachineRole.nodeRoles {
                tasks.addTask {
                    (
                        role,
                        try await missing("NoSuchEntity") {
                            try await aws.send(IAM.GetInstanceProfileRequest(instanceProfileName: names.profile(role))).instanceProfile
                        }
                    )
                }
            }
            return try await tasks.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    /// Runs `ask`, and returns nil if it fails with the not-found error `code`.
    static func missing<Value: Sendable>(_ code: String, _ ask: @Sendable () async throws -> Value?) async throws -> Value? {
        do {
            return try await ask()
        } catch let error as AWSError where error.code == code {
            return nil
        }
    }
}

extension AWSAccount {
    /// Returns all instances that match the filters.
    func instances(_ filters: [EC2.Filter]) async throws -> [EC2.Instance] {
        try await instances(EC2.DescribeInstancesRequest(filters: filters))
    }

    func instances(_ request: EC2.DescribeInstancesRequest) async throws -> [EC2.Instance] {
        let all = try await pages(request).flatMap(\.reservations).flatMap(\.instances)
        // A terminated instance has no address, so the operation can't require one.
        let lacksAddress = all.contains { $0.machineName != nil && $0.state?.name == "running" && $0.privateIpAddress == nil }
        guard lacksAddress, !isForDeletion else { return all }
        throw AWSRequiredField("reservationSet.item.instancesSet.item.privateIpAddress").error(in: EC2.DescribeInstancesRequest.fullName)
    }

    /// Returns the cluster's instances with the given tag, best first (see `isBetter`).
    /// - Parameter living: excludes instances that are shutting down or terminated.
    func instances(of cluster: ClusterIdentity, tag key: String, _ value: String, living: Bool = false) async throws -> [EC2.Instance] {
        var filters = [AWSInventory.owned(cluster), AWSInventory.filter("tag:\(key)", value)]
        if living { filters.append(AWSInventory.filter("instance-state-name", "pending", "running", "stopping", "stopped")) }
        return try await instances(filters).sorted { $0.isBetter(than: $1) }
    }
}

extension Optional where Wrapped: Sendable {
    func asyncMap<Value: Sendable>(_ transform: @Sendable (Wrapped) async throws -> Value) async throws -> Value? {
        if let self { try await transform(self) } else { nil }
    }
}
