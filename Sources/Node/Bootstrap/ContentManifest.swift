public import ClusterModel
import Crypto
import Foundation

/// A machine's record of the content delivered to it. It is written last, so a machine without it has an incomplete delivery.
public struct ContentManifest: Codable, Sendable, Equatable {
    public static let path = "/etc/slipway/content.json"
    public static let checksumsPath = "/etc/slipway/content.sha256"
    /// The file that lists the paths changed by unfinished deliveries.
    static let pendingPath = "/etc/slipway/changed"

    /// The file with the user's settings that were last applied completely. It is absent if there are none.
    public static let settingsPath = "/etc/slipway/content.settings"

    /// The content's `NodeContent.specDigest`.
    public var specDigest: String
    /// The hex SHA-256 digest of `checksums`.
    public var contentDigest: String
    /// The checksums of the delivered files, in the format of `sha256sum --check`. The user's secret files aren't among them.
    public var checksums: String
    /// The checksums of the user's secret files. They could confirm a guess, so they stay out of the script, which a process list shows.
    private var secretChecksums: String
    /// The earliest expiry of the delivered certificates as a Unix time, or nil if there are none.
    public var certificatesUntil: Int?
    /// The mark of the secrets that the content was rendered with.
    public var secrets: SecretsMark?
    public var settings = NodeSettings()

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
        func lines(_ files: [NodeFile]) -> String {
            files.filter(\.inDigest).sorted { $0.path < $1.path }
                .compactMap { file in sums[file.path].map { "\($0)  \(file.path)\n" } }.joined()
        }
        func isSecretFile(_ file: NodeFile) -> Bool { if case .secret(.file) = file.content { true } else { false } }
        checksums = lines(content.files.filter { !isSecretFile($0) })
        secretChecksums = lines(content.files.filter(isSecretFile))
        contentDigest = SHA256.hash(data: Array(checksums.utf8)).hexadecimal
        specDigest = content.specDigest
    }

    /// The text of the file at `path`.
    public var json: String {
        var fields = ["contentDigest": contentDigest, "specDigest": specDigest, "release": SlipwayVersion.text]
        if let secrets { fields["secrets"] = "\(secrets)" }
        if let certificatesUntil { fields["certificatesUntil"] = "\(certificatesUntil)" }
        fields["settings"] = settingsSummary
        return CanonicalJSON.text(fields) + "\n"
    }

    private var settingsSummary: String? { settings.isEmpty ? nil : NodeSettings.encoded(summary: settings.summary) }

    /// A script that writes both files and clears the list of pending changes. It ends a delivery, after every effect has been applied.
    /// Run it with `finishInput`.
    public var finishScript: HostScript {
        HostScript(
            .recordDelivery(
                specDigest: specDigest, certificatesUntil: certificatesUntil, secrets: secrets, release: SlipwayVersion.text,
                settings: settingsSummary),
            """
            set -eu
            umask 077
            printf '%s' \(checksums.shellWord) >\(Self.checksumsPath).new
            printf '%s' \(json.shellWord) >\(Self.path).new
            \(storeSettings)
            mv -f \(Self.checksumsPath).new \(Self.checksumsPath)
            for record in /etc/slipway/originals/*/path; do
                [ ! -e "$record" ] || cut -c 67- \(Self.checksumsPath) | grep -qxFf "$record" || mv -T "${record%/*}" "$(mktemp -d /etc/slipway/originals/.old.XXXXXX)"
            done
            rm -rf /etc/slipway/originals/.old.*
            \(BinaryRecord.script)
            mv -f \(Self.path).new \(Self.path)
            rm -f \(Self.pendingPath)

            """)
    }

    private var storeSettings: String {
        guard !settings.isEmpty else { return "rm -f \(Self.settingsPath)" }
        let addChecksums = secretChecksums.isEmpty ? "" : "sed 1d \(Self.settingsPath).new >>\(Self.checksumsPath).new; "
        return "cat >\(Self.settingsPath).new; \(addChecksums)mv -f \(Self.settingsPath).new \(Self.settingsPath)"
    }

    /// The standard input for `finishScript`: the settings on one line, and then the checksums of any secret files. Files can be too large
    /// for a command line.
    public var finishInput: [UInt8] {
        settings.isEmpty ? [] : Array((CanonicalJSON.text(settings) + (secretChecksums.isEmpty ? "" : "\n" + secretChecksums)).utf8)
    }

    /// A script that prints the settings of the last complete delivery.
    public static let settingsScript = HostScript(.readSettings, "[ ! -e \(settingsPath) ] || cat \(settingsPath)")

    /// Parses the output of `settingsScript`.
    public static func settings(from output: String) throws -> NodeSettings {
        guard !output.isEmpty else { return NodeSettings() }
        return try JSONDecoder().decode(NodeSettings.self, from: Data(output.utf8.prefix { $0 != UInt8(ascii: "\n") }))
    }
}
