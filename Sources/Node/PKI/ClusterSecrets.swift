public import ClusterModel
import Crypto
public import Foundation

/// All of a cluster's secrets. They are created with the cluster and kept for its lifetime.
///
/// No description, reflection or error shows a key.
public struct ClusterSecrets: Sendable, Equatable {
    /// A random id that is unique to this set and not secret: 32 lower-case hexadecimal digits.
    public let id: String
    /// The authorities that currently issue certificates.
    var authorities: CASet
    /// The key that currently signs service account tokens.
    var serviceAccount: ServiceAccountKey
    /// The key that currently encrypts Secrets in etcd.
    var encryption: EncryptionKey
    /// Additional keys for decrypting Secrets, because an etcd backup may be older than the current key.
    var otherEncryptionKeys: [EncryptionKey] = []
    /// A counter that increases with each rotation stage, to tell older copies of the secrets from newer ones.
    public internal(set) var generation = 0
    /// The rotation in progress, or nil if there is none.
    public internal(set) var rotation: KeyRotation?
    /// The key that Slipway logs in to the machines with.
    public internal(set) var sshKey: SSHKeyPair
    /// The 32 bytes that every machine's host key is derived from.
    let hostKeySeed: Secret
    /// `USER:PASSWORD` for registries, by `RegistrySpec.login`.
    public private(set) var registryLogins: [String: Secret] = [:]
    /// The content of the user's secret files, by `FileSpec.secretVersion`.
    public internal(set) var files: [String: Secret] = [:]
    /// The encoded objects of the stored entries of `manifests`, by `ManifestSpec.storedVersion`.
    public internal(set) var manifests: [String: Secret] = [:]

    static let symmetricKeySize = 32

    /// Generates a complete new set with the system's random generator.
    /// - Throws: `SlipwayError` if the cluster's name is not valid in a certificate.
    public static func generate(clusterName: String, now: Date) throws -> ClusterSecrets {
        ClusterSecrets(
            id: randomBytes(16).hexadecimal, authorities: try CASet(clusterName: clusterName, now: now),
            serviceAccount: ServiceAccountKey(), encryption: EncryptionKey(number: 1), sshKey: SSHKeyPair(),
            hostKeySeed: Secret(randomBytes(symmetricKeySize)))
    }

    /// Returns new secrets for a cluster that starts with this one's data. Credentials for one cluster don't work on the other. The
    /// existing encryption keys are kept only for reading.
    /// - Parameter keepsTokens: whether service account tokens from either cluster are valid on both.
    public func forCopy(named clusterName: String, now: Date, keepsTokens: Bool = false) throws -> ClusterSecrets {
        var copy = try Self.generate(clusterName: clusterName, now: now)
        if keepsTokens { copy.serviceAccount = serviceAccount }
        copy.encryption = EncryptionKey(number: nextEncryptionNumber)
        copy.otherEncryptionKeys = allEncryptionKeys.sorted { $0.number > $1.number }
        copy.registryLogins = registryLogins
        copy.files = files
        copy.manifests = manifests
        return copy
    }

    /// The next unused key number. Numbers must be unique within a cluster's data.
    var nextEncryptionNumber: Int { (allEncryptionKeys.map(\.number).max() ?? 0) + 1 }

    /// Returns whether these keys can decrypt the Secrets of the cluster that `other` belongs to.
    public func reads(dataOf other: ClusterSecrets) -> Bool { encryptionKeys.contains(other.encryptionKey) }

    public func authority(_ name: CAName) -> CertificateAuthority { authorities[name] }
    /// The earliest expiry date of the issuing authorities.
    public var caExpiry: Date { min(authorities.kubernetes.notAfter, authorities.etcd.notAfter, authorities.frontProxy.notAfter) }
    /// The date from which all issuing authorities are valid.
    public var caStart: Date { authorities.start }
    /// The date from which all authorities are valid, including those of a rotation in progress.
    public var latestCAStart: Date { max(caStart, rotation?.authorities?.start ?? caStart) }
    /// PEM (PKCS #8) of the P-256 key that signs the tokens of service accounts.
    public var serviceAccountKey: Secret { serviceAccount.key }
    /// The 32 bytes that Secrets are encrypted with in etcd.
    public var encryptionKey: Secret { encryption.bytes }
    /// All encryption keys: the current one, earlier ones, and any that is about to be used.
    public var encryptionKeys: [Secret] { allEncryptionKeys.map(\.bytes) }
    /// All encryption keys, with the current one first.
    var allEncryptionKeys: [EncryptionKey] { [encryption] + otherEncryptionKeys }

    /// Returns a copy with `login` added, and with only the existing logins in `kept`.
    public func adding(_ login: Secret?, named id: String, keeping kept: Set<String>) -> ClusterSecrets {
        var secrets = self
        secrets.registryLogins = registryLogins.filter { kept.contains($0.key) }
        secrets.registryLogins[id] = login
        return secrets
    }

    /// Issues a certificate from the authority that the request names. See `CertificateAuthority.issue`.
    public func issue(
        _ request: CertificateRequest, now: Date, lifetime: Duration = CertificateAuthority.leafLifetime
    ) throws -> IssuedCertificate {
        try authority(request.authority).issue(request, now: now, lifetime: lifetime)
    }

    /// A short name for exactly this set: 16 lower-case hexadecimal digits, the same on every machine and in every run.
    ///
    /// It is derived from the authorities' certificates, the public keys and `id`, never from a private or symmetric key, because it
    /// appears in plans and logs.
    public var versionID: String {
        var hash = SHA256()
        var parts = [id] + CAName.allCases.map { authority($0).certificatePEM }
        parts += [serviceAccount.publicKey, sshKey.authorizedKey(comment: "")]
        // Add these only when present, so that the id of a set that was never rotated stays the same.
        if let other = rotation?.authorities { parts += CAName.allCases.map { other[$0].certificatePEM } }
        if let other = rotation?.serviceAccount { parts.append(other.publicKey) }
        if let other = rotation?.sshKey { parts.append(other.authorizedKey(comment: "")) }
        let encrypting = allEncryptionKeys.map(\.name)
        if encrypting != [EncryptionKey.firstName] { parts += encrypting }
        for part in parts {
            hash.update(data: Data(part.utf8))
            // Parts contain no NUL, so this separator makes their boundaries part of the hash.
            hash.update(data: [0])
        }
        return hash.finalize().prefix(8).hexadecimal
    }
}

extension ClusterSecrets {
    public var mark: SecretsMark { SecretsMark(generation: generation, version: versionID) }

    /// Returns a copy whose generation is later than that of a machine's secrets.
    public func following(_ mark: SecretsMark) -> ClusterSecrets {
        var secrets = self
        secrets.generation = max(generation, mark.generation + 1)
        return secrets
    }

    /// Returns whether these secrets are newer than `other`. Compares encryption key numbers first, because those keys are never removed
    /// and earlier Slipway releases count nothing else.
    public func isNewer(than other: ClusterSecrets) -> Bool {
        func age(_ secrets: ClusterSecrets) -> (Int, Int) { (secrets.allEncryptionKeys.map(\.number).max() ?? 0, secrets.generation) }
        return age(self) > age(other)
    }
}

extension ClusterSecrets: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    public var description: String { "ClusterSecrets(\(versionID))" }
    public var debugDescription: String { description }
    public var customMirror: Mirror { Mirror(self, children: ["versionID": versionID]) }
}
