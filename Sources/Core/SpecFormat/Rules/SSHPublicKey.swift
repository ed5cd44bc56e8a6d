import ClusterModel
import Foundation

/// Validates public keys in `authorized_keys` format: type, base64 and a comment.
enum SSHPublicKey {
    private static let ed25519 = "ssh-ed25519"
    private static let rsa = "ssh-rsa"
    private static let ecdsa = ["ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521"]

    /// Whether the text may be a private key, which must not be shown.
    static func mayHoldSecret(_ text: String) -> Bool { text.uppercased().contains("PRIVATE KEY") }

    /// Returns the type and the key, without the comment.
    static func withoutComment(_ text: String) -> String {
        text.split(separator: " ", omittingEmptySubsequences: true).prefix(2).joined(separator: " ")
    }

    /// Returns the problem with a line, or nil if it is valid.
    static func problem(_ text: String) -> SpecTextProblem? {
        let example: Advice = "for example 'ssh-ed25519 AAAA... me@example.com'"
        if mayHoldSecret(text) {
            return SpecTextProblem("this is a private key: it does not belong in a spec", "the content of the .pub file beside it")
        }
        let fields = text.split(separator: " ", omittingEmptySubsequences: true)
        guard let type = fields.first.map(String.init) else { return SpecTextProblem("an SSH public key is empty", example) }
        if text.contains(where: \.isNewline) { return SpecTextProblem("an SSH public key is one line", "one list item for each key") }
        if text.unicodeScalars.contains(where: { $0.properties.generalCategory == .control && $0 != "\t" }) {
            return SpecTextProblem("an SSH public key has a control character", "remove it from the key's comment")
        }
        if text.hasPrefix("/") || text.hasPrefix("~") || text.hasSuffix(".pub") {
            return SpecTextProblem("\(TerminalText.quoted(text)) names a file; a spec holds the key itself", example)
        }
        if type == "ssh-dss" {
            return SpecTextProblem("DSA keys are refused by every current OpenSSH", "an ed25519 key: ssh-keygen -t ed25519")
        }
        guard type == ed25519 || type == rsa || ecdsa.contains(type) else {
            if type.hasPrefix("sk-") {
                return SpecTextProblem("keys on security tokens (\(type)) are not supported yet", "an ed25519, ECDSA or RSA key")
            }
            if fields.dropFirst().contains(where: { $0 == ed25519 || ecdsa.contains(String($0)) || $0 == rsa }) {
                return SpecTextProblem("options before an SSH public key are not supported", example)
            }
            return SpecTextProblem("\(TerminalText.quoted(type)) is not the type of an SSH public key", example)
        }
        guard fields.count >= 2, let blob = Data(base64Encoded: String(fields[1])), isKey([UInt8](blob), type: type) else {
            return SpecTextProblem(
                "the key after \(TerminalText.quoted(type)) is damaged or truncated", "copy the whole line of the .pub file")
        }
        return nil
    }

    /// Whether the blob repeats its type and has exactly the fields of that type (RFC 4253, RFC 8709, RFC 5656).
    private static func isKey(_ blob: [UInt8], type: String) -> Bool {
        var fields: [[UInt8]] = []
        var reader = SSHFields(blob)
        // No key type has more than three fields.
        while fields.count < 3, !reader.rest.isEmpty {
            guard let field = reader.string() else { return false }
            fields.append(field)
        }
        guard reader.rest.isEmpty, let name = fields.first, name.elementsEqual(type.utf8) else { return false }
        if type == ed25519 { return fields.count == 2 && fields[1].count == 32 }
        // OpenSSH refuses a modulus of less than 1,024 bits.
        if type == rsa { return fields.count == 3 && fields[2].count >= 128 }
        let sizes = ["nistp256": 65, "nistp384": 97, "nistp521": 133]
        guard fields.count == 3, let size = sizes[String(decoding: fields[1], as: UTF8.self)],
            type.hasSuffix(String(decoding: fields[1], as: UTF8.self))
        else { return false }
        return fields[2].count == size && fields[2].first == 4
    }
}
