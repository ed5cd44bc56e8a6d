import ClusterModel

/// The permissions that the operator needs to create a cluster, by feature. The preview rejects a caller who lacks one, so list only those
/// that every create with that feature uses. Reads that the preview performs itself need no entry.
struct RequiredPermissions: Sendable {
    /// The resource that a policy may restrict a permission to.
    enum Resource: Sendable, Hashable {
        /// The action isn't tied to a resource.
        case any
        /// A resource that Slipway creates. A policy can't know its ID, so a placeholder is evaluated like the real one.
        case new(service: String, path: String)
        /// An existing resource. A policy may name it, or it may have its own policy, so a denial for the placeholder proves nothing.
        case existing(service: String, path: String)

        static func ec2(_ type: String, _ prefix: String) -> Resource { .new(service: "ec2", path: "\(type)/\(prefix)-0123456789abcdef0") }
    }

    /// IAM action names by resource.
    private(set) var actions: [Resource: Set<String>] = [:]

    /// - Parameter hasProvider: whether IAM already has an identity provider for the spec's issuer.
    init(_ spec: ClusterSpec, cluster: ClusterIdentity, hasProvider: Bool = false) throws {
        let desired = try DesiredAWSNetwork(spec)
        let names = AWSNames(cluster: cluster)
        let named = "\(desired.rolePath ?? "/")\(names.profile(.controlPlane))"
        let role = Resource.new(service: "iam", path: "role\(named)")
        let profile = Resource.new(service: "iam", path: "instance-profile\(named)")
        let inside = "\(names.loadBalancer(AWSAPIExposure.internal.suffix))/0123456789abcdef"
        let balancer = Resource.new(service: "elasticloadbalancing", path: "loadbalancer/net/\(inside)")
        let targets = Resource.new(service: "elasticloadbalancing", path: "targetgroup/\(inside)")
        let sharedTable = Resource.existing(service: "ec2", path: "route-table/rtb-0123456789abcdef0")
        let zone = Resource.existing(service: "route53", path: "hostedzone/Z0123456789ABCDEF")
        let ownsVPC = desired.sharedVPC == nil
        let ownsSubnets = !desired.sharesSubnets
        let hasNAT = !desired.natZones.isEmpty

        need("CreateSecurityGroup", "AuthorizeSecurityGroupIngress", "CreateTags", on: .ec2("security-group", "sg"))
        need("RunInstances", "ModifyInstanceAttribute", on: .ec2("instance", "i"))
        need("CreateLoadBalancer", "ModifyLoadBalancerAttributes", "CreateListener", "AddTags", on: balancer)
        need("CreateTargetGroup", "RegisterTargets", on: targets)
        need("elasticloadbalancing:DescribeListeners", "elasticloadbalancing:DescribeTargetHealth", on: .any)
        need("CreateRole", "TagRole", "PassRole", on: role)
        need("CreateInstanceProfile", "TagInstanceProfile", "AddRoleToInstanceProfile", on: profile)
        need("CreateVpc", on: .ec2("vpc", "vpc"), if: ownsVPC)
        need("CreateInternetGateway", "AttachInternetGateway", on: .ec2("internet-gateway", "igw"), if: ownsVPC)
        need("CreateSubnet", on: .ec2("subnet", "subnet"), if: ownsSubnets)
        need("CreateRouteTable", "AssociateRouteTable", "CreateRoute", on: .ec2("route-table", "rtb"), if: ownsSubnets)
        need("CreateRoute", on: sharedTable, if: !ownsSubnets)
        need("AllocateAddress", on: .ec2("elastic-ip", "eipalloc"), if: hasNAT)
        need("CreateNatGateway", on: .ec2("natgateway", "nat"), if: hasNAT)
        need("ChangeResourceRecordSets", on: zone, if: desired.dnsName != nil)
        need("ModifyVpcAttribute", on: .ec2("vpc", "vpc"), if: ownsVPC)
        need("PutRolePolicy", on: role, if: !desired.permitted.isEmpty)
        for kind in MachineRole.nodeRoles {
            let its = Resource.new(service: "iam", path: "role\(desired.rolePath ?? "/")\(names.profile(kind))")
            need("AttachRolePolicy", "ListAttachedRolePolicies", on: its, if: desired.ownPolicies[kind] != nil)
            need("PutRolePolicy", on: its, if: !desired.nodePermissions.isEmpty)
        }
        guard let issuer = TokenIssuer(spec, uid: cluster.uid) else { return }
        let provider = Resource.new(service: "iam", path: "oidc-provider/\(TokenIssuer.name(of: issuer.url))")
        need("GetOpenIDConnectProvider", on: provider)
        need("CreateOpenIDConnectProvider", "TagOpenIDConnectProvider", on: provider, if: !hasProvider)
        guard let store = issuer.store else { return }
        let folder = "\(store.bucket)/\(TokenIssuer.folder(in: store, uid: cluster.uid))"
        for path in TokenIssuer.paths { need("PutObject", on: .existing(service: "s3", path: "\(folder)/\(path)")) }
    }

    /// - Parameter operations: action names. Those without a service prefix use the resource's service.
    private mutating func need(_ operations: String..., on resource: Resource, if isUsed: Bool = true) {
        guard isUsed else { return }
        for operation in operations {
            actions[resource, default: []].insert(operation.contains(":") ? operation : "\(resource.service):\(operation)")
        }
    }

    var allActions: Set<String> { Set(actions.values.joined()) }
}

extension RequiredPermissions.Resource {
    var service: String {
        switch self {
        case .any: ""
        case .new(let service, _), .existing(let service, _): service
        }
    }

    /// True if the resource's service is not regional.
    var isGlobal: Bool { ["iam", "route53"].contains(service) }

    var isExisting: Bool { if case .existing = self { true } else { false } }

    func arn(partition: String, region: String, account: String) -> String {
        switch self {
        case .any: return "*"
        case .new(let service, let path), .existing(let service, let path):
            if ["route53", "s3"].contains(service) { return "arn:\(partition):\(service):::\(path)" }
            return "arn:\(partition):\(service):\(isGlobal ? "" : region):\(account):\(path)"
        }
    }
}
