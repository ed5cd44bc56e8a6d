public import ClusterModel
public import Foundation

/// The settings that use the bucket of the state store: backups and the keeper.
extension StarterSpec {
    public struct Bucket: Sendable {
        let folder: S3Folder
        let region: String?
        /// Nil for Amazon S3, where the region implies it.
        let endpoint: URL?

        public init(folder: S3Folder, region: String?, endpoint: URL?) {
            self.folder = folder
            self.region = region
            self.endpoint = endpoint?.host?.hasSuffix(".amazonaws.com") == true ? nil : endpoint
        }
    }

    /// Why the machines can't upload to the bucket, or nil if they can or there is none.
    public var bucketProblem: String? {
        guard let bucket, !provider.traits.sharesHost else { return nil }
        if let endpoint = bucket.endpoint {
            let host = endpoint.host ?? ""
            if ["localhost", "::1"].contains(host) || host.hasPrefix("127.") {
                return "machines can't reach its endpoint on this computer"
            }
            return ["", "/"].contains(endpoint.path) ? nil : "its endpoint has a path"
        }
        guard let region = bucket.region else { return "$AWS_REGION doesn't name its region" }
        // With their role, machines upload only within their own region.
        let isElsewhere = provider.traits.machinesHaveRoles && !zones.allSatisfy { $0.hasPrefix(region) }
        return isElsewhere ? "it is in \(region), and the cluster isn't" : nil
    }

    private var usableBucket: Bucket? { provider.traits.sharesHost || bucketProblem != nil ? nil : bucket }

    /// The server that machines log in to with an access key, or nil if they use their role.
    private var backupEndpoint: String? {
        guard let bucket = usableBucket else { return nil }
        if let text = bucket.endpoint?.absoluteString { return text.hasSuffix("/") ? String(text.dropLast()) : text }
        guard !provider.traits.machinesHaveRoles, let region = bucket.region else { return nil }
        return "https://s3.\(region).\(AWSPartition(assumedFor: region).domain)"
    }

    public var needsBackupLogin: Bool { backupEndpoint != nil }

    var backupsText: String {
        guard let bucket = usableBucket else { return provider.traits.rentsMachines ? backupsComment : "" }
        // Machines may delete what they upload, so they get a folder of their own. No cluster's name has an underscore.
        var lines = [
            "# etcd's snapshots are uploaded, so that they outlive the machines.", "backups:",
            "  store: \(YAMLText.scalar("\(bucket.folder.url)/etcd_snapshots"))",
        ]
        if let endpoint = backupEndpoint {
            lines.append("  # The machines need an access key: slipway login backups --help")
            lines.append("  endpoint: \(YAMLText.scalar(endpoint))")
            if let region = bucket.region { lines.append("  region: \(YAMLText.scalar(region))") }
        }
        return Self.text(of: lines)
    }

    private var backupsComment: String {
        var lines = [
            "# Without a bucket, etcd's snapshots are lost with the control plane's machines.", "# backups:",
            "#   store: s3://BUCKET/PREFIX",
        ]
        if !provider.traits.machinesHaveRoles { lines.append("#   endpoint: https://s3.example.com") }
        return Self.text(of: lines)
    }

    var keeperText: String {
        guard provider.traits.rentsMachines else { return "" }
        var lines = [
            "# A keeper on the control plane replaces dead workers. It needs a state store in a bucket.", "# keeper:",
            "#   store: \(usableBucket?.folder.url ?? "s3://BUCKET/PREFIX")",
        ]
        if provider.traits.machinesHaveRoles { lines.append("#   kmsKey: arn:aws:kms:REGION:ACCOUNT:key/ID") }
        return Self.text(of: lines)
    }

    private static func text(of lines: [String]) -> String { lines.map { "  \($0)\n" }.joined() }
}
