/// A folder in a bucket, written as `s3://BUCKET/PREFIX`.
public struct S3Folder: Sendable, Hashable {
    public var bucket: String
    /// The key prefix, without leading or trailing slashes. May be empty.
    public var prefix: String

    public struct Problem: Error {
        /// The reason why the URL is invalid.
        public var cause: String
    }

    static let scheme = "s3://"

    public init(_ url: String) throws(Problem) {
        guard url.hasPrefix(Self.scheme) else { throw Problem(cause: "'\(url)' does not begin with \(Self.scheme)") }
        let parts = url.dropFirst(Self.scheme.count).split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        bucket = parts[0]
        // The AWS naming rules that matter for building a URL.
        let isName =
            bucket.allSatisfy { Self.isLetterOrDigit($0) && !$0.isUppercase || "-.".contains($0) }
            && (3...63).contains(bucket.count) && !bucket.contains("..")
        guard isName else { throw Problem(cause: "'\(bucket)' is not a valid bucket name") }
        var folders = parts.dropFirst()
        if folders.last == "" { folders = folders.dropLast() }
        if let folder = folders.first(where: { !Self.isFolder($0) }) {
            throw Problem(cause: "'\(folder)' in '\(url)' cannot be part of a prefix")
        }
        prefix = folders.joined(separator: "/")
    }

    private static func isLetterOrDigit(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber)
    }

    private static func isFolder(_ name: String) -> Bool {
        !name.isEmpty && !name.hasPrefix(".") && name.count <= 200
            && name.allSatisfy { isLetterOrDigit($0) || "-_.".contains($0) }
    }

    public var url: String { Self.scheme + path }
    /// The URL without its scheme.
    var path: String { bucket + (prefix.isEmpty ? "" : "/\(prefix)") }

    /// Returns the key prefix of a cluster's backups.
    public func backups(of cluster: ClusterIdentity) -> String {
        "\(prefix.isEmpty ? "" : "\(prefix)/")\(BackupSpec.storeFolder)/\(BackupSpec.path(of: cluster))"
    }

    /// Returns a bucket's endpoint and the path prefix of its objects there.
    public static func address(of bucket: String, region: String) -> (server: String, root: String) {
        let domain = AWSPartition(assumedFor: region).domain
        // The wildcard certificate doesn't cover bucket names that contain a dot.
        let isInHost = !bucket.contains(".")
        return ("https://\(isInHost ? "\(bucket)." : "")s3.\(region).\(domain)", isInHost ? "" : "/\(bucket)")
    }
}
