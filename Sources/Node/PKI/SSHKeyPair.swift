import ClusterModel
import Crypto
import Foundation

/// An ed25519 key pair for SSH: a user's, or a machine's host key.
///
/// The private key never appears in descriptions or reflection.
public struct SSHKeyPair: Sendable {
    static let keyType = "ssh-ed25519"

    /// The 32 bytes of the public key.
    let publicKey: [UInt8]
    /// The 32-byte seed of the private key (RFC 8032).
    let seed: Secret
    /// The cached `privateKeyFile`, which every command on a machine needs.
    let keyFile: Secret

    /// Generates a new pair with the system's random generator.
    public init() {
        let key = Curve25519.Signing.PrivateKey()
        publicKey = [UInt8](key.publicKey.rawRepresentation)
        seed = Secret([UInt8](key.rawRepresentation))
        keyFile = Self.keyFile(publicKey: publicKey, seed: seed)
    }

    /// Derives the pair from a seed. Returns nil unless the seed has 32 bytes.
    init?(seed: Secret) {
        guard let key = try? Curve25519.Signing.PrivateKey(rawRepresentation: seed.reveal()) else { return nil }
        publicKey = [UInt8](key.publicKey.rawRepresentation)
        self.seed = seed
        keyFile = Self.keyFile(publicKey: publicKey, seed: seed)
    }

    /// Returns the line for `authorized_keys` and `known_hosts`, without a newline.
    ///
    /// Removes characters from `comment` that could start a new line, because that line would be read as another key.
    public func authorizedKey(comment: String) -> String {
        let line = "\(Self.keyType) \(Data(publicBlob).base64EncodedString())"
        let safe = String(String.UnicodeScalarView(comment.unicodeScalars.filter { !$0.properties.generalCategory.isInvisible }))
            .trimmingCharacters(in: .whitespaces)
        return safe.isEmpty ? line : "\(line) \(safe)"
    }

    /// `SHA256:...`, base64 without padding, as OpenSSH prints it.
    public var fingerprint: String { SHA256.hash(data: publicBlob).sshFingerprint }
}

extension SSHKeyPair: Equatable {}

extension SSHKeyPair: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    public var description: String { "SSHKeyPair(\(fingerprint))" }
    public var debugDescription: String { description }
    public var customMirror: Mirror { Mirror(self, children: ["fingerprint": fingerprint]) }
}
