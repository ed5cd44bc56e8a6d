import ClusterModel
import Foundation

/// A region that an account has not enabled refuses good credentials with the words it has for wrong ones. A region that every
/// account has can tell the two apart.
struct RegionCheck {
    let settings: AWSSettings
    let transport: any AWSTransport
    let context: RunContext

    private static let unknownCaller: Set<String> = ["AuthFailure", "InvalidClientTokenId", "UnrecognizedClientException"]
    /// The list is closed: regions that opened after March 2019 have to be enabled.
    private static let alwaysEnabled: Set<String> = [
        "ap-northeast-1", "ap-northeast-2", "ap-northeast-3", "ap-south-1", "ap-southeast-1", "ap-southeast-2", "ca-central-1",
        "eu-central-1", "eu-north-1", "eu-west-1", "eu-west-2", "eu-west-3", "sa-east-1", "us-east-1", "us-east-2", "us-west-1",
        "us-west-2",
    ]
    private static let timeout = Duration.seconds(10)

    /// What helps if `region` is the reason why `service` did not know the caller. Nil if it is not, or that cannot be found out.
    func advice(on error: AWSError, of service: AWSService, in region: String, chain: CredentialChain) async -> String? {
        guard Self.unknownCaller.contains(error.code), !service.isGlobal, !Self.alwaysEnabled.contains(region),
            (try? AWSPartition(region: region)) == AWSPartition.standard
        else { return nil }
        let enable = "aws account enable-region --region-name \(region)"
        let home = AWSPartition.standard.home(of: DescribeRegions.service)
        do {
            // Credentials that are meant for somebody else's server are not shown to AWS.
            if try settings.endpoint(of: service.id) != nil, try settings.endpoint(of: DescribeRegions.service.id) == nil { return nil }
            let all = try await regions(askedIn: home, chain: chain)
            guard let status = all.first(where: { $0.name == region })?.status else { return nil }
            if status == "not-opted-in" { return "region \(region) is not enabled in this account: choose another one, or run \(enable)" }
            return "region \(region) is enabled, and the credentials are valid in \(home). If they are from STS' global endpoint, "
                + "get them from a regional one. If the region was just enabled, try again later"
        } catch let refusal as AWSError where refusal.code == "UnauthorizedOperation" {
            // Only a caller who is known can lack a permission.
            return "the credentials are valid in \(home), so region \(region) is probably not enabled in this account: \(enable)"
        } catch {
            return nil
        }
    }

    private func regions(askedIn home: String, chain: CredentialChain) async throws -> [Region] {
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
