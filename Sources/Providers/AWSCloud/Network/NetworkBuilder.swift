import AWSAPI
import AWSRequests
import ClusterModel

/// Creates the missing parts of a cluster's network. Each part is first looked up by name or tag, so a run that resumes after a kill finds
/// what the earlier run created.
struct NetworkBuilder: Sendable {
    let cloud: AWSCloud
    let request: NetworkRequest
    let desired: DesiredAWSNetwork
    let found: AWSInventory

    var aws: AWSAccount { cloud.aws }
    var names: AWSNames { AWSNames(cluster: request.cluster) }

    func tags(_ name: String) -> [String: String] {
        AWSTags.owned(request.tags.merging(desired.tags) { ours, _ in ours }, cluster: request.cluster, name: name)
    }

    /// Creates everything that is missing and returns the resulting inventory.
    func complete() async throws -> AWSInventory {
        try await changeOwnTags()
        try await changeOwnGroups()
        return try await withChildTasks { tasks in
            let profiles = tasks.start { try await self.profiles() }
            let vpc = try await vpc()
            // Private zones and interface endpoints need hostnames. The groups come later, so a resumed create repeats this.
            if desired.sharedVPC == nil, found.groups.isEmpty {
                _ = try await aws.send(
                    EC2.ModifyVpcAttributeRequest(enableDnsHostnames: EC2.AttributeBooleanValue(value: true), vpcId: vpc))
            }
            let gateway = tasks.start { desired.sharesSubnets ? "" : try await self.gateway(vpc) }
            let subnets = tasks.start { try await self.subnets(vpc) }
            let groups = tasks.start { try await self.groups(vpc) }
            let targets = tasks.start { try await targetGroups(vpc) }
            let ids = try await subnets.value
            let targetIDs = try await targets.value
            // Without an attached gateway, AWS accepts a NAT gateway but then fails it, and rejects an internet-facing load balancer.
            let attached = try await gateway.value
            let loadBalancers = tasks.start { try await self.loadBalancers(subnets: ids, targets: targetIDs) }
            let natGatewayIDs = try await natGateways(subnets: ids[.edge] ?? [:])
            try await routeTables(vpc, subnets: ids, gateway: attached, natGateways: natGatewayIDs)
            try await loadBalancers.value
            try await groups.value
            try await profiles.value
            try await recordSharedSubnets()
            return try await record(try await visibleInventory())
        }
    }

    /// Returns the inventory once AWS lists every desired part, or once the consistency timeout has passed.
    private func visibleInventory() async throws -> AWSInventory {
        let wanted = desired.parts.filter { !AWSNetworkPart.isRecord($0.key) }
        let whole = try await cloud.context.poll(every: .seconds(2), for: AWSCloud.consistencyTimeout, onTransientError: { _ in }) {
            () async throws -> AWSInventory? in
            let inventory = try await cloud.inventory(request.cluster)
            let seen = inventory.parts
            return wanted.keys.allSatisfy { seen[$0] != nil } ? inventory : nil
        }
        return if let whole { whole } else { try await cloud.inventory(request.cluster) }
    }

    // MARK: VPC

    private func vpc() async throws -> String {
        if let shared = desired.sharedVPC {
            guard found.vpc?.vpcId == shared else {
                throw SlipwayError(
                    .refused, doing: "creating the network",
                    cause: found.vpc?.vpcId.map { "the cluster is in \($0), not in \(shared)" } ?? "there is no VPC \(shared)",
                    hint: "list the existing VPCs: aws ec2 describe-vpcs")
            }
            return shared
        }
        if let id = found.vpc?.vpcId { return id }
        let owned = [AWSInventory.owned(request.cluster)]
        return try await cloud.once(
            find: { try await aws.pages(EC2.DescribeVpcsRequest(filters: owned)).flatMap(\.vpcs).first?.vpcId },
            make: {
                try await $0.send(
                    EC2.CreateVpcRequest(
                        cidrBlock: "\(desired.vpcCIDR)", tagSpecifications: [AWSTags.spec("vpc", tags("slipway-\(request.cluster.name)"))])
                ).vpc?.vpcId
            })
    }

    private func gateway(_ vpc: String) async throws -> String {
        let name = "slipway-\(request.cluster.name)"
        let owned = [AWSInventory.owned(request.cluster)]
        var id = found.gateway?.internetGatewayId
        if found.sharesVPC, id == nil {
            throw SlipwayError(
                .refused, doing: "creating the network", cause: "the VPC \(vpc) has no internet gateway", hint: SharedVPC.gatewayHint)
        }
        if id == nil {
            id = try await cloud.once(
                find: {
                    try await aws.pages(EC2.DescribeInternetGatewaysRequest(filters: owned)).flatMap(\.internetGateways).first?
                        .internetGatewayId
                },
                make: {
                    try await $0.send(
                        EC2.CreateInternetGatewayRequest(tagSpecifications: [AWSTags.spec("internet-gateway", tags(name))])
                    ).internetGateway?.internetGatewayId
                })
        }
        let gateway = id ?? ""
        if found.gateway?.attachments.contains(where: { $0.vpcId == vpc }) != true {
            try await cloud.unlessDone("Resource.AlreadyAssociated") {
                _ = try await aws.send(EC2.AttachInternetGatewayRequest(internetGatewayId: gateway, vpcId: vpc))
            }
        }
        return gateway
    }

    // MARK: Roles

    /// Ensures a role for each kind of machine. Roles start with no permissions, because Slipway's own programs on machines don't call AWS.
    /// The kubelet, control plane add-ons and the user's software may be granted more.
    private func profiles() async throws {
        try await roles()
        try await changeBoundaries()
        try await changeOwnPolicies()
        try await updateNodePermissions()
        try await updateControlPlanePermissions()
    }

    private func roles() async throws {
        try await MachineRole.nodeRoles.filter { found.profiles[$0]?.roles.isEmpty != false }.concurrentForEach { role in
            let name = names.profile(role)
            var recorded = self.tags(name)
            let creation = IAM.CreateRoleRequest(
                assumeRolePolicyDocument: trustPolicy, description: "Machines of the cluster \(request.cluster.name)",
                path: desired.rolePath, permissionsBoundary: desired.boundary, roleName: name, tags: AWSTags.iam(recorded))
            do {
                _ = try await aws.send(creation)
            } catch let error as AWSError where error.code == "EntityAlreadyExists" {
                // A killed run created the role, perhaps from another spec. Only a profile records which boundary it has.
                if desired.boundary != nil, found.profiles[role] == nil { try await bound(leftOver: name, by: creation) }
                if !desired.tags.isEmpty { _ = try await aws.send(IAM.TagRoleRequest(roleName: name, tags: AWSTags.iam(desired.tags))) }
            }
            recorded[AWSTags.boundary] = desired.boundary
            let tags = AWSTags.iam(recorded)
            try await cloud.unlessDone("EntityAlreadyExists") {
                _ = try await aws.send(IAM.CreateInstanceProfileRequest(instanceProfileName: name, path: desired.rolePath, tags: tags))
            }
            try await cloud.unlessDone("LimitExceeded") {
                _ = try await aws.send(IAM.AddRoleToInstanceProfileRequest(instanceProfileName: name, roleName: name))
            }
        }
    }

    /// The policy that lets instances assume the role. A region with no known partition belongs to a mock.
    private var trustPolicy: String {
        let service = "ec2.\(AWSPartition(assumedFor: aws.region).domain)"
        return
            #"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Service":"\#(service)"},"Action":"sts:AssumeRole"}]}"#
    }
}
