/// Regions that share accounts and a domain.
package enum AWSPartition: String, Sendable {
    case standard = "aws"
    case china = "aws-cn"
    case government = "aws-us-gov"

    /// Infers the partition from the region's prefix. Unknown regions are assumed to be in the standard partition.
    package init(assumedFor region: String) {
        self = region.hasPrefix("cn-") ? .china : region.hasPrefix("us-gov-") ? .government : .standard
    }

    /// - Throws: `.usage` if the text is not a region name, or the region is in an unknown partition.
    package init(region: String) throws {
        let isName = region.wholeMatch(of: /[a-z]{2,5}(-[a-z]+)+-[0-9]+/) != nil
        guard isName, region.wholeMatch(of: /(us|eu)-iso[a-z]?-.*|eusc-.*/) == nil else {
            throw SlipwayError(
                .usage, doing: "resolving AWS endpoints", cause: "'\(region)' is not a region that Slipway knows",
                hint: isName
                    ? "the region is in a separate partition: give the services' addresses with $AWS_ENDPOINT_URL_EC2 and so on"
                    : "set $AWS_REGION to a region such as eu-central-1")
        }
        self.init(assumedFor: region)
    }

    package var domain: String { self == .china ? "amazonaws.com.cn" : "amazonaws.com" }
}
