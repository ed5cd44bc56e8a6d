import ClusterModel

/// Host names of AWS's endpoints in a region, following botocore's endpoint rules. Honors the FIPS and dual-stack settings.
struct AWSHosts {
    private let region: String
    private let partition: AWSPartition
    private let isFIPS: Bool
    private let isDualStack: Bool

    /// - Throws: `.usage` if the region is unknown or has no such endpoints.
    init(region: String, settings: AWSSettings) throws {
        self.region = region
        partition = try AWSPartition(region: region)
        isFIPS = try settings.usesFIPS()
        isDualStack = try settings.usesDualStack()
        if isFIPS, partition == .china {
            throw SlipwayError(
                .usage, doing: "resolving AWS endpoints", cause: "FIPS endpoints are enabled, but region \(region) has none",
                hint: "set AWS_USE_FIPS_ENDPOINT=false")
        }
    }

    private var mark: String { isFIPS ? "-fips" : "" }

    private var domain: String {
        guard isDualStack else { return partition.domain }
        return partition == .china ? "api.amazonwebservices.com.cn" : "api.aws"
    }

    /// Returns the host name of a regional service.
    func regional(_ prefix: String) -> String {
        // GovCloud's standard endpoints are already FIPS endpoints, except for KMS.
        let isUsual = partition == .government && !isDualStack && prefix != "kms"
        return "\(prefix)\(isUsual ? "" : mark).\(region).\(domain)"
    }

    /// Returns the host name of a global service.
    func global(_ prefix: String) -> String {
        if partition == .government { return "\(prefix).us-gov.\(domain)" }
        if isDualStack { return "\(prefix)\(mark).global.\(domain)" }
        if partition == .china, prefix != "route53" { return "\(prefix).cn-north-1.\(domain)" }
        return "\(prefix)\(mark).\(domain)"
    }

    /// Host name of the console sign-in service.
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
