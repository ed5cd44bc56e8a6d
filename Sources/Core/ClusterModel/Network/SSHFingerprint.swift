import Foundation

extension Sequence<UInt8> {
    /// These bytes, the SHA-256 of a public key in SSH's wire format, as OpenSSH prints them: `SHA256:` and Base64 without padding.
    public var sshFingerprint: String {
        let digest: [UInt8] = Array(self)
        return "SHA256:" + Data(digest).base64EncodedString().filter { $0 != "=" }
    }
}
