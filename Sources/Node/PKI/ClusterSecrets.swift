public import ClusterModel
import Crypto
public import Foundation

/// Everything that a cluster must keep secret, made once with the cluster and kept for its life.
///
/// No description, reflection or error shows a key.
public struct ClusterSecrets: Sendable, Equatable {
    /// Random, made with the set, not secret: 32 lower-case hexadecimal digits. Two sets never share it.
    public let id: String
    /// What issues certificates now.
    var authorities: CASet
    /// What signs the tokens of service accounts now.
    var serviceAccount: ServiceAccountKey
    /// What Secrets are encrypted with in etcd now.
    var encryption: EncryptionKey
    /// What Secrets in etcd are read with besides: those of a copy of its data may be older than the key that is used now.
    var otherEncryptionKeys: [EncryptionKey] = []
    /// How often any of this was exchanged, stage by stage: copies of the set are told apart by it.
    public internal(set) var generation = 0
    /// Nil while nothing is exchanged.
    public internal(set) var rotation: KeyRotation?
    /// The key that Slipway logs in to the machines with.
    public internal(set) var sshKey: SSHKeyPair
    /// The 32 bytes that every machine's host key is derived from.
    let hostKeySeed: Secret
    /// `USER:PASSWORD` for registries, by `RegistrySpec.login`.
    public private(set) var registryLogins: [String: Secret] = [:]

    static let symmetricKeySize = 32

    /// Makes a complete new set from the system's random generator.
    /// - Throws: `SlipwayError` when the cluster's name cannot stand in a certificate.
    public static func generate(clusterName: String, now: Date) throws -> ClusterSecrets {
        ClusterSecrets(
            id: randomBytes(16).hexadecimal, authorities: try CASet(clusterName: clusterName, now: now),
            serviceAccount: ServiceAccountKey(), encryption: EncryptionKey(number: 1), sshKey: SSHKeyPair(),
            hostKeySeed: Secret(randomBytes(symmetricKeySize)))
    }

    /// A new set for another cluster that begins with this one's data. Nobody who may log in to one cluster may for that log in to the
    /// other. The keys that the data was encrypted with are there for reading alone.
    /// - Parameter keepsTokens: whether tokens that this cluster has signed are to serve there, and the other way round.
    public func forCopy(named clusterName: String, now: Date, keepsTokens: Bool = false) throws -> ClusterSecrets {
        var copy = try Self.generate(clusterName: clusterName, now: now)
        if keepsTokens { copy.serviceAccount = serviceAccount }
        copy.encryption = EncryptionKey(number: nextEncryptionNumber)
        copy.otherEncryptionKeys = allEncryptionKeys.sorted { $0.number > $1.number }
        copy.registryLogins = registryLogins
        return copy
    }

    /// No two of a cluster's data have the same.
    var nextEncryptionNumber: Int { (allEncryptionKeys.map(\.number).max() ?? 0) + 1 }

    /// Whether Secrets of a cluster's data can be read with these keys.
    public func reads(dataOf other: ClusterSecrets) -> Bool { encryptionKeys.contains(other.encryptionKey) }

    public func authority(_ name: CAName) -> CertificateAuthority { authorities[name] }
    /// When the first of those that issue certificates ends.
    public var caExpiry: Date { min(authorities.kubernetes.notAfter, authorities.etcd.notAfter, authorities.frontProxy.notAfter) }
    /// When the last of those that issue certificates becomes valid.
    public var caStart: Date { authorities.start }
    /// The same, counting those that a rotation holds besides.
    public var latestCAStart: Date { max(caStart, rotation?.authorities?.start ?? caStart) }
    /// PEM (PKCS #8) of the P-256 key that signs the tokens of service accounts.
    public var serviceAccountKey: Secret { serviceAccount.key }
    /// The 32 bytes that Secrets are encrypted with in etcd.
    public var encryptionKey: Secret { encryption.bytes }
    /// The same and those that were used before, or will be.
    public var encryptionKeys: [Secret] { allEncryptionKeys.map(\.bytes) }
    /// The one that is used now comes first.
    var allEncryptionKeys: [EncryptionKey] { [encryption] + otherEncryptionKeys }

    /// The same with the logins `kept`, and another one.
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
    /// Made from the authorities' certificates, the public keys and `id`, never from a private key or a symmetric one:
    /// it stands in plans and logs.
    public var versionID: String {
        var hash = SHA256()
        var parts = [id] + CAName.allCases.map { authority($0).certificatePEM }
        parts += [serviceAccount.publicKey, sshKey.authorizedKey(comment: "")]
        // A set that never exchanged anything has the name that it always had.
        if let other = rotation?.authorities { parts += CAName.allCases.map { other[$0].certificatePEM } }
        if let other = rotation?.serviceAccount { parts.append(other.publicKey) }
        if let other = rotation?.sshKey { parts.append(other.authorizedKey(comment: "")) }
        let encrypting = allEncryptionKeys.map(\.name)
        if encrypting != [EncryptionKey.firstName] { parts += encrypting }
        for part in parts {
            hash.update(data: Data(part.utf8))
            // Parts hold no NUL: the boundaries between them are part of what is hashed.
            hash.update(data: [0])
        }
        return hash.finalize().prefix(8).hexadecimal
    }
}

extension ClusterSecrets {
    public var mark: SecretsMark { SecretsMark(generation: generation, version: versionID) }

    /// The same as a successor of those that a machine has.
    public func following(_ mark: SecretsMark) -> ClusterSecrets {
        var secrets = self
        secrets.generation = max(generation, mark.generation + 1)
        return secrets
    }

    /// Whether these are from after the others. Keys for Secrets never leave a set, so their numbers come first: earlier releases of
    /// Slipway count nothing else.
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
