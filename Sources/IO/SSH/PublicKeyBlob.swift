internal import ClusterModel
internal import Crypto
internal import Foundation

/// A public key or a certificate in SSH's wire format.
struct PublicKeyBlob: Hashable {
    private static let certificateSuffix = "-cert-v01@openssh.com"

    let bytes: [UInt8]

    /// The key type, such as `ssh-ed25519`.
    var type: String? {
        var fields = SSHFields(bytes)
        return fields.text()
    }

    var isRSA: Bool { type?.hasPrefix("ssh-rsa") == true }
    /// Whether the private key is on a FIDO authenticator.
    var isHardwareKey: Bool { type?.hasPrefix("sk-") == true }
    var isCertificate: Bool { type?.hasSuffix(Self.certificateSuffix) == true }

    /// The fingerprint in OpenSSH's format.
    var fingerprint: String { SHA256.hash(data: bytes).sshFingerprint }
    /// The text of a `.pub` file.
    var line: String { "\(type ?? "") \(Data(bytes).base64EncodedString())" }

    /// The key that a certificate is for. Nil if this isn't a valid certificate.
    var certifiedKey: PublicKeyBlob? {
        var fields = SSHFields(bytes)
        guard isCertificate, let type = fields.text(), fields.string() != nil else { return nil }
        let name = String(type.dropLast(Self.certificateSuffix.count))
        // A hardware key has one more field, the application.
        let count = (name.hasSuffix("ed25519") ? 1 : 2) + (isHardwareKey ? 1 : 0)
        let parts = (0..<count).compactMap { _ in fields.string() }
        guard parts.count == count else { return nil }
        return PublicKeyBlob(bytes: SSHFields.encode(isHardwareKey ? name + "@openssh.com" : name) + parts.flatMap(SSHFields.encode))
    }

    func renamed(_ type: String) -> PublicKeyBlob {
        var fields = SSHFields(bytes)
        _ = fields.string()
        return PublicKeyBlob(bytes: SSHFields.encode(type) + fields.rest)
    }
}

extension PublicKeyBlob {
    /// Parses the text of a `.pub` file.
    init?(line: String) {
        guard let word = line.split(whereSeparator: \.isWhitespace).dropFirst().first, let data = Data(base64Encoded: String(word)) else {
            return nil
        }
        self.init(bytes: Array(data))
    }

    /// - Parameters: Unsigned big-endian numbers.
    init(rsaExponent: [UInt8], modulus: [UInt8]) {
        func signed(_ number: [UInt8]) -> [UInt8] { SSHFields.encode((number.first ?? 0) < 0x80 ? number : [0] + number) }
        self.init(bytes: SSHFields.encode("ssh-rsa") + signed(rsaExponent) + signed(modulus))
    }
}
