public import ClusterModel
import Crypto
import Foundation

extension ClusterSecrets {
    /// Returns the keys that API servers verify tokens with. During a rotation, that is both the old and the new key.
    public func tokenKeys() throws -> [TokenKey] {
        let keys: [ServiceAccountKey?] = [serviceAccount, rotation?.serviceAccount]
        return try keys.compactMap { $0 }.map { try TokenKey(pem: $0.publicKey) }
    }
}

extension TokenKey {
    /// Kubernetes names a key by the SHA-256 of its PKIX form.
    init(pem: String) throws {
        func text(_ bytes: Data) -> String {
            bytes.base64EncodedString().replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
        }
        let key = try P256.Signing.PublicKey(pemRepresentation: pem)
        let point: Data = key.rawRepresentation
        self.init(id: text(Data(SHA256.hash(data: key.derRepresentation))), x: text(point.prefix(32)), y: text(point.suffix(32)))
    }
}
