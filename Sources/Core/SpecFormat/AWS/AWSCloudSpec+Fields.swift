import ClusterModel

/// The fields of `spec.cloud.aws`. A new setting needs an entry here, a property in `AWSCloudSpec`, and validation rules.
extension AWSCloudSpec {
    static let fields: [SpecField<AWSCloudSpec>] = [
        SpecField("region", \.region, .text, "For example us-east-1. Default: the region of the control plane's first zone."),
        SpecField(
            "vpcID", \.vpcID,
            .text(like: "^vpc-[0-9a-f]{8,17}$", accepted: { AWSID.isVPC($0) }) {
                SpecTextProblem("\(TerminalText.quoted($0)) is not a valid VPC id", "for example vpc-0123456789abcdef0")
            }, "An existing VPC, which is never deleted. Absent: one is created."),
        SpecField(
            "vpcCIDR", \.vpcCIDR, .range,
            "The range of the cluster's VPC, or its part of an existing VPC. Default: \(SpecDefaults.vpcCIDR)."),
        SpecField(
            "subnets", \.subnets, .subnetsByZone,
            "Existing subnets of vpcID for the machines, by zone; they are never deleted. Absent: subnets are created."),
        SpecField(
            "publicSubnets", \.publicSubnets, .subnetsByZone,
            "Existing public subnets for the bastion and the load balancers of a private cluster, by zone."
        ),
        SpecField(
            "topology", \.topology, .choice("topology"),
            "Whether machines have public addresses, or are in private subnets behind NAT gateways. Default: public."),
        SpecField(
            "natGateways", \.natGateways, .choice("number of NAT gateways"), "How many NAT gateways private subnets have. Default: perZone."
        ),
        SpecField("bastionType", \.bastionType, .text, "Instance type of the bastion used to log in to private machines. Absent: none."),
        SpecField(
            "image", \.image, .image, without: "Debian, the newest when a machine is created",
            "ami-ID, ssm:PARAMETER, or OWNER/NAME. Absent: Debian 13, or the release that the cluster was created with."),
        SpecField(
            "volumeSize", \.volumeSize, .integer(from: 8),
            "Size of each machine's root volume, in GiB. Default: \(SpecDefaults.volumeSize)."),
        SpecField(
            "apiExposure", \.apiExposure, .choice("exposure of the API"),
            "Where the API is reachable from. Default: \(SpecDefaults.apiExposure.rawValue)."),
        SpecField(
            "dnsName", \.dnsName, .text, "A name for the API, created as a Route 53 record. Absent: only the load balancer's own name."),
        SpecField(
            "hostedZone", \.hostedZone, .text(like: "^Z[A-Z0-9]+$"),
            "The id of the zone that dnsName is in. Absent: the zone with the longest matching name."),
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
        SpecField(
            "podMTU", \.podMTU, .integer(from: 1280),
            "The MTU of pods, in bytes. Up to 9001 for jumbo frames within the VPC. Default: \(AWSCloudSpec.defaultPodMTU)."),
        SpecField("apiPrefixLists", \.apiPrefixLists, .lines, "The id of a managed prefix list that may reach the API."),
        SpecField("sshPrefixLists", \.sshPrefixLists, .lines, "The id of a managed prefix list that may reach SSH."),
        SpecField(
            "issuerStore", \.issuerStore, .text, "A publicly readable s3://BUCKET/PREFIX. Turns on IAM roles for pods. Absent: none."),
        SpecField("issuerURL", \.issuerURL, .text, "A custom issuer URL for IAM roles for pods. Absent: the URL of issuerStore."),
    ]
}

extension SpecValueFormat where Value == AWSImage {
    static let image = value(like: "^(ami-.+|ssm:.+|[^/]+/.+)$", isPlain: false, parse: { AWSImage($0) }) {
        SpecTextProblem(
            "\(TerminalText.quoted($0)) is not a valid image reference",
            "ami-ID, ssm:PARAMETER, or OWNER/NAME such as 136693071363/debian-13-amd64-*")
    }
}

extension SpecValueFormat where Value == [String: String] {
    fileprivate static let subnetsByZone = map(of: "^subnet-[0-9a-f]{8,17}$", "The id of the zone's subnet.")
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
