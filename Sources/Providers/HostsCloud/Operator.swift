public import ClusterModel
import Foundation
import HostFiles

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

    /// If false, a host gets the sudo password only if the state or `known_hosts` has its key. Any spec can name a host and pin its key.
    public var sendsPasswordToNewHosts = true

    /// Nil ignores the user's SSH configuration.
    public var client: SSHClient?
    /// The user's own login on the hosts, which overrides the spec's.
    public var user: String?
    public var identity: String?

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

    /// Returns the address that `ssh` would connect to for a name.
    public func address(of name: String) async throws -> IPv4Address {
        let target = try await client?.settings(for: name, user: user, port: nil)?.hostName ?? name
        if let address = IPv4Address(target) { return address }
        guard let answer = await NameLookup().answer(for: target) else { throw CancellationError() }
        return try answer.get()
    }

    /// Returns the keys to log in with: only the named one, or else those that `ssh` would offer.
    /// - Throws: if the named key can't be read.
    func login(identity named: String?, settings: SSHSettings?) throws -> UserLogin {
        var login = UserLogin(agent: agent)
        var paths = home.map { home in ["id_rsa", "id_ecdsa", "id_ed25519"].map { "\(home)/.ssh/\($0)" } } ?? []
        var certificates: [String] = []
        if let client, let settings {
            login.agent = client.agent(in: settings, usual: agent, home: home)
            login.identitiesOnly = settings.value("identitiesonly") == "yes"
            paths = settings.all("identityfile").map { client.path($0, in: settings, home: home) }
            certificates = settings.all("certificatefile").map { client.path($0, in: settings, home: home) }
        }
        if let named {
            login.namedIdentity = named.hasPrefix("~/") ? (home ?? "~") + named.dropFirst() : named
            paths = [login.namedIdentity].compactMap(\.self)
        }
        for path in paths {
            // A `.pub` file selects a key in the agent.
            let publicKey = Self.text(at: path.hasSuffix(".pub") ? path : path + ".pub")
            do {
                let isPublic = path.hasSuffix(".pub") && publicKey != nil
                login.keyFiles.append(
                    UserLogin.KeyFile(path: path, privateKey: isPublic ? Secret([]) : try readKey(path), publicKey: publicKey))
            } catch let error as SlipwayError where named == nil {
                if error.code != .notFound { login.keyProblems.append("\(path): \(error.cause)") }
                if publicKey != nil { login.keyFiles.append(UserLogin.KeyFile(path: path, privateKey: Secret([]), publicKey: publicKey)) }
            }
        }
        login.certificates = (certificates + paths.map { $0 + "-cert.pub" }).compactMap { path in
            Self.text(at: path).map { UserLogin.KeyFile(path: path, privateKey: Secret([]), publicKey: $0) }
        }
        return login
    }

    private static func text(at path: String) -> String? { try? SmallFile.text(at: path) }
}
