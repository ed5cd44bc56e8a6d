/// Settings of a cluster on AWS.
public struct AWSCloudSpec: Codable, Sendable, Equatable {
    /// The region that contains all zones, for example `us-east-1`.
    public var region: String
    /// The id of an existing VPC to create the cluster's subnets in. Slipway never deletes it. If nil, Slipway creates a VPC.
    public var vpcID: String?
    /// The range of the new VPC, or the part of an existing VPC that the cluster's subnets are allocated from.
    public var vpcCIDR: IPv4CIDR = SpecDefaults.vpcCIDR
    /// Ids of existing subnets for machines, by zone. Slipway never deletes them. If nil, Slipway creates subnets.
    public var subnets: [String: String]?
    /// Ids of existing public subnets, by zone, for the bastion and the internet-facing load balancer of a private cluster.
    public var publicSubnets: [String: String]?
    /// Defaults to `public`.
    public var topology: AWSTopology?
    /// How private subnets reach the internet. Defaults to `perZone` in a private cluster.
    public var natGateways: AWSNATGateways?
    /// The instance type of the SSH bastion, or nil for no bastion.
    public var bastionType: String?
    /// The machine image. Defaults to the Debian release that the cluster was created with, for the instance type's architecture.
    public var image: AWSImage?
    /// The size of each machine's root volume, in GiB.
    public var volumeSize: Int
    public var apiExposure: AWSAPIExposure
    /// The name of a Route 53 record for the API, in addition to the load balancer's own name.
    public var dnsName: String?
    /// The id of the hosted zone for the record. Defaults to the zone with the longest matching name.
    public var hostedZone: String?
    /// Custom tags for every resource that Slipway creates for the cluster.
    public var tags: [String: String]?
    /// The ARN of the permissions boundary for the machines' roles.
    public var permissionsBoundary: String?
    /// The IAM path of the machines' roles and instance profiles. Defaults to `/`.
    public var rolePath: String?
    /// The ARN of the KMS key for root volumes and persistent volumes. Defaults to the account's default key.
    public var volumeKey: String?
    /// Ids of existing security groups that control plane machines join in addition to their own.
    public var controlPlaneSecurityGroups: [String]?
    /// Ids of existing security groups that workers join in addition to their own.
    public var nodeSecurityGroups: [String]?
    /// ARNs of existing managed policies to attach to the control plane's role.
    public var controlPlanePolicies: [String]?
    /// ARNs of existing managed policies to attach to the workers' role.
    public var nodePolicies: [String]?
    /// Ids of managed prefix lists that may reach the API, in addition to the ranges in `access`.
    public var apiPrefixLists: [String]?
    /// Ids of managed prefix lists that may reach SSH, in addition to the ranges in `access`.
    public var sshPrefixLists: [String]?
    /// The `s3://BUCKET/PREFIX` where Slipway publishes the documents that AWS uses to verify pod tokens (see `TokenIssuer`).
    public var issuerStore: String?
    /// The URL at which AWS reads the issuer's documents. Defaults to the bucket's own URL.
    public var issuerURL: String?
    /// Whether nodes pull images from ECR with their machine's role. Off by default.
    public var pullFromECR: Bool?
    /// The MTU of pods, or nil for `defaultPodMTU`.
    public var podMTU: Int?
    /// The MTU that the bridge plugin uses if none is configured.
    public static let defaultPodMTU = 1500

    public init(
        region: String, topology: AWSTopology? = nil, bastionType: String? = nil, image: AWSImage? = nil,
        volumeSize: Int = SpecDefaults.volumeSize, apiExposure: AWSAPIExposure = SpecDefaults.apiExposure, dnsName: String? = nil,
        hostedZone: String? = nil
    ) {
        self.region = region
        self.topology = topology
        self.bastionType = bastionType
        self.image = image
        self.volumeSize = volumeSize
        self.apiExposure = apiExposure
        self.dnsName = dnsName
        self.hostedZone = hostedZone
    }

    public var isPrivate: Bool { topology == .private }

    /// Returns the custom managed policies for machines of this role, sorted.
    public func policies(of role: MachineRole) -> [String] {
        guard role.isNodeRole else { return [] }
        let given: [String]? = role == .controlPlane ? controlPlanePolicies : nodePolicies
        return Set(given ?? []).sorted()
    }

    /// Returns the additional security groups for machines of this role, sorted.
    public func securityGroups(of role: MachineRole) -> [String] {
        guard role.isNodeRole else { return [] }
        let given: [String]? = role == .controlPlane ? controlPlaneSecurityGroups : nodeSecurityGroups
        return Set(given ?? []).sorted()
    }

    /// The tags left for pools and custom `tags`, which take one each. AWS allows 50 tags on the network. Slipway uses up to 17, counting
    /// each piece of a long value, plus one for the control plane.
    public static let spareTags = 32
}

extension ClusterSpec {
    public var pullsFromECR: Bool { cloud.aws?.pullFromECR == true }
}

/// The kind of subnet that machines are in.
public enum AWSTopology: String, Codable, Sendable, CaseIterable {
    /// Public subnets. Each machine has a public address.
    case `public`
    /// Private subnets. Machines are unreachable from outside, and reach the internet through NAT gateways.
    case `private`
}

/// How many NAT gateways private subnets share.
public enum AWSNATGateways: String, Codable, Sendable, CaseIterable {
    /// One per zone, so that a zone outage doesn't affect egress elsewhere, and traffic stays in its zone.
    case perZone
    /// A single gateway in the first zone.
    case one
}

/// Checks the format of EC2 resource ids.
public enum AWSID {
    public static func isVPC(_ text: String) -> Bool { isID(text, of: "vpc-") }
    public static func isSubnet(_ text: String) -> Bool { isID(text, of: "subnet-") }
    public static func isPrefixList(_ text: String) -> Bool { isID(text, of: "pl-") }
    public static func isSecurityGroup(_ text: String) -> Bool { isID(text, of: "sg-") }

    /// An id is a prefix and hexadecimal digits: 8 in old ids, 17 in new ones.
    private static func isID(_ text: String, of kind: String) -> Bool {
        guard text.hasPrefix(kind) else { return false }
        let digits = text.dropFirst(kind.count)
        return (8...17).contains(digits.count) && digits.allSatisfy { $0.isASCII && $0.isHexDigit && !$0.isUppercase }
    }
}

/// Where the API endpoint is reachable from. `access` controls which addresses may connect.
public enum AWSAPIExposure: String, Codable, Sendable, CaseIterable {
    /// From the internet. There is a public load balancer for users and an internal one for the machines.
    case internetFacing
    /// Only from the VPC and from networks connected to it.
    case `internal`

    /// The suffix of the load balancer's name.
    public var suffix: String { self == .internal ? "internal" : "public" }
}

/// A reference to a machine image: `ami-ID`, `ssm:PARAMETER` or `OWNER/NAME`. The name may contain `*`; the newest match is used.
public enum AWSImage: Sendable, Hashable {
    case id(String)
    /// A Systems Manager parameter whose value is an image id.
    case parameter(String)
    case newest(owner: String, name: String)

    public init?(_ text: String) {
        if text.hasPrefix("ami-"), text.count > 4 {
            self = .id(text)
        } else if text.hasPrefix("ssm:"), text.count > 4 {
            self = .parameter(String(text.dropFirst(4)))
        } else if let slash = text.firstIndex(of: "/"), slash != text.startIndex, text.index(after: slash) != text.endIndex {
            self = .newest(owner: String(text[..<slash]), name: String(text[text.index(after: slash)...]))
        } else {
            return nil
        }
    }

    /// The Debian release for new clusters.
    public static let debianRelease = 13

    /// Returns the image that Debian's own account publishes. See https://wiki.debian.org/Cloud/AmazonEC2Image
    public static func debian(_ release: Int, _ architecture: Architecture) -> AWSImage {
        .newest(owner: "136693071363", name: "debian-\(release)-\(architecture.rawValue)-*")
    }
}

extension AWSImage: TextCodable {
    public init?(text: String) { self.init(text) }

    public var description: String {
        switch self {
        case .id(let id): id
        case .parameter(let name): "ssm:\(name)"
        case .newest(let owner, let name): "\(owner)/\(name)"
        }
    }
}

/// Parses the names of zones and regions: `us-east-1a` is a zone of `us-east-1`.
public enum AWSZone {
    /// Returns the zone's region, or nil if the text is not an availability zone name.
    public static func region(of zone: String) -> String? {
        guard let letter = zone.last, letter.isASCII, letter.isLowercase else { return nil }
        let region = String(zone.dropLast())
        return isRegion(region) ? region : nil
    }

    /// Returns three zones that every account has in a region, or nil if there are none: us-west-1 gives each account two of its three.
    public static func usualZones(in region: String) -> [String]? {
        guard isRegion(region), region != "us-west-1" else { return nil }
        // AWS keeps adding regions, so a list would soon be wrong. Their directions show a typo.
        let direction = region.split(separator: "-").dropLast().last ?? ""
        guard direction.wholeMatch(of: /central|(north|south)?(east|west)?/) != nil else { return nil }
        let letters = ["ap-northeast-1": "acd", "ca-central-1": "abd", "cn-north-1": "abd"][region] ?? "abc"
        return letters.map { "\(region)\($0)" }
    }

    /// A region's name ends with a number: `eu-central-1`, `us-gov-west-1`.
    public static func isRegion(_ text: String) -> Bool {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count >= 3, let number = parts.last, !number.isEmpty, number.allSatisfy({ $0.isASCII && $0.isNumber }) else {
            return false
        }
        return parts.dropLast().allSatisfy { !$0.isEmpty && $0.allSatisfy { $0.isASCII && $0.isLowercase } }
    }
}
