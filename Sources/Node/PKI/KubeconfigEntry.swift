public import ClusterModel

/// A cluster's entry in a kubeconfig file.
public struct KubeconfigEntry: Sendable {
    /// The way the user authenticates.
    public enum Login: Sendable {
        case certificate(String, key: Secret)
        /// A browser login at an OIDC issuer.
        case issuer(OIDCSpec)
        /// A program that kubectl runs on demand, and that prints an `ExecCredential`.
        case program(String, arguments: [String])
    }

    public var identity: ClusterIdentity
    /// `https://ADDRESS:PORT`
    public var url: String
    /// PEM of the certificate authority that the server's certificate is checked against.
    public var authority: String
    public var login: Login
    /// The namespace for a context that has none. Nil leaves it to kubectl.
    public var namespace: String?
    /// The name to verify the server's certificate by. Nil for the host of `url`.
    public var serverName: String?

    public init(identity: ClusterIdentity, url: String, authority: String, login: Login) {
        self.identity = identity
        self.url = url
        self.authority = authority
        self.login = login
    }

    public init(identity: ClusterIdentity, endpoint: APIEndpoint) {
        self.init(
            identity: identity, url: endpoint.url, authority: endpoint.authority,
            login: .certificate(endpoint.certificate, key: endpoint.key))
    }
}
