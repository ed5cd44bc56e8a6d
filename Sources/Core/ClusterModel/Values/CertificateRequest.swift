/// The cluster's certificate authorities. Each signs for one purpose and is trusted for no other.
public enum CAName: String, Codable, Sendable, CaseIterable {
    case kubernetes, etcd
    case frontProxy = "front-proxy"
}

/// A leaf certificate as it is to be issued. Pure data: compared to decide whether an existing one still serves.
public struct CertificateRequest: Codable, Sendable, Equatable {
    public enum Usage: String, Codable, Sendable {
        case server, client
    }

    /// Names the certificate on its machine, as `apiserver`.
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

/// A secret of the cluster, by name. Content refers to secrets so; only the driver that delivers it sees their bytes.
public enum SecretReference: Codable, Sendable, Hashable {
    /// PEM of the certificates that are trusted as this authority (public, but they come from the same place): two while it is exchanged.
    case authorityCertificate(CAName)
    /// PEM of the one that it issues with.
    case issuerCertificate(CAName)
    /// PEM of an authority's private key.
    case authorityKey(CAName)
    /// PEM of the key that signs service account tokens.
    case serviceAccountKey
    /// PEM of the public halves of those whose tokens are taken.
    case serviceAccountPublicKey
    /// What Secrets are encrypted with in etcd, as the list that the API server takes: the first for writing, all for reading.
    case encryptionKeys
    /// The public half of the key that Slipway logs in to machines with, as a line of `authorized_keys` without comment: two while it is
    /// exchanged.
    case sshPublicKey
    /// Base64 of `USER:PASSWORD` for a registry; the value is `RegistrySpec.login`.
    case registryLogin(String)
}
