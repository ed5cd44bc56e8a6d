/// A folder of a bucket, as `s3://BUCKET/PREFIX` names it.
public struct S3Folder: Sendable, Hashable {
    public var bucket: String
    /// Without slashes at its ends; may be empty.
    public var prefix: String

    public struct Problem: Error {
        /// What is wrong, about the text that was read.
        public var cause: String
    }

    static let scheme = "s3://"

    public init(_ url: String) throws(Problem) {
        guard url.hasPrefix(Self.scheme) else { throw Problem(cause: "'\(url)' does not begin with \(Self.scheme)") }
        let parts = url.dropFirst(Self.scheme.count).split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        bucket = parts[0]
        // AWS' own rules, as far as they matter for an address.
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
    /// Without the scheme.
    var path: String { bucket + (prefix.isEmpty ? "" : "/\(prefix)") }

    /// What the keys of a cluster's copies begin with.
    public func backups(of cluster: ClusterIdentity) -> String {
        "\(prefix.isEmpty ? "" : "\(prefix)/")\(BackupSpec.storeFolder)/\(BackupSpec.path(of: cluster))"
    }

    /// Where a bucket answers, and what its objects' paths begin with there.
    public static func address(of bucket: String, region: String) -> (server: String, root: String) {
        let domain = AWSPartition(assumedFor: region).domain
        // A certificate's wildcard covers no name with a further dot.
        let isInHost = !bucket.contains(".")
        return ("https://\(isInHost ? "\(bucket)." : "")s3.\(region).\(domain)", isInHost ? "" : "/\(bucket)")
    }
}
