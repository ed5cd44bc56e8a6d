public import ClusterModel

public import struct Foundation.Date

/// A leaf certificate and its private key.
public struct IssuedCertificate: Sendable, Equatable {
    /// The certificate alone (no chain: every authority is a root), PEM, ending in a newline.
    public let certificatePEM: String
    /// The private key, PEM in PKCS #8 (`PRIVATE KEY`), which Go has supported since 1.0.
    public let key: Secret
    /// The expiry date, in whole seconds.
    public let notAfter: Date
}
