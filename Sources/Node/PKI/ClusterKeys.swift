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
    /// New ones.
    /// - Throws: `SlipwayError` when the cluster's name cannot stand in a certificate.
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

/// Encrypts Secrets in etcd. What it has written bears its name, so no two of a cluster have the same.
struct EncryptionKey: Sendable, Equatable {
    static let firstName = "key1"

    let number: Int
    /// 32 of them.
    let bytes: Secret

    init(number: Int, bytes: Secret = Secret(randomBytes(ClusterSecrets.symmetricKeySize))) {
        self.number = number
        self.bytes = bytes
    }

    var name: String { "key\(number)" }

    /// As the API server's configuration has it, in the list that it belongs to.
    var item: String { "      - name: \(name)\n        secret: '\(bytes.base64.revealText())'\n" }
}
