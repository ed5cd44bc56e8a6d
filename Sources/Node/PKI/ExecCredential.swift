public import ClusterModel
public import Foundation

/// The output of a kubectl credential plugin.
public struct ExecCredential: Encodable, Sendable {
    /// The version that kubectl has supported since 1.11.
    static let version = "client.authentication.k8s.io/v1beta1"

    public struct Status: Encodable, Sendable {
        public var clientCertificateData: String
        public var clientKeyData: String
        /// The time at which kubectl requests a new credential.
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
