import SwiftASN1
import X509

/// Reads the names in PEM certificates.
public enum CertificateNames {
    /// Returns a text that is the same for certificates with the same subject and alternative names, or nil if `pem` isn't a certificate.
    public static func summary(pem: String) -> String? {
        guard let document = try? PEMDocument(pemString: pem), document.discriminator == Certificate.defaultPEMDiscriminator,
            let certificate = try? Certificate.read(document)
        else { return nil }
        let names: [String] = (try? certificate.extensions.subjectAlternativeNames)?.map { "\($0)" } ?? []
        return (["\(certificate.subject)"] + names.sorted()).joined(separator: " ")
    }
}
