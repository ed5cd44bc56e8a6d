import ClusterModel
import Foundation

/// Detects regions that the account hasn't enabled. Such a region rejects valid credentials with the same error as invalid ones, so the
/// check queries a region that is always enabled.
struct RegionCheck {
    let settings: AWSSettings
    let transport: any AWSTransport
    let context: RunContext

    private static let unknownCaller: Set<String> = ["AuthFailure", "InvalidClientTokenId", "UnrecognizedClientException"]
    /// This list is final: regions launched after March 2019 are opt-in.
    private static let alwaysEnabled: Set<String> = [
        "ap-northeast-1", "ap-northeast-2", "ap-northeast-3", "ap-south-1", "ap-southeast-1", "ap-southeast-2", "ca-central-1",
        "eu-central-1", "eu-north-1", "eu-west-1", "eu-west-2", "eu-west-3", "sa-east-1", "us-east-1", "us-east-2", "us-west-1",
        "us-west-2",
    ]
    private static let timeout = Duration.seconds(10)

    /// Returns a hint if `region` is why `service` rejected the caller, or nil if it isn't or that can't be determined.
    func advice(on error: AWSError, of service: AWSService, in region: String, chain: CredentialChain) async -> Advice? {
        guard Self.unknownCaller.contains(error.code), !service.isGlobal, !Self.alwaysEnabled.contains(region),
            (try? AWSPartition(region: region)) == AWSPartition.standard
        else { return nil }
        let enable = "aws account enable-region --region-name \(region)"
        let home = AWSPartition.standard.home(of: DescribeRegions.service)
        do {
            // Never send AWS credentials that are meant for a custom endpoint.
            if try settings.endpoint(of: service.id) != nil, try settings.endpoint(of: DescribeRegions.service.id) == nil { return nil }
            let all = try await regions(queriedIn: home, chain: chain)
            guard let status = all.first(where: { $0.name == region })?.status else { return nil }
            if status == "not-opted-in" { return "region \(region) is not enabled in this account: choose another one, or run \(enable)" }
            return "region \(region) is enabled, and the credentials are valid in \(home). If they are from STS' global endpoint, "
                + "get them from a regional one. If the region was just enabled, try again later"
        } catch let refusal as AWSError where refusal.code == "UnauthorizedOperation" {
            // A permission error means that the credentials were accepted.
            return "the credentials are valid in \(home), so region \(region) is probably not enabled in this account: \(enable)"
        } catch {
            return nil
        }
    }

    private func regions(queriedIn home: String, chain: CredentialChain) async throws -> [Region] {
        let service = DescribeRegions.service
        let endpoint = try AWSEndpoint(service, region: home, settings: settings)
        let client = AWSClient(
            endpoint: endpoint.url, region: endpoint.signingRegion, service: service.signingName, pathStyle: .normalised,
            sendsDigest: false, chain: chain, transport: transport, attempts: 1, context: context)
        let request = try service.request(DescribeRegions(), token: "", timeout: Self.timeout)
        let answer = try await client.send(request)
        return DescribeRegions.decode(try service.node(of: answer, operation: DescribeRegions.name))
    }

    struct Region: AWSDecodableShape {
        var name: String?
        var status: String?

        init(_ node: AWSNode) {
            name = node.read("regionName")
            status = node.read("optInStatus")
        }
    }

    private struct DescribeRegions: AWSOperation {
        typealias Output = [Region]
        static let service = AWSService(
            name: "EC2", id: "EC2", endpointPrefix: "ec2", signingName: "ec2", version: "2016-11-15", wire: .ec2, isGlobal: false)
        static let name = "DescribeRegions"
        static let isReadOnly = true

        func encode(into fields: inout AWSFields) { fields.put("AllRegions", "true") }

        static func decode(_ node: AWSNode) -> [Region] { node.list("regionInfo", item: "item") }
    }
}
