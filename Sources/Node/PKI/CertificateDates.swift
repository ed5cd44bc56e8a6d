import ClusterModel
import SwiftASN1
import X509

public import struct Foundation.Date

/// Reads the validity dates of PEM certificates.
public enum CertificateDates {
    /// Returns the expiry date of the first certificate in `pem`. Surrounding text and other PEM blocks are ignored.
    /// - Throws: `SlipwayError` when there is no certificate that can be read.
    public static func notAfter(pem: String) throws -> Date { try first(in: pem).notValidAfter }

    /// Returns the date from which the first certificate in `pem` is valid.
    /// - Throws: `SlipwayError` when there is no certificate that can be read.
    public static func notBefore(pem: String) throws -> Date { try first(in: pem).notValidBefore }

    private static func first(in pem: String) throws -> Certificate {
        // A file may hold a key, too: neither the text nor the parser's message goes into the error.
        let documents = (try? PEMDocument.parseMultiple(pemString: pem)) ?? []
        guard let document = documents.first(where: { $0.discriminator == Certificate.defaultPEMDiscriminator }),
            let certificate = try? Certificate.read(document)
        else {
            throw SlipwayError(
                .failed, doing: "reading a certificate's dates", cause: "there is no PEM certificate that can be read",
                hint: "Run `\(slipway: "update cluster")` to renew it.")
        }
        return certificate
    }
}
