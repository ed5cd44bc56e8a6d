internal import CLibSSH2

/// Global libssh2 state and settings.
enum LibSSH2 {
    /// The result of `libssh2_init`. Read it before creating a session: a lazy static runs its initializer exactly once.
    static let initialisation: Int32 = libssh2_init(0)

    /// The linked version, such as `1.10.0`.
    static var version: String { libssh2_version(0).map { String(cString: $0) } ?? "unknown" }

    /// Whether the library is 1.11 or later. Debian 12 has 1.10.
    static var isRecent: Bool { libssh2_version(0x01_0B00) != nil }

    /// Returns a description of the key's kind if this version can't log in with it. Version 1.10 frames these signatures incorrectly.
    static func unsupportedKind(of key: PublicKeyBlob) -> String? {
        guard !isRecent else { return nil }
        if key.isHardwareKey { return "a hardware key" }
        guard key.isCertificate, key.type?.hasPrefix("ecdsa-") != true else { return nil }
        return key.isRSA ? "an RSA certificate" : "an ed25519 certificate"
    }

    /// Returns the key as it is passed to libssh2. Version 1.10 takes the signature algorithm from the key's type, and so would choose
    /// SHA-1 for RSA. OpenSSH accepts a key that is named after the algorithm instead.
    static func offeredForm(of key: PublicKeyBlob) -> PublicKeyBlob { key.isRSA && !isRecent ? key.renamed("rsa-sha2-512") : key }

    static let channelWindow: UInt32 = 2 << 20
    static let channelPacket: UInt32 = 32_768

    /// Hardened hosts offer only GCM ciphers or `etm` MACs. libssh2 skips names that it doesn't support, as with these in 1.10.
    private static let ciphers = "aes128-ctr,aes256-ctr,aes192-ctr,aes256-gcm@openssh.com,aes128-gcm@openssh.com"
    /// On processors without SHA instructions, the MAC limits an upload, and SHA-512 is half again as fast as SHA-256. On newer ones,
    /// either can fill a gigabit link.
    private static let macs = "hmac-sha2-512-etm@openssh.com,hmac-sha2-256-etm@openssh.com,hmac-sha2-512,hmac-sha2-256"

    /// The algorithms offered to hosts, best first. Unlisted ones (SHA-1, CBC, RSA host keys) are disabled.
    static let methods: [(kind: Int32, names: String)] = [
        (
            LIBSSH2_METHOD_KEX,
            "curve25519-sha256,curve25519-sha256@libssh.org,ecdh-sha2-nistp256,ecdh-sha2-nistp384,ecdh-sha2-nistp521,"
                + "diffie-hellman-group16-sha512,diffie-hellman-group18-sha512,diffie-hellman-group14-sha256"
        ),
        (LIBSSH2_METHOD_CRYPT_CS, ciphers), (LIBSSH2_METHOD_CRYPT_SC, ciphers),
        (LIBSSH2_METHOD_MAC_CS, macs), (LIBSSH2_METHOD_MAC_SC, macs),
    ]
}

/// The accepted host key types. A pinned fingerprint doesn't reveal its key type, so on a mismatch the host's ECDSA key is tried before the
/// host is rejected.
enum HostKeyPreference: String {
    case any = "ssh-ed25519,ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521"
    case ecdsa = "ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521"
}
