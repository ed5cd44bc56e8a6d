public import ClusterModel

/// A cluster as it is to stand in a kubeconfig file.
public struct KubeconfigEntry: Sendable {
    /// How its user logs in.
    public enum Login: Sendable {
        case certificate(String, key: Secret)
        /// In a browser, where they have an account.
        case issuer(OIDCSpec)
        /// By what a program prints, whenever kubectl needs it: an `ExecCredential`.
        case program(String, arguments: [String])
    }

    public var identity: ClusterIdentity
    /// `https://ADDRESS:PORT`
    public var url: String
    /// PEM of the certificate authority that the server's certificate is checked against.
    public var authority: String
    public var login: Login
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
