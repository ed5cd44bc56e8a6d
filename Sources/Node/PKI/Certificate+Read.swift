import ClusterModel
import SwiftASN1
import X509

extension Certificate {
    /// To parse one is slow, and the same is asked for its dates, its names and its issuer in turn. Certificates are public.
    private static let parsed = Memo<PEMDocument, Certificate>(limit: 256)

    /// The same as `init(pemDocument:)`.
    static func read(_ document: PEMDocument) throws -> Certificate {
        try parsed.value(for: document) { try Certificate(pemDocument: document) }
    }

    /// The same as `init(pemEncoded:)`.
    static func read(pem: String) throws -> Certificate { try read(PEMDocument(pemString: pem)) }
}
