public import ClusterModel
public import Foundation

/// What a credential plugin of kubectl prints.
public struct ExecCredential: Encodable, Sendable {
    /// The version that every kubectl since 1.11 knows.
    static let version = "client.authentication.k8s.io/v1beta1"

    public struct Status: Encodable, Sendable {
        public var clientCertificateData: String
        public var clientKeyData: String
        /// When kubectl asks again.
        public var expirationTimestamp: Date
    }

    public var apiVersion = Self.version
    public var kind = "ExecCredential"
    public var status: Status

    /// Holds the private key in plain text, for kubectl alone.
    public init(certificate: String, key: Secret) throws {
        status = Status(
            clientCertificateData: certificate, clientKeyData: key.revealText(),
            expirationTimestamp: try CertificateDates.notAfter(pem: certificate))
    }
}
