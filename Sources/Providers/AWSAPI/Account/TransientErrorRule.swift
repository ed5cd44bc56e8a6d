/// An AWS error that clears by itself, usually because of eventual consistency. Each entry lists the affected operations, how to recognize
/// the error, its cause and how long it may last. After that time it is treated as permanent.
struct TransientErrorRule: Sendable, Equatable {
    /// Operation names such as `EC2.RunInstances`. An empty set matches every operation.
    var operations: Set<String>
    var codes: Set<String>
    /// Text that the message must contain, ignoring case. Used when the code alone is ambiguous.
    var mentioning: String?
    var maxWait: Duration
    /// The explanation shown to the user.
    var reason: String

    /// Returns the first entry that matches `error`.
    static func of(_ error: AWSError) -> TransientErrorRule? {
        // EC2 reports throttling with status 503.
        guard (400..<500).contains(error.status) || RetryTable.isThrottling(error), let operation = error.operation else { return nil }
        return all.first { $0.fits(operation, error) }
    }

    private func fits(_ operation: String, _ error: AWSError) -> Bool {
        guard operations.isEmpty || operations.contains(operation), codes.contains(error.code) else { return false }
        guard let mentioning else { return true }
        return error.message.lowercased().contains(mentioning.lowercased())
    }

    private init(
        _ service: String, _ operations: [String], _ codes: Set<String>, mentioning: String? = nil, for maxWait: Duration, _ reason: String
    ) {
        self.operations = Set(operations.map { "\(service).\($0)" })
        self.codes = codes
        self.mentioning = mentioning
        self.maxWait = maxWait
        self.reason = reason
    }

    /// The known transient errors. "Not found" is listed only for operations that build on a newly created resource, because a resource
    /// that is being read or deleted may really be gone.
    static let all: [TransientErrorRule] = [
        // MARK: EC2
        TransientErrorRule(
            "EC2", ["RunInstances"], ["InvalidParameterValue", "InvalidParameterCombination"], mentioning: "iamInstanceProfile",
            for: .seconds(300), "a new instance profile can take a minute or two to become visible to EC2"),
        TransientErrorRule(
            "EC2", ["RunInstances"], ["InvalidParameterValue", "InvalidParameterCombination"], mentioning: "IAM Instance Profile",
            for: .seconds(300), "a new instance profile can take a minute or two to become visible to EC2"),
        TransientErrorRule(
            "EC2",
            [
                "ModifyVpcAttribute", "CreateSubnet", "CreateRouteTable", "CreateSecurityGroup", "AttachInternetGateway", "CreateTags",
            ], ["InvalidVpcID.NotFound"], for: .seconds(30), "a new VPC takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["AssociateRouteTable", "CreateNatGateway", "RunInstances", "CreateTags"],
            ["InvalidSubnetID.NotFound", "InvalidSubnet"], mentioning: "not exist", for: .seconds(30),
            "a new subnet takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["AttachInternetGateway", "CreateRoute", "ReplaceRoute", "CreateTags"],
            ["InvalidInternetGatewayID.NotFound", "InvalidGatewayID.NotFound"], for: .seconds(30),
            "a new internet gateway takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["CreateRoute", "ReplaceRoute"], ["InvalidParameterValue"], mentioning: "belong to different networks",
            for: .seconds(30), "the attachment of an internet gateway takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["AssociateRouteTable", "CreateRoute", "ReplaceRoute", "CreateTags"],
            ["InvalidRouteTableID.NotFound", "InvalidRouteTableId.NotFound"], for: .seconds(30),
            "a new route table takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["CreateNatGateway", "CreateTags"], ["InvalidAllocationID.NotFound", "InvalidElasticIpID.NotFound"],
            for: .seconds(30), "a new address takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["CreateRoute", "ReplaceRoute", "CreateTags"], ["InvalidNatGatewayID.NotFound", "NatGatewayNotFound"],
            for: .seconds(60), "a new NAT gateway takes some time to become usable in routes"),
        TransientErrorRule(
            "EC2",
            [
                "AuthorizeSecurityGroupIngress", "AuthorizeSecurityGroupEgress", "RevokeSecurityGroupIngress", "RevokeSecurityGroupEgress",
                "RunInstances", "ModifyInstanceAttribute", "CreateTags",
            ], ["InvalidGroup.NotFound", "InvalidGroupId.NotFound", "InvalidSecurityGroupID.NotFound"], for: .seconds(30),
            "a new security group takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["CreateRoute", "ReplaceRoute", "CreateTags"],
            ["InvalidInstanceID.NotFound"], for: .seconds(60), "a new instance takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["ModifyInstanceAttribute"], ["InvalidInstanceID.NotFound"], for: .seconds(300),
            "a new instance takes a moment to propagate"),
        TransientErrorRule(
            "EC2", ["CreateTags"],
            ["InvalidVolume.NotFound", "InvalidNetworkInterfaceID.NotFound", "InvalidID", "InvalidSecurityGroupRuleId.NotFound"],
            for: .seconds(30), "a new resource is not visible everywhere at once"),
        TransientErrorRule(
            "EC2", ["CreateTags", "DeleteTags"], ["ConcurrentTagAccess"], for: .seconds(30),
            "another caller is changing the same resource's tags"),
        TransientErrorRule(
            "EC2",
            [
                "DeleteVpc", "DeleteSubnet", "DeleteSecurityGroup", "DeleteInternetGateway", "DetachInternetGateway", "DeleteRouteTable",
                "DisassociateRouteTable",
            ], ["DependencyViolation"], for: .seconds(300),
            "still in use: deleted load balancers and NAT gateways keep their network interfaces for a few minutes"),
        TransientErrorRule(
            "EC2", ["DeleteSecurityGroup"], ["InvalidGroup.InUse"], for: .seconds(300),
            "still in use: deleted load balancers keep their network interfaces for a few minutes"),
        TransientErrorRule(
            "EC2",
            ["DeleteInternetGateway", "DetachInternetGateway", "AttachInternetGateway", "CreateRoute", "ReplaceRoute", "DeleteRoute"],
            ["IncorrectState", "Gateway.NotAttached"], for: .seconds(60), "the resource is changing state"),
        TransientErrorRule(
            "EC2", ["CreateRoute", "ReplaceRoute"], ["IncorrectInstanceState"], for: .seconds(60),
            "route tables take a moment to learn that an instance is running"),
        TransientErrorRule(
            "EC2", ["StartInstances", "StopInstances", "TerminateInstances", "ModifyInstanceAttribute"],
            ["IncorrectInstanceState", "IncorrectState"], for: .seconds(300), "the instance is changing state"),
        TransientErrorRule(
            "EC2", ["ReleaseAddress"], ["InvalidIPAddress.InUse", "AuthFailure"], for: .seconds(180),
            "a deleted NAT gateway takes a while to release its address; until then EC2 reports that you don't own it"),
        TransientErrorRule(
            "EC2", ["DeleteVolume"], ["VolumeInUse", "IncorrectState"], for: .seconds(60), "the volume is still being detached"),
        TransientErrorRule(
            "EC2", ["DeleteNetworkInterface"], ["InvalidNetworkInterface.InUse", "InvalidParameterValue"], mentioning: "in use",
            for: .seconds(180), "the network interface is still being detached"),
        TransientErrorRule(
            "EC2", ["DeleteNatGateway", "CreateNatGateway"], ["InvalidState", "IncorrectState"], for: .seconds(60),
            "the NAT gateway is changing state"),
        // MARK: Load balancers
        TransientErrorRule(
            "ELBv2", ["CreateListener", "RegisterTargets", "AddTags"], ["TargetGroupNotFound"], for: .seconds(30),
            "a new target group takes a moment to propagate"),
        TransientErrorRule(
            "ELBv2", ["CreateListener", "ModifyLoadBalancerAttributes", "AddTags"], ["LoadBalancerNotFound"], for: .seconds(30),
            "a new load balancer takes a moment to propagate"),
        TransientErrorRule(
            "ELBv2", ["CreateLoadBalancer"], ["SubnetNotFound", "InvalidSubnet", "InvalidSecurityGroup"], for: .seconds(60),
            "new subnets, their internet routes and new security groups take a moment to propagate"),
        TransientErrorRule(
            "ELBv2", ["RegisterTargets"], ["InvalidTarget"], for: .seconds(120), "targets must run before they are registered"),
        TransientErrorRule(
            "ELBv2", ["DeleteTargetGroup", "DeleteLoadBalancer"], ["ResourceInUse"], for: .seconds(300),
            "the deletion of a listener takes a moment to propagate"),
        // MARK: IAM
        TransientErrorRule(
            "IAM",
            ["PutRolePolicy", "TagRole", "AddRoleToInstanceProfile", "TagInstanceProfile", "ListAttachedRolePolicies", "AttachRolePolicy"],
            ["NoSuchEntity"], for: .seconds(30),
            "new roles and instance profiles take a moment to propagate"),
        TransientErrorRule(
            "IAM", ["DeleteRole", "DeleteInstanceProfile"], ["DeleteConflict"], for: .seconds(60),
            "the removal of a policy or role takes a moment to propagate"),
        TransientErrorRule(
            "IAM",
            [
                "CreateRole", "DeleteRole", "TagRole", "PutRolePolicy", "DeleteRolePolicy", "CreateInstanceProfile",
                "DeleteInstanceProfile", "AddRoleToInstanceProfile", "RemoveRoleFromInstanceProfile",
            ], ["ConcurrentModification", "ConcurrentModificationException", "EntityTemporarilyUnmodifiable"], for: .seconds(60),
            "an earlier change to the same resource is still in progress"),
        // MARK: Everywhere
        TransientErrorRule(
            "Route53", ["ChangeResourceRecordSets"], ["PriorRequestNotComplete"], for: .seconds(120),
            "an earlier change to the zone is still in progress"),
        everywhere(
            ["RequestLimitExceeded", "Throttling", "ThrottlingException", "TooManyRequestsException", "EC2ThrottledException"],
            for: .seconds(120), "AWS is throttling the account's requests"),
    ]

    private static func everywhere(_ codes: Set<String>, for maxWait: Duration, _ reason: String) -> TransientErrorRule {
        TransientErrorRule("", [], codes, for: maxWait, reason)
    }
}
