import ClusterModel
import Crypto
import Foundation

/// The stored form of secrets: sealed with a key, and bound to a cluster's lineage and the format version.
struct SecretsDocument: Codable, Sendable {
    /// The newest version. Documents without an envelope are still written as version 1, so that older releases can read them.
    static let formatVersion = 2
    private static let versionWithoutEnvelope = 1
    /// The lineage of values that aren't a cluster's secrets, so that no state accepts them as its own.
    static let noLineage = "none"

    var formatVersion: Int
    /// The lineage, in plaintext so that the secrets can be opened when the state is lost.
    var lineage: String
    var keyID: String
    /// The passphrase's derivation parameters; nil for other kinds of key.
    var derivation: Derivation?
    /// The data key encrypted by KMS; nil for other kinds of key. Added in version 2.
    var envelope: Envelope?
    /// Base64 of nonce, ciphertext and tag of ChaCha20-Poly1305.
    var box: String

    private static func associatedData(_ lineage: String, _ envelope: Envelope?) -> Data {
        guard let envelope else { return Data("slipway secrets \(versionWithoutEnvelope) \(lineage)".utf8) }
        return Data("slipway secrets \(formatVersion) \(lineage) \(envelope.kmsKey) \(envelope.dataKey)".utf8)
    }

    /// Whether the key comes from a key file.
    var usesKeyFile: Bool { derivation == nil && envelope == nil }

    init(sealing secrets: [String: Secret], lineage: String, key: StoreKey, derivation: Derivation? = nil, envelope: Envelope? = nil) throws
    {
        let content = try StateCoding.encode(secrets.mapValues { Data($0.reveal()).base64EncodedString() })
        // A random 96-bit nonce is safe, because a key seals far fewer than 2^32 documents.
        let sealed = try ChaChaPoly.seal(content, using: key.encryption, authenticating: Self.associatedData(lineage, envelope))
        formatVersion = envelope == nil ? Self.versionWithoutEnvelope : Self.formatVersion
        self.lineage = lineage
        keyID = key.id
        self.derivation = derivation
        self.envelope = envelope
        box = sealed.combined.base64EncodedString()
    }

    init(sealing secrets: [String: Secret], lineage: String, with seal: SecretsKey.Seal) throws {
        try self.init(sealing: secrets, lineage: lineage, key: seal.key, derivation: seal.derivation, envelope: seal.envelope)
    }

    /// Parses the document without decrypting it. Throws `.refused`.
    init(_ bytes: [UInt8], cluster: String) throws {
        struct Version: Decodable { var formatVersion: Int }
        if let version = try? StateCoding.decode(Version.self, bytes), version.formatVersion > Self.formatVersion {
            throw Self.refusal(
                cluster, "their format version is \(version.formatVersion), this version of Slipway reads up to \(Self.formatVersion)",
                hint: "use the version of Slipway that wrote them, or a newer one")
        }
        guard let document = try? StateCoding.decodeLosslessly(Self.self, bytes.last == Self.newline ? bytes.dropLast() : bytes[...]),
            document.formatVersion == (document.envelope == nil ? Self.versionWithoutEnvelope : Self.formatVersion),
            document.derivation == nil || document.envelope == nil
        else {
            throw Self.damaged(cluster)
        }
        self = document
    }

    func bytes() throws -> [UInt8] { try StateCoding.encode(self) + [UInt8(ascii: "\n")] }

    /// Decrypts the secrets. Throws `.refused` if the key is wrong, or if they are damaged or belong to another cluster.
    func open(with key: StoreKey, at path: String, cluster: String) throws -> [String: Secret] {
        guard key.id == keyID else { throw wrongKey(key, at: path, cluster: cluster) }
        guard let combined = Data(base64Encoded: box), let sealed = try? ChaChaPoly.SealedBox(combined: combined),
            let content = try? ChaChaPoly.open(sealed, using: key.encryption, authenticating: Self.associatedData(lineage, envelope)),
            let texts = try? StateCoding.decode([String: String].self, content)
        else { throw Self.damaged(cluster) }
        return try texts.mapValues { text in
            guard let bytes = Data(base64Encoded: text) else { throw Self.damaged(cluster) }
            return Secret([UInt8](bytes))
        }
    }

    /// Returns the error for a key that didn't seal these secrets.
    func wrongKey(_ key: StoreKey, at path: String, cluster: String) -> SlipwayError {
        Self.refusal(
            cluster, "the key in \(path) is \(key.id), but \(keyID) encrypted the secrets",
            hint: "restore the key file of \(keyID), or specify it with --key-file")
    }

    func check(lineage: String, cluster: String) throws {
        guard lineage == self.lineage else {
            throw Self.refusal(
                cluster, "the secrets have lineage \(self.lineage), but the state has \(lineage)",
                hint: "state and secrets of two clusters were mixed: restore both from the same copy")
        }
    }

    private static let newline = UInt8(ascii: "\n")
    private static let damage = "secrets.enc is damaged"

    static func damaged(_ cluster: String) -> SlipwayError { refusal(cluster, damage, hint: "restore it from a copy") }

    /// Returns whether the error reports a corrupt document.
    static func isDamage(_ error: SlipwayError) -> Bool { error.code == .refused && error.cause == damage }

    private static func refusal(_ cluster: String, _ cause: String, hint: Advice) -> SlipwayError {
        SlipwayError(.refused, at: Address(.secrets, cluster), doing: "opening the secrets", cause: cause, hint: hint)
    }
}
