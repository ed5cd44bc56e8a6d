internal import ClusterModel
internal import Crypto
internal import CryptoExtras
internal import Foundation

/// A private key file that can sign without an agent.
struct SSHIdentity {
    /// The file's content, as libssh2 reads it.
    let privateKey: [UInt8]
    let publicKey: PublicKeyBlob
    /// Slipway signs with RSA keys itself, because libssh2 1.10 would use SHA-1, which OpenSSH rejects.
    private let rsa: _RSA.Signing.PrivateKey?

    /// - Throws: A permanent `SlipwayError` that explains why the key is unusable.
    init(_ secret: Secret) throws {
        privateKey = secret.reveal()
        let text = String(decoding: privateKey, as: UTF8.self)
        if !text.contains(Self.begin), text.contains("PRIVATE KEY-----") {
            guard !text.contains("ENCRYPTED") else { throw Self.unusable("the key is protected by a passphrase") }
            guard let key = try? _RSA.Signing.PrivateKey(pemRepresentation: text), let numbers = try? key.publicKey.getKeyPrimitives()
            else { throw Self.unusable("a key in PEM format must be an RSA key of at least 2048 bits") }
            rsa = key
            publicKey = PublicKeyBlob(rsaExponent: Array(numbers.publicExponent), modulus: Array(numbers.modulus))
            return
        }
        let file = try Self.parse(text)
        publicKey = file.publicKey
        guard file.cipher == "none" else { throw Self.unusable("the key is protected by a passphrase") }
        guard !publicKey.isHardwareKey else { throw Self.unusable("a hardware key works only through the agent") }
        guard let type = publicKey.type else { throw Self.unusable("its file is damaged") }
        guard publicKey.isRSA || type == "ssh-ed25519" || type.hasPrefix("ecdsa-sha2-nistp") else {
            throw Self.unusable("keys of type \(type) are not supported")
        }
        rsa = publicKey.isRSA ? try Self.rsaKey(from: file.privatePart) : nil
    }

    /// Returns the public key, which is readable even with a passphrase, or nil if the file isn't in OpenSSH format.
    static func publicKey(of secret: Secret) -> PublicKeyBlob? { try? parse(String(decoding: secret.reveal(), as: UTF8.self)).publicKey }

    func rsaSignature(of data: [UInt8], hash: RSAHash) throws -> [UInt8] {
        guard let rsa else { throw SlipwayError(.bug, doing: "signing the login", cause: "the key is not an RSA key") }
        let signature =
            switch hash {
            case .sha256: try rsa.signature(for: SHA256.hash(data: data), padding: .insecurePKCS1v1_5)
            case .sha512: try rsa.signature(for: SHA512.hash(data: data), padding: .insecurePKCS1v1_5)
            }
        return Array(signature.rawRepresentation)
    }

    private static let begin = "-----BEGIN OPENSSH PRIVATE KEY-----"

    private static func parse(_ text: String) throws -> (cipher: String, publicKey: PublicKeyBlob, privatePart: [UInt8]) {
        guard let begin = text.range(of: begin),
            let end = text.range(of: "-----END OPENSSH PRIVATE KEY-----", range: begin.upperBound..<text.endIndex),
            let data = Data(base64Encoded: String(text[begin.upperBound..<end.lowerBound]), options: .ignoreUnknownCharacters)
        else { throw unusable("the file is not a private key in OpenSSH or PEM format") }

        let magic = Array("openssh-key-v1\0".utf8)
        var fields = SSHFields(Array(data))
        guard fields.take(magic.count) == magic, let cipher = fields.text(), fields.string() != nil, fields.string() != nil,
            fields.number() == 1, let publicKey = fields.string(), let privatePart = fields.string()
        else { throw unusable("its file is damaged") }
        return (cipher, PublicKeyBlob(bytes: publicKey), privatePart)
    }

    private static func rsaKey(from privatePart: [UInt8]) throws -> _RSA.Signing.PrivateKey {
        var fields = SSHFields(privatePart)
        // Two check numbers and the type come first. The fourth number follows from the primes.
        guard fields.take(8) != nil, fields.string() != nil, let modulus = fields.string(), let exponent = fields.string(),
            let privateExponent = fields.string(), fields.string() != nil, let first = fields.string(), let second = fields.string(),
            let key = try? _RSA.Signing.PrivateKey(n: modulus, e: exponent, d: privateExponent, p: first, q: second)
        else { throw unusable("its file is damaged") }
        return key
    }

    private static func unusable(_ why: String) -> SlipwayError {
        SlipwayError(
            .failed, doing: "reading the SSH key to log in with", cause: "this key cannot be used: \(why)",
            hint: "use an ed25519, ECDSA or RSA key without a passphrase (ssh-keygen -t ed25519)")
    }
}
