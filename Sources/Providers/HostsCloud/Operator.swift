public import ClusterModel

/// The credentials that the user running Slipway has for logging in to their hosts.
public struct Operator: Sendable {
    public var home: String?
    /// The socket of the user's SSH agent.
    public var agent: String?
    /// Paths of OpenSSH's known_hosts files.
    public var knownHosts: [String]
    /// Reads a private key, rejecting one that other users can read.
    public var readKey: @Sendable (_ path: String) throws -> Secret
    /// Returns the sudo password, or nil if there is no way to get it. Called at most once, and only if a host needs it.
    public var sudoPassword: @Sendable () async throws -> Secret?

    /// The environment variable that names a file with the sudo password.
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

    /// Returns the named key, or else the first readable one of OpenSSH's default keys. The key is empty if there is none.
    func key(_ named: String?) throws -> (key: Secret, login: UserLogin) {
        guard let named else {
            let usual = ["id_ed25519", "id_ecdsa"].lazy.compactMap { name in home.flatMap { try? readKey("\($0)/.ssh/\(name)") } }
            return (usual.first ?? Secret([]), UserLogin(agent: agent))
        }
        let path = named.hasPrefix("~/") ? (home ?? "~") + named.dropFirst() : named
        return (try readKey(path), UserLogin(agent: agent, namedIdentity: path))
    }
}
