internal import ClusterModel
internal import Crypto
internal import Foundation

/// A public key in SSH's wire format.
struct PublicKeyBlob: Equatable {
    let bytes: [UInt8]

    /// The key type, such as `ssh-ed25519`.
    var type: String? {
        var fields = SSHFields(bytes)
        return fields.text()
    }

    var isRSA: Bool { type?.hasPrefix("ssh-rsa") == true }

    /// The fingerprint in OpenSSH's format.
    var fingerprint: String { SHA256.hash(data: bytes).sshFingerprint }
}
