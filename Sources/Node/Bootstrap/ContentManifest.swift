public import ClusterModel
import Crypto

/// A machine's record of the content delivered to it. It is written last, so a machine without it has an incomplete delivery.
public struct ContentManifest: Codable, Sendable, Equatable {
    public static let path = "/etc/slipway/content.json"
    public static let checksumsPath = "/etc/slipway/content.sha256"
    /// The file that lists the paths changed by unfinished deliveries.
    static let pendingPath = "/etc/slipway/changed"

    /// The content's `NodeContent.specDigest`.
    public var specDigest: String
    /// The hex SHA-256 digest of `checksums`.
    public var contentDigest: String
    /// The checksums of the delivered files, in the format of `sha256sum --check`.
    public var checksums: String
    /// The earliest expiry of the delivered certificates as a Unix time, or nil if there are none.
    public var certificatesUntil: Int?
    /// The mark of the secrets that the content was rendered with.
    public var secrets: SecretsMark?

    /// - Parameters:
    ///   - delivered: All files of `content`, except those of the kept certificates.
    ///   - keeping: The existing certificates that were kept.
    ///   - certificatesUntil: The earliest expiry of any certificate, as a Unix time.
    public init(
        _ content: NodeContent, delivered: [DeliveredFile], keeping: [PresentCertificate] = [], certificatesUntil: Int? = nil,
        secrets: SecretsMark? = nil
    ) {
        self.certificatesUntil = certificatesUntil
        self.secrets = secrets
        var sums: [String: String] = [:]
        for certificate in keeping { sums.merge(certificate.checksums) { $1 } }
        for file in delivered { sums[file.path] = SHA256.hash(data: file.bytes.reveal()).hexadecimal }
        checksums = content.files.filter(\.inDigest).sorted { $0.path < $1.path }
            .compactMap { file in sums[file.path].map { "\($0)  \(file.path)\n" } }.joined()
        contentDigest = SHA256.hash(data: Array(checksums.utf8)).hexadecimal
        specDigest = content.specDigest
    }

    /// The text of the file at `path`.
    public var json: String {
        var fields = ["contentDigest": contentDigest, "specDigest": specDigest, "release": SlipwayVersion.text]
        if let secrets { fields["secrets"] = "\(secrets)" }
        if let certificatesUntil { fields["certificatesUntil"] = "\(certificatesUntil)" }
        return CanonicalJSON.text(fields) + "\n"
    }

    /// A script that writes both files and clears the list of pending changes. It ends a delivery, after every effect has been applied.
    public var finishScript: String {
        """
        set -eu
        umask 077
        printf '%s' \(checksums.shellWord) >\(Self.checksumsPath).new
        printf '%s' \(json.shellWord) >\(Self.path).new
        mv -f \(Self.checksumsPath).new \(Self.checksumsPath)
        mv -f \(Self.path).new \(Self.path)
        rm -f \(Self.pendingPath)

        """
    }
}
