import ClusterModel

/// `spec.cloud.aws`. A new setting has its line here, its property in `AWSCloudSpec`, and its rules.
extension AWSCloudSpec {
    static let fields: [SpecField<AWSCloudSpec>] = [
        SpecField("region", \.region, .text, "For example us-east-1. Default: that of the control plane's first zone."),
        SpecField(
            "vpcID", \.vpcID,
            .text(like: "^vpc-[0-9a-f]{8,17}$", accepted: { AWSID.isVPC($0) }) {
                SpecTextProblem("\(TerminalText.quoted($0)) is not a valid VPC id", "for example vpc-0123456789abcdef0")
            }, "An existing VPC, which is never deleted. Absent: one is created."),
        SpecField(
            "vpcCIDR", \.vpcCIDR, .range,
            "The range of the cluster's VPC, or its part of the one that is there. Default: \(SpecDefaults.vpcCIDR)."),
        SpecField(
            "subnets", \.subnets, .subnetsByZone,
            "Existing subnets of vpcID for the machines, by zone; they are never deleted. Absent: subnets are created."),
        SpecField(
            "publicSubnets", \.publicSubnets, .subnetsByZone,
            "The same for the bastion and for load balancers, in front of machines in private subnets."
        ),
        SpecField(
            "topology", \.topology, .choice("topology"),
            "Where machines are: with public addresses, or in private subnets behind NAT gateways. Default: public."),
        SpecField(
            "natGateways", \.natGateways, .choice("number of NAT gateways"), "How many NAT gateways private subnets have. Default: perZone."
        ),
        SpecField(
            "bastionType", \.bastionType, .text, "Instance type of the bastion used to log in to private machines. Absent: none."),
        SpecField(
            "image", \.image,
            .value(like: "^(ami-.+|ssm:.+|[^/]+/.+)$", isPlain: false, parse: { AWSImage($0) }) {
                SpecTextProblem(
                    "\(TerminalText.quoted($0)) names no image",
                    "ami-ID, ssm:PARAMETER, or OWNER/NAME such as 136693071363/debian-13-amd64-*")
            }, without: "Debian, the newest when a machine is created",
            "ami-ID, ssm:PARAMETER, or OWNER/NAME. Absent: Debian 13, or the release that the cluster was created with."),
        SpecField(
            "volumeSize", \.volumeSize, .integer(from: 8), "Of each machine's root volume, in GiB. Default: \(SpecDefaults.volumeSize)."),
        SpecField(
            "apiExposure", \.apiExposure, .choice("exposure of the API"),
            "From where the API can be reached. Default: \(SpecDefaults.apiExposure.rawValue)."),
        SpecField(
            "dnsName", \.dnsName, .text, "A name for the API, created as a record of Route 53. Absent: none but the load balancer's own."),
        SpecField(
            "hostedZone", \.hostedZone, .text(like: "^Z[A-Z0-9]+$"),
            "The id of the zone that dnsName is in. Absent: the one with the longest name."),
        SpecField("tags", \.tags, .labels, "Your own tags, on everything that is created for the cluster."),
        SpecField(
            "permissionsBoundary", \.permissionsBoundary, .text,
            "The ARN of a policy: the permissions boundary of the machines' roles."),
        SpecField("rolePath", \.rolePath, .text, "The path of the machines' roles and instance profiles. Default: /."),
        SpecField("volumeKey", \.volumeKey, .text, "The ARN of the KMS key for volumes. Absent: the account's default key for EBS."),
        SpecField(
            "controlPlaneSecurityGroups", \.controlPlaneSecurityGroups, .lines,
            "The id of an existing security group for the control plane's machines."),
        SpecField("nodeSecurityGroups", \.nodeSecurityGroups, .lines, "The id of an existing security group for the workers."),
        SpecField(
            "controlPlanePolicies", \.controlPlanePolicies, .lines,
            "The ARN of a managed policy for the role of the control plane's machines."),
        SpecField("nodePolicies", \.nodePolicies, .lines, "The ARN of a managed policy for the workers' role."),
        SpecField("pullFromECR", \.pullFromECR, .flag, "Whether nodes pull images from ECR with their machine's role. Default: false."),
        SpecField("apiPrefixLists", \.apiPrefixLists, .lines, "The id of a managed prefix list that may reach the API."),
        SpecField("sshPrefixLists", \.sshPrefixLists, .lines, "The id of a managed prefix list that may reach SSH."),
        SpecField(
            "issuerStore", \.issuerStore, .text, "s3://BUCKET/PREFIX, which everybody may read: turns on IAM roles for pods. Absent: none."),
        SpecField(
            "issuerURL", \.issuerURL, .text, "Your own address for the documents of IAM roles for pods. Absent: that of issuerStore."),
    ]
}

extension SpecForm where Value == [String: String] {
    fileprivate static let subnetsByZone = map(of: "^subnet-[0-9a-f]{8,17}$", "Of the zone.")
}

extension FieldPath {
    static let awsRegion = aws.field("region")
    static let vpcID = aws.field("vpcID")
    static let vpcCIDR = aws.field("vpcCIDR")
    static let subnets = aws.field("subnets")
    static let publicSubnets = aws.field("publicSubnets")
    static let topology = aws.field("topology")
    static let natGateways = aws.field("natGateways")
    static let bastionType = aws.field("bastionType")
    static let volumeSize = aws.field("volumeSize")
    static let apiExposure = aws.field("apiExposure")
    static let dnsName = aws.field("dnsName")
    static let hostedZone = aws.field("hostedZone")
    static let awsTags = aws.field("tags")
    static let permissionsBoundary = aws.field("permissionsBoundary")
    static let rolePath = aws.field("rolePath")
    static let volumeKey = aws.field("volumeKey")
    static let controlPlaneSecurityGroups = aws.field("controlPlaneSecurityGroups")
    static let nodeSecurityGroups = aws.field("nodeSecurityGroups")
    static let controlPlanePolicies = aws.field("controlPlanePolicies")
    static let nodePolicies = aws.field("nodePolicies")
    static let apiPrefixLists = aws.field("apiPrefixLists")
    static let sshPrefixLists = aws.field("sshPrefixLists")
}
