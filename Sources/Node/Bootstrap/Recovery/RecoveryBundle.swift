public import ClusterModel
import Crypto
import Foundation

/// The spec and all secrets, stored on each control plane machine in case the state store is lost. Only root can read it. Anyone with an
/// authorized SSH key can rebuild the store from it.
///
/// The bundle is excluded from content digests, because the spec includes machine counts, which must not affect what a machine runs.
public struct RecoveryBundle: Sendable, Equatable {
    public static let path = "\(NodePaths.slipway)/recovery.json"
    /// The file with the bundle's digest and the checksum of its file. It is written last.
    public static let checksumPath = "\(NodePaths.slipway)/recovery.sha256"
    public static let formatVersion = 1
    /// The `doing` text of errors from `init(_:)`.
    public static let reading = "reading the recovery bundle"

    public var cluster: ClusterIdentity
    public var lineage: String
    /// The state's serial when the bundle was written. A higher serial means a newer bundle.
    public var serial: Int
    public var desired: Cluster
    /// The secrets by name, in the state store's format.
    public var secrets: [String: Secret]

    public init(cluster: ClusterIdentity, lineage: String, serial: Int, desired: Cluster, secrets: [String: Secret]) {
        self.cluster = cluster
        self.lineage = lineage
        self.serial = serial
        self.desired = desired
        self.secrets = secrets
    }

    /// Returns the digest that determines whether a bundle is current. It covers the spec and the secrets version, not the serial or
    /// lineage.
    public static func digest(cluster: ClusterIdentity, desired: Cluster, secretsVersion: String) -> String {
        struct Digested: Encodable {
            var format = RecoveryBundle.formatVersion
            var cluster: ClusterIdentity
            var desired: Cluster
            var secretsVersion: String
        }
        return CanonicalJSON.digest(Digested(cluster: cluster, desired: desired, secretsVersion: secretsVersion))
    }

    // MARK: The file

    private struct File: Codable {
        var formatVersion: Int
        var cluster: ClusterIdentity
        var lineage: String
        var serial: Int
        var desired: Cluster
        /// The secrets in Base64.
        var secrets: [String: String]
    }

    /// The file's content.
    public var bytes: Secret {
        Secret(
            CanonicalJSON.text(
                File(
                    formatVersion: Self.formatVersion, cluster: cluster, lineage: lineage, serial: serial, desired: desired,
                    secrets: secrets.mapValues { Data($0.reveal()).base64EncodedString() })) + "\n")
    }

    /// - Throws: A `SlipwayError` that never quotes the content.
    public init(_ bytes: Secret) throws {
        struct Version: Decodable { var formatVersion: Int }
        func failure(_ cause: String, _ hint: Advice? = nil) -> SlipwayError {
            SlipwayError(.failed, doing: Self.reading, cause: cause, hint: hint)
        }
        let data = Data(bytes.reveal())
        guard let version = try? JSONDecoder().decode(Version.self, from: data).formatVersion else {
            throw failure("the recovery bundle is damaged")
        }
        guard version <= Self.formatVersion else {
            throw failure(
                "its format version is \(version), this version of Slipway reads up to \(Self.formatVersion)",
                "use the version of Slipway that wrote it, or a newer one")
        }
        guard let file = try? JSONDecoder().decode(File.self, from: data) else { throw failure("the recovery bundle is damaged") }
        let secrets = try file.secrets.mapValues { text in
            guard let bytes = Data(base64Encoded: text) else { throw failure("the recovery bundle is damaged") }
            return Secret([UInt8](bytes))
        }
        self.init(cluster: file.cluster, lineage: file.lineage, serial: file.serial, desired: file.desired, secrets: secrets)
    }

    // MARK: On a machine

    /// Returns a script that reads the bundle from standard input, verifies it and moves it into place, with the checksum file last.
    /// - Parameter digest: The bundle's `digest`.
    public func storeScript(digest: String) -> HostScript {
        let sum = SHA256.hash(data: bytes.reveal()).hexadecimal
        return HostScript(
            .storeRecoveryBundle(digest: digest),
            """
            set -eu
            umask 077
            mkdir -p \(NodePaths.slipway)
            cat >\(Self.path).new
            echo "\(sum)  \(Self.path).new" | sha256sum --check --status
            printf '# %s\\n%s  %s\\n' \(digest.shellWord) \(sum) \(Self.path) >\(Self.checksumPath).new
            sync \(Self.path).new \(Self.checksumPath).new
            mv -f \(Self.path).new \(Self.path)
            mv -f \(Self.checksumPath).new \(Self.checksumPath)

            """)
    }

    /// A script that prints the bundle. It exits with 3 if there is none and with 4 if it is corrupt.
    public static let readScript = HostScript(
        .readRecoveryBundle,
        """
        [ -e \(path) ] || exit 3
        sha256sum --check --status \(checksumPath) 2>/dev/null || exit 4
        cat \(path)

        """)

    /// A script that prints the stored bundle's digest, or nothing if the bundle is missing or corrupt.
    public static let digestScript = HostScript(
        .readRecoveryDigest,
        """
        if sha256sum --check --status \(checksumPath) 2>/dev/null; then sed -n 's/^# \\([0-9a-f]*\\)$/\\1/p' \(checksumPath) | head -n 1; fi

        """)
}
