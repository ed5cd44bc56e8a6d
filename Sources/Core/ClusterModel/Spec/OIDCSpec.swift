/// An OpenID Connect issuer at which users log in with their existing accounts.
public struct OIDCSpec: Codable, Sendable, Hashable {
    /// The issuer's URL, as it appears in tokens.
    public var issuer: String
    /// The audience that tokens must have.
    public var clientID: String
    /// The claim that holds the user's name.
    public var usernameClaim: String
    /// The claim that holds the user's groups.
    public var groupsClaim: String = "groups"
    /// The scopes that kubectl requests in addition to the user's identity.
    public var scopes: [String]
    /// The issuer's certificate authority, as PEM. Defaults to the authorities that the machines trust.
    public var certificateAuthority: String?

    /// The prefix for user and group names from the issuer, so that they can't collide with built-in names such as `system:masters`.
    public static let prefix = "oidc:"

    public init(
        issuer: String, clientID: String, usernameClaim: String = "email", scopes: [String] = ["email"], certificateAuthority: String? = nil
    ) {
        self.issuer = issuer
        self.clientID = clientID
        self.usernameClaim = usernameClaim
        self.scopes = scopes
        self.certificateAuthority = certificateAuthority
    }
}
