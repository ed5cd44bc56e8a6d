/// Where people log in who have an account already: an issuer of OpenID Connect.
public struct OIDCSpec: Codable, Sendable, Hashable {
    /// Its URL, as its tokens name it.
    public var issuer: String
    /// Whom its tokens have to be for.
    public var clientID: String
    /// Which claim of a token is the person's name.
    public var usernameClaim: String
    /// Which claim names the person's groups.
    public var groupsClaim: String
    /// What kubectl asks for, besides the person's identity.
    public var scopes: [String]
    /// PEM of who vouches for the issuer. Nil: whom the machines trust.
    public var certificateAuthority: String?

    /// Before the names that the issuer gives, so that none of them is one of Kubernetes' own, as `system:masters`.
    public static let prefix = "oidc:"

    public init(
        issuer: String, clientID: String, usernameClaim: String = "email", groupsClaim: String = "groups", scopes: [String] = ["email"],
        certificateAuthority: String? = nil
    ) {
        self.issuer = issuer
        self.clientID = clientID
        self.usernameClaim = usernameClaim
        self.groupsClaim = groupsClaim
        self.scopes = scopes
        self.certificateAuthority = certificateAuthority
    }
}
