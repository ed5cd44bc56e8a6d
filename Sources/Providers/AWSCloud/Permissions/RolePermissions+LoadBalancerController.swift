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
            // IAM can't limit these by a load balancer's tags.
            "elasticloadbalancing:SetWebAcl",
            "wafv2:AssociateWebACL", "wafv2:DisassociateWebACL", "wafv2:GetWebACL*", "wafv2:ListWebACLs",
        ]
        // AWS's own policies allow SetRulePriorities without a condition, so IAM may lack the rules' tags. Every controller sets the first.
        let marks: JSONValue = [
            "aws:ResourceTag/elbv2.k8s.aws/cluster": .string(cluster.name), "aws:ResourceTag/\(Tag.clusterUID)": .string(cluster.uid),
        ]
        let notOfOthers: JSONValue = ["StringEqualsIfExists": marks]
        return taggingOnCreation + [
            allow(unrestricted + described.map { "ec2:Describe\($0)" }),
            allow(createActions, where: tagged("RequestTag", for: cluster)),
            allow(["elasticloadbalancing:SetRulePriorities"], where: notOfOthers),
            allow(
                modifyActions + ["ec2:CreateTags", "ec2:DeleteTags"],
                on: ["\(arn):ec2:*:*:security-group/*", "\(arn):elasticloadbalancing:*:*:*"], where: tagged("ResourceTag", for: cluster)),
        ]
    }
}
