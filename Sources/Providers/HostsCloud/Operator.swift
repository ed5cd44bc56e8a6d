public import ClusterModel

/// What the person who runs Slipway has for logging in to their hosts.
public struct Operator: Sendable {
    public var home: String?
    /// The socket of their SSH agent.
    public var agent: String?
    /// Files in which OpenSSH looks host keys up.
    public var knownHosts: [String]
    /// Reads a private key, and refuses one that others may read.
    public var readKey: @Sendable (_ path: String) throws -> Secret
    /// Asked once, and only if a host wants one. Nil where nobody can say it.
    public var sudoPassword: @Sendable () async throws -> Secret?

    /// Names a file with that password.
    public static let sudoPasswordVariable = "SLIPWAY_SUDO_PASSWORD_FILE"

    public init(
        home: String?, agent: String?, knownHosts: [String], readKey: @escaping @Sendable (String) throws -> Secret,
        sudoPassword: @escaping @Sendable () async throws -> Secret?
    ) {
        self.home = home
        self.agent = agent
        self.knownHosts = knownHosts
        self.readKey = readKey
        self.sudoPassword = sudoPassword
    }

    /// The key that a login names, or else the first of OpenSSH's usual ones that can be read. Empty for none.
    func key(_ named: String?) throws -> (key: Secret, login: PersonalLogin) {
        guard let named else {
            let usual = ["id_ed25519", "id_ecdsa"].lazy.compactMap { name in home.flatMap { try? readKey("\($0)/.ssh/\(name)") } }
            return (usual.first ?? Secret([]), PersonalLogin(agent: agent))
        }
        let path = named.hasPrefix("~/") ? (home ?? "~") + named.dropFirst() : named
        return (try readKey(path), PersonalLogin(agent: agent, namedIdentity: path))
    }
}
