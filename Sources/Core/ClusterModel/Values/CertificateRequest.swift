/// The cluster's certificate authorities. Each signs for one purpose and is trusted for no other.
public enum CAName: String, Codable, Sendable, CaseIterable {
    case kubernetes, etcd
    case frontProxy = "front-proxy"
}

/// A leaf certificate to issue. It is plain data, so that it can be compared to decide whether an existing certificate still fits.
public struct CertificateRequest: Codable, Sendable, Equatable {
    public enum Usage: String, Codable, Sendable {
        case server, client
    }

    /// The certificate's name on its machine, for example `apiserver`.
    public var name: String
    public var authority: CAName
    public var commonName: String
    public var organizations: [String]
    public var dnsNames: [String]
    public var addresses: [IPv4Address]
    public var usages: [Usage]

    public init(
        name: String, authority: CAName, commonName: String, organizations: [String] = [], dnsNames: [String] = [],
        addresses: [IPv4Address] = [], usages: [Usage]
    ) {
        self.name = name
        self.authority = authority
        self.commonName = commonName
        self.organizations = organizations
        self.dnsNames = dnsNames
        self.addresses = addresses
        self.usages = usages
    }
}

/// A reference to one of the cluster's secrets. Node content only holds references; only the driver that installs it sees the bytes.
public enum SecretReference: Codable, Sendable, Hashable {
    /// PEM of the certificates trusted for this authority: two during a rotation. They are public, but stored with the secrets.
    case authorityCertificate(CAName)
    /// PEM of the certificate that the authority currently issues with.
    case issuerCertificate(CAName)
    /// PEM of an authority's private key.
    case authorityKey(CAName)
    /// PEM of the key that signs service account tokens.
    case serviceAccountKey
    /// PEM of the public keys whose tokens are accepted.
    case serviceAccountPublicKey
    /// The keys that encrypt Secrets in etcd, in the API server's list format. The first is used for writing, and all for reading.
    case encryptionKeys
    /// The public key that Slipway logs in to machines with, as an `authorized_keys` line without a comment: two during a rotation.
    case sshPublicKey
    /// Base64 of `USER:PASSWORD` for a registry; the value is `RegistrySpec.login`.
    case registryLogin(String)
    /// The content of a user's file; the value is `FileSpec.secretVersion`.
    case file(String)
}
