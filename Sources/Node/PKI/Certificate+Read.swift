import ClusterModel
import SwiftASN1
import X509

extension Certificate {
    /// Parsing is slow, and one certificate is read in turn for its dates, names and issuer. Certificates are public, so caching is safe.
    private static let parsed = Memo<PEMDocument, Certificate>(limit: 256)

    /// A cached version of `init(pemDocument:)`.
    static func read(_ document: PEMDocument) throws -> Certificate {
        try parsed.value(for: document) { try Certificate(pemDocument: document) }
    }

    /// A cached version of `init(pemEncoded:)`.
    static func read(pem: String) throws -> Certificate { try read(PEMDocument(pemString: pem)) }
}
