import ClusterModel

extension RolePermissions {
    /// Returns the statements for the AWS Load Balancer Controller. Upstream's policy lets it change the load balancers of every cluster and
    /// open any security group. Here it tags what it creates with the cluster's uid, and is limited to that wherever IAM supports it.
    static func loadBalancerControllerStatements(cluster: ClusterIdentity, arn: String) -> [JSONValue] {
        // Elastic Load Balancing makes some of these calls with the controller's permissions.
        let described: [String] = [
            "AccountAttributes", "Addresses", "AvailabilityZones", "Instances", "InternetGateways", "NetworkInterfaces", "RouteTables",
            "SecurityGroups", "Subnets", "Vpcs",
        ]
        let unrestricted: [String] = [
            "acm:DescribeCertificate", "acm:ListCertificates", "cognito-idp:DescribeUserPoolClient", "ec2:CreateSecurityGroup",
            "ec2:GetSecurityGroupsForVpc", "elasticloadbalancing:Describe*",
            // IAM lists no resource or condition key for SetWebAcl. AWS's own policies allow both of these without a condition.
            "elasticloadbalancing:SetRulePriorities", "elasticloadbalancing:SetWebAcl",
            "wafv2:AssociateWebACL", "wafv2:DisassociateWebACL", "wafv2:GetWebACL*", "wafv2:ListWebACLs",
        ]
        return [
            allow(unrestricted + described.map { "ec2:Describe\($0)" }),
            allow(
                ["elasticloadbalancing:CreateLoadBalancer", "elasticloadbalancing:CreateTargetGroup"],
                where: tagged("RequestTag", for: cluster)),
            // Allow these tags only on creation, so that it can't claim existing resources.
            allow(["ec2:CreateTags"], where: ["StringEquals": ["ec2:CreateAction": "CreateSecurityGroup"]]),
            allow(["elasticloadbalancing:AddTags"], where: ["Null": ["elasticloadbalancing:CreateAction": "false"]]),
            allow(
                modifyActions + ["ec2:CreateTags", "ec2:DeleteTags"],
                on: ["\(arn):ec2:*:*:security-group/*", "\(arn):elasticloadbalancing:*:*:*"], where: tagged("ResourceTag", for: cluster)),
        ]
    }
}
