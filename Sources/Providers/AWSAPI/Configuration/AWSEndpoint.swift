import ClusterModel
import Foundation

extension AWSPartition {
    /// Returns the signing region for this partition's global services.
    func home(of service: AWSService) -> String {
        switch self {
        case .standard: "us-east-1"
        case .government: "us-gov-west-1"
        case .china: service.endpointPrefix == "route53" ? "cn-northwest-1" : "cn-north-1"
        }
    }
}

/// A service's URL and the region that its requests are signed for.
struct AWSEndpoint: Sendable, Equatable {
    var url: URL
    var signingRegion: String

    /// - Throws: `.usage` if the configured endpoint is not a valid URL, or the region is unknown.
    init(_ service: AWSService, region: String, settings: AWSSettings) throws {
        url = try Self.url(id: service.id, region: region, settings: settings) { hosts in
            service.isGlobal ? hosts.global(service.endpointPrefix) : hosts.regional(service.endpointPrefix)
        }
        signingRegion = service.isGlobal ? (try? AWSPartition(region: region).home(of: service)) ?? region : region
    }

    /// Returns the endpoint configured for the service `id`, or else AWS's standard one.
    static func url(id: String, region: String, settings: AWSSettings, host: (AWSHosts) -> String) throws -> URL {
        if let custom = try settings.endpoint(of: id) { return custom }
        let name = host(try AWSHosts(region: region, settings: settings))
        guard let url = URL(string: "https://\(name)") else {
            throw SlipwayError(.bug, doing: "resolving AWS endpoints", cause: "'\(name)' is not a valid host")
        }
        return url
    }
}
