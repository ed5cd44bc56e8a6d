import ClusterModel

/// The names of AWS' own servers for a region, with FIPS and IPv6 where the settings ask for them, as in botocore's endpoint rules.
struct AWSHosts {
    private let region: String
    private let partition: AWSPartition
    private let isFIPS: Bool
    private let isDualStack: Bool

    /// - Throws: `.usage` when the region is unknown, or has no such servers.
    init(region: String, settings: AWSSettings) throws {
        self.region = region
        partition = try AWSPartition(region: region)
        isFIPS = try settings.usesFIPS()
        isDualStack = try settings.usesDualStack()
        if isFIPS, partition == .china {
            throw SlipwayError(
                .usage, doing: "looking for AWS' endpoints", cause: "FIPS endpoints are asked for, and region \(region) has none",
                hint: "set AWS_USE_FIPS_ENDPOINT=false")
        }
    }

    private var mark: String { isFIPS ? "-fips" : "" }

    private var domain: String {
        guard isDualStack else { return partition.domain }
        return partition == .china ? "api.amazonwebservices.com.cn" : "api.aws"
    }

    /// Of a service that each region has.
    func regional(_ prefix: String) -> String {
        // GovCloud's usual servers are FIPS ones, except those of KMS.
        let isUsual = partition == .government && !isDualStack && prefix != "kms"
        return "\(prefix)\(isUsual ? "" : mark).\(region).\(domain)"
    }

    /// Of a service that a partition has once.
    func global(_ prefix: String) -> String {
        if partition == .government { return "\(prefix).us-gov.\(domain)" }
        if isDualStack { return "\(prefix)\(mark).global.\(domain)" }
        if partition == .china, prefix != "route53" { return "\(prefix).cn-north-1.\(domain)" }
        return "\(prefix)\(mark).\(domain)"
    }

    /// Of the console's sign-on.
    var signIn: String {
        if isDualStack { return regional("signin") }
        switch partition {
        case .standard: return isFIPS ? regional("signin") : "\(region).signin.aws.amazon.com"
        case .china: return "\(region).signin.amazonaws.cn"
        case .government:
            if isFIPS, region == "us-gov-west-1" { return "signin-fips.amazonaws-us-gov.com" }
            return "\(region).signin\(mark).amazonaws-us-gov.com"
        }
    }

    var s3: String { "s3\(mark)\(isDualStack ? ".dualstack" : "").\(region).\(partition.domain)" }
}
