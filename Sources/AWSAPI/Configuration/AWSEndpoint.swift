import ClusterModel
import Foundation

/// Regions that share accounts and a domain.
package enum AWSPartition: String, Sendable {
    case standard = "aws"
    case china = "aws-cn"
    case government = "aws-us-gov"

    /// - Throws: `.usage` for what is no region's name, or is of a partition that is not known here.
    package init(region: String) throws {
        let isName = region.wholeMatch(of: /[a-z]{2,5}(-[a-z]+)+-[0-9]+/) != nil
        if region.hasPrefix("cn-"), isName {
            self = .china
        } else if region.hasPrefix("us-gov-"), isName {
            self = .government
        } else if isName, region.wholeMatch(of: /(us|eu)-iso[a-z]?-.*|eusc-.*/) == nil {
            self = .standard
        } else {
            throw SlipwayError(
                .usage, doing: "looking for AWS' endpoints", cause: "'\(region)' is not a region that Slipway knows",
                hint: isName
                    ? "the region is in a separate partition: give the services' addresses with $AWS_ENDPOINT_URL_EC2 and so on"
                    : "set $AWS_REGION to one as eu-central-1")
        }
    }

    package var domain: String { self == .china ? "amazonaws.com.cn" : "amazonaws.com" }

    /// Where the global services of this partition sign.
    func home(of service: AWSService) -> String {
        switch self {
        case .standard: "us-east-1"
        case .government: "us-gov-west-1"
        case .china: service.endpointPrefix == "route53" ? "cn-northwest-1" : "cn-north-1"
        }
    }
}

/// Where a service answers, and what requests to it are signed for.
struct AWSEndpoint: Sendable, Equatable {
    var url: URL
    var signingRegion: String

    /// - Throws: `.usage` when the settings name an address that is none, or the region is unknown.
    init(_ service: AWSService, region: String, settings: AWSSettings) throws {
        url = try Self.url(id: service.id, region: region, settings: settings) { hosts in
            service.isGlobal ? hosts.global(service.endpointPrefix) : hosts.regional(service.endpointPrefix)
        }
        signingRegion = service.isGlobal ? (try? AWSPartition(region: region).home(of: service)) ?? region : region
    }

    /// The address that the settings name for the service of this id, else AWS' own.
    static func url(id: String, region: String, settings: AWSSettings, host: (AWSHosts) -> String) throws -> URL {
        if let custom = try settings.endpoint(of: id) { return custom }
        let name = host(try AWSHosts(region: region, settings: settings))
        guard let url = URL(string: "https://\(name)") else {
            throw SlipwayError(.bug, doing: "looking for AWS' endpoints", cause: "'\(name)' is not a valid host")
        }
        return url
    }
}
