public import ClusterModel

/// A certificate that was issued for a `CertificateRequest`.
public struct IssuedCertificate: Sendable, Equatable {
    /// The certificate in PEM format.
    public var certificate: String
    /// The private key in PEM format.
    public var key: Secret

    public init(certificate: String, key: Secret) {
        self.certificate = certificate
        self.key = key
    }
}

extension FileContent {
    /// Returns the bytes to write, with secrets filled in. The result is always treated as a secret.
    /// - Parameters:
    ///   - secret: Returns the value of a cluster secret.
    ///   - certificate: Returns the certificate that was issued for the named request.
    public func bytes(
        secret: (SecretReference) throws -> Secret, certificate: (String) throws -> IssuedCertificate
    ) rethrows -> Secret {
        switch self {
        case .text(let text): return Secret(text)
        case .secret(let reference): return try secret(reference)
        case .template(let text, let placeholders):
            var filled = text
            for (placeholder, reference) in placeholders.sorted(by: { $0.key < $1.key }) {
                let value = try secret(reference).revealText().trimmedEnd
                filled = filled.split(separator: placeholder, omittingEmptySubsequences: false).joined(separator: value)
            }
            return Secret(filled)
        case .certificate(let name): return Secret(try certificate(name).certificate)
        case .key(let name): return try certificate(name).key
        case .certificateWithKey(let name):
            let issued = try certificate(name)
            let separator = issued.certificate.hasSuffix("\n") ? "" : "\n"
            return Secret(Array((issued.certificate + separator).utf8) + issued.key.reveal())
        }
    }
}
