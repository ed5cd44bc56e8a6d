import ClusterModel
import Foundation

/// A bucket's endpoint.
struct S3Address: Sendable, Equatable {
    var endpoint: URL
    var region: String
    /// `/BUCKET` for path-style addressing, or empty if the host name includes the bucket.
    var root: String

    init(bucket: String, settings: AWSSettings) throws {
        if let custom = try settings.endpoint(of: "s3") {
            // Use path-style addressing: a custom endpoint may have no DNS name per bucket, and an IP address never does.
            endpoint = custom
            region = settings.region ?? "us-east-1"
            root = "/\(bucket)"
            return
        }
        guard let region = settings.region else {
            throw SlipwayError(
                .usage, doing: "looking for bucket \(bucket)", cause: "no region is set", hint: "set $AWS_REGION to the bucket's region")
        }
        self.region = region
        let root = S3Folder.address(of: bucket, region: region).root
        self.root = root
        endpoint = try AWSEndpoint.url(id: "s3", region: region, settings: settings) { root.isEmpty ? "\(bucket).\($0.s3)" : $0.s3 }
    }
}
