/// Settings for logging in to the user's own host with the user's own keys. `HostEndpoint.identity` may then be empty or have a passphrase.
/// Without accepted fingerprints, the login fails and reports the key that the host presented.
public struct UserLogin: Sendable, Equatable {
    /// How scripts become root.
    public enum Sudo: Sendable, Equatable {
        case withoutPassword
        /// The password must have been verified, or sudo would read the script's lines as further attempts.
        case password(Secret)
    }

    /// One of OpenSSH's identity files.
    public struct KeyFile: Sendable, Equatable {
        public var path: String
        /// Empty if only the public key is on disk.
        public var privateKey: Secret
        /// The text of the `.pub` file, which identifies the key in the agent.
        public var publicKey: String?

        public init(path: String, privateKey: Secret, publicKey: String? = nil) {
            self.path = path
            self.privateKey = privateKey
            self.publicKey = publicKey
        }
    }

    /// A program that carries the connection on its standard input and output, as with OpenSSH's `ProxyCommand`.
    public struct Proxy: Sendable, Equatable {
        /// The setting that it comes from, for messages.
        public var setting: String
        /// The program and its arguments.
        public var arguments: [String]
        public var environment: [String: String]

        public init(setting: String, arguments: [String], environment: [String: String]) {
            self.setting = setting
            self.arguments = arguments
            self.environment = environment
        }
    }

    /// The host's place in the user's known_hosts file.
    public struct KnownHostsEntry: Sendable, Equatable {
        public var file: String
        public var name: String

        public init(file: String, name: String) {
            self.file = file
            self.name = name
        }
    }

    /// The socket of the user's SSH agent, if there is one.
    public var agent: String?
    /// The path of the identity, if the user specified one. No other key is offered in that case.
    public var namedIdentity: String?
    /// The identity files from the user's SSH configuration.
    public var keyFiles: [KeyFile] = []
    /// The user's certificate files, which have only a `publicKey`.
    public var certificates: [KeyFile] = []
    /// Whether to skip the agent's keys that aren't among `keyFiles`.
    public var identitiesOnly = false
    /// The reasons why identity files couldn't be read.
    public var keyProblems: [String] = []
    public var proxy: Proxy?
    /// Whether the SSH configuration sends the login to another address, so that the listed address may be unreachable.
    public var isRedirected = false
    /// Where the host's key would be added. Nil if the host is known in any way, because a new key must never replace a known one.
    public var knownHosts: KnownHostsEntry?
    /// How the host is known, to explain a login that has no accepted fingerprints all the same.
    public var unusableKnownKey: String?
    /// The fingerprints that are refused even if they are accepted, each with the file that revokes it.
    public var revokedKeys: [String: String] = [:]
    /// If nil, scripts run as the login user.
    public var sudo: Sudo?

    public init(agent: String? = nil, namedIdentity: String? = nil) {
        self.agent = agent
        self.namedIdentity = namedIdentity
    }
}

/// A key that a host presented, and that the user hasn't accepted yet.
public struct UnknownHostKey: Codable, Sendable, Hashable {
    /// The known_hosts file that the key belongs in.
    public var file: String
    /// The host's name in that file.
    public var name: String
    /// The key's type and its base64 text.
    public var key: String
    public var fingerprint: String

    public init(file: String, name: String, key: String, fingerprint: String) {
        self.file = file
        self.name = name
        self.key = key
        self.fingerprint = fingerprint
    }
}
