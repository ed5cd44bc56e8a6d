import ClusterModel
import Crypto

import struct Foundation.Date

/// One certificate authority for each purpose.
struct CASet: Sendable, Equatable {
    var kubernetes: CertificateAuthority
    var etcd: CertificateAuthority
    var frontProxy: CertificateAuthority

    var start: Date { max(kubernetes.notBefore, etcd.notBefore, frontProxy.notBefore) }

    subscript(name: CAName) -> CertificateAuthority {
        switch name {
        case .kubernetes: kubernetes
        case .etcd: etcd
        case .frontProxy: frontProxy
        }
    }
}

extension CASet {
    /// Creates a new set of authorities.
    /// - Throws: `SlipwayError` if the cluster's name is not valid in a certificate.
    init(clusterName: String, now: Date) throws {
        func authority(_ name: CAName) throws -> CertificateAuthority {
            try CertificateAuthority(commonName: "\(clusterName) \(name.rawValue) CA", now: now)
        }
        self.init(kubernetes: try authority(.kubernetes), etcd: try authority(.etcd), frontProxy: try authority(.frontProxy))
    }
}

/// Signs the tokens of service accounts.
struct ServiceAccountKey: Sendable, Equatable {
    /// PEM (PKCS #8) of a P-256 key.
    let key: Secret
    /// PEM (PKIX, `PUBLIC KEY`) of its public half.
    let publicKey: String

    init(_ key: P256.Signing.PrivateKey = P256.Signing.PrivateKey()) {
        self.key = Secret(key.pemRepresentation.endingInNewline)
        publicKey = key.publicKey.pemRepresentation.endingInNewline
    }
}

/// A key that encrypts Secrets in etcd. Encrypted data carries the key's name, so names are unique within a cluster.
struct EncryptionKey: Sendable, Equatable {
    static let firstName = "key1"

    let number: Int
    /// The 32 bytes of the key.
    let bytes: Secret

    init(number: Int, bytes: Secret = Secret(randomBytes(ClusterSecrets.symmetricKeySize))) {
        self.number = number
        self.bytes = bytes
    }

    var name: String { "key\(number)" }

    /// The key as a list item in the API server's encryption configuration.
    var item: String { "      - name: \(name)\n        secret: '\(bytes.base64.revealText())'\n" }
}
