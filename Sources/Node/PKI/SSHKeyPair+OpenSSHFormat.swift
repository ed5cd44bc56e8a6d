public import ClusterModel
import Crypto
import Foundation

/// The `openssh-key-v1` file format, unencrypted (PROTOCOL.key in OpenSSH's source).
extension SSHKeyPair {
    private static let magic = Array("openssh-key-v1\0".utf8)
    private static let header = "-----BEGIN OPENSSH PRIVATE KEY-----"
    private static let footer = "-----END OPENSSH PRIVATE KEY-----"

    /// The public key in wire format, which is hashed for the fingerprint.
    var publicBlob: [UInt8] { Self.blob(of: publicKey) }

    private static func blob(of publicKey: [UInt8]) -> [UInt8] { SSHFields.encode(keyType) + SSHFields.encode(publicKey) }

    /// The private key as the content of a key file that OpenSSH and libssh2 read. The same key gives the same bytes.
    public var privateKeyFile: Secret { keyFile }

    static func keyFile(publicKey: [UInt8], seed: Secret) -> Secret {
        let publicBlob = blob(of: publicKey)
        // The check number is written twice so that a reader can detect a wrong passphrase. Without a passphrase, any number works.
        let check = Array(SHA256.hash(data: publicBlob).prefix(4))
        var inner = check + check
        inner += publicBlob
        inner += SSHFields.encode(seed.reveal() + publicKey)
        inner += SSHFields.encode("")
        // The padding counts up from 1, to a multiple of eight bytes.
        let padding: [UInt8] = [1, 2, 3, 4, 5, 6, 7]
        inner += padding.prefix((8 - inner.count % 8) % 8)

        var file = Self.magic
        file += SSHFields.encode("none")
        file += SSHFields.encode("none")
        file += SSHFields.encode("")
        file += SSHFields.encode(number: 1)
        file += SSHFields.encode(publicBlob)
        file += SSHFields.encode(inner)

        var lines = [Self.header]
        var rest = Data(file).base64EncodedString()[...]
        while !rest.isEmpty {
            lines.append(String(rest.prefix(70)))
            rest = rest.dropFirst(70)
        }
        lines.append(Self.footer)
        return Secret(lines.joined(separator: "\n") + "\n")
    }

    /// Parses a key file.
    /// - Throws: `SlipwayError` when it is not one unencrypted ed25519 key in this format, or its halves do not match.
    public init(privateKeyFile: Secret) throws {
        func failure(_ cause: String) -> SlipwayError {
            SlipwayError(
                .failed, doing: "reading an SSH private key", cause: cause,
                hint: "Give an unencrypted ed25519 key in OpenSSH's own format.")
        }
        let lines = privateKeyFile.revealText().split(whereSeparator: \.isNewline).map { $0.trimmingCharacters(in: .whitespaces) }
        guard lines.first == Self.header, lines.last == Self.footer, lines.count > 2 else {
            throw failure("the file is not an OpenSSH private key file")
        }
        guard let data = Data(base64Encoded: lines.dropFirst().dropLast().joined()) else { throw failure("its base64 is damaged") }
        var file = SSHFields([UInt8](data))
        guard file.take(Self.magic.count) == Self.magic, let cipher = file.text(), file.text() != nil, file.string() != nil else {
            throw failure("the key is truncated or damaged")
        }
        guard cipher == "none" else { throw failure("the key is encrypted with a passphrase") }
        guard file.number() == 1 else { throw failure("the file does not hold exactly one key") }
        guard file.string() != nil, let innerBytes = file.string(), file.rest.isEmpty else {
            throw failure("the key is truncated or damaged")
        }

        var inner = SSHFields(innerBytes)
        guard let first = inner.number(), first == inner.number(), let type = inner.text() else { throw failure("the file is damaged") }
        guard type == Self.keyType else { throw failure("its key is not ed25519") }
        guard let publicKey = inner.string(), let secret = inner.string(), secret.count == 64,
            let pair = SSHKeyPair(seed: Secret(Array(secret.prefix(32))))
        else { throw failure("the key is truncated or damaged") }
        guard pair.publicKey == publicKey, secret.dropFirst(32).elementsEqual(publicKey) else {
            throw failure("its private and public keys do not match")
        }
        self = pair
    }
}
