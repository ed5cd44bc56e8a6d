/// Regions that share accounts and a domain.
package enum AWSPartition: String, Sendable {
    case standard = "aws"
    case china = "aws-cn"
    case government = "aws-us-gov"

    /// By how the region's name begins. Whatever is not known counts as the standard one.
    package init(assumedFor region: String) {
        self = region.hasPrefix("cn-") ? .china : region.hasPrefix("us-gov-") ? .government : .standard
    }

    /// - Throws: `.usage` for what is no region's name, or is of a partition that is not known here.
    package init(region: String) throws {
        let isName = region.wholeMatch(of: /[a-z]{2,5}(-[a-z]+)+-[0-9]+/) != nil
        guard isName, region.wholeMatch(of: /(us|eu)-iso[a-z]?-.*|eusc-.*/) == nil else {
            throw SlipwayError(
                .usage, doing: "looking for AWS' endpoints", cause: "'\(region)' is not a region that Slipway knows",
                hint: isName
                    ? "the region is in a separate partition: give the services' addresses with $AWS_ENDPOINT_URL_EC2 and so on"
                    : "set $AWS_REGION to one as eu-central-1")
        }
        self.init(assumedFor: region)
    }

    package var domain: String { self == .china ? "amazonaws.com.cn" : "amazonaws.com" }
}
