public import ClusterModel

/// Logs in to hosts with the user's own credentials and becomes root. One instance serves a whole command, so no prompt is repeated.
public actor HostLogins {
    /// The `doing` of errors where the login succeeded but sudo failed.
    static let becomingRoot = "becoming root"
    /// A cached failure is considered stale once the host hasn't been requested for this long.
    private static let staleFailureAge: Duration = .seconds(120)

    private struct LoginKey: Hashable {
        var host: HostSpec
        var claimedKey: String?
    }

    nonisolated let ssh: any HostAccess
    private let localUser: Operator
    /// How long a failure is cached. A command contacts each host many times, so it waits for an unreachable host only once and then
    /// retries in the background at this interval.
    private let failureCacheDuration: Duration
    private var endpoints: [LoginKey: HostEndpoint] = [:]
    private var jumpHosts: [JumpHostSpec: HostEndpoint] = [:]
    /// Sudo results, including failures, because more attempts with a wrong password could lock the account.
    private var sudo: [LoginKey: Result<UserLogin.Sudo?, SlipwayError>] = [:]
    private var sudoTurns: [LoginKey: WorkQueue] = [:]
    private var silences: [LoginKey: (error: SlipwayError, until: ContinuousClock.Instant)] = [:]
    private let lookup: NameLookup
    private let lookupTurns = WorkQueue()
    private var names: [String: (answer: Result<IPv4Address, SlipwayError>, until: ContinuousClock.Instant)] = [:]
    private let asking = WorkQueue()
    private var password: Secret??

    public init(ssh: any HostAccess, localUser: Operator, failureCacheDuration: Duration = .seconds(30)) {
        self.init(ssh: ssh, localUser: localUser, failureCacheDuration: failureCacheDuration, lookup: NameLookup())
    }

    init(ssh: any HostAccess, localUser: Operator, failureCacheDuration: Duration, lookup: NameLookup) {
        self.ssh = ssh
        self.lookup = lookup
        self.failureCacheDuration = failureCacheDuration
        self.localUser = localUser
    }

    /// Returns the host's endpoint without connecting to it.
    /// - Parameter claimedKey: the host key from the state. The spec's key takes precedence, and `known_hosts` is used only without either.
    func endpoint(of host: HostSpec, claimedKey: String?) async throws -> HostEndpoint {
        let loginKey = LoginKey(host: host, claimedKey: claimedKey)
        if let known = endpoints[loginKey] { return known }
        let login = host.login
        var endpoint = try await endpoint(
            JumpHostSpec(
                address: "\(host.address)", user: login.user, port: login.port, identity: login.identity,
                hostKey: host.hostKey ?? claimedKey))
        for var hop in login.via ?? [] {
            hop.user = hop.user ?? login.user
            hop.identity = hop.identity ?? login.identity
            let jumpHost = if let known = jumpHosts[hop] { known } else { try await self.endpoint(hop) }
            jumpHosts[hop] = jumpHosts[hop] ?? jumpHost
            endpoint.via.append(jumpHosts[hop] ?? jumpHost)
        }
        endpoints[loginKey] = endpoint
        return endpoint
    }

    /// Returns the host's endpoint, set up to run scripts as root.
    func root(on host: HostSpec, claimedKey: String?, timeout: Duration) async throws -> HostEndpoint {
        let loginKey = LoginKey(host: host, claimedKey: claimedKey)
        if let error = cachedFailure(of: loginKey, timeout: timeout) { throw error }
        var endpoint = try await endpoint(of: host, claimedKey: claimedKey)
        guard endpoint.user != HostLogin.defaultUser else { return endpoint }
        if sudo[loginKey] == nil {
            let turns = sudoTurns[loginKey] ?? WorkQueue()
            sudoTurns[loginKey] = turns
            try await turns.run { [endpoint] in try await self.cacheSudo(of: loginKey, on: endpoint, timeout: timeout) }
        }
        endpoint.personal?.sudo = try sudo[loginKey]?.get()
        return endpoint
    }

    private func cacheSudo(of loginKey: LoginKey, on host: HostEndpoint, timeout: Duration) async throws {
        guard sudo[loginKey] == nil else { return }
        let found = try await findSudo(on: host, timeout: timeout)
        sudo[loginKey] = found
    }

    /// - Parameter hasResponded: whether the host responded earlier in this command. If so it may be rebooting, and a step would run out of
    ///   attempts before `failureCacheDuration` has passed.
    func recordFailure(of host: HostSpec, claimedKey: String?, hasResponded: Bool, _ error: SlipwayError) {
        let loginKey = LoginKey(host: host, claimedKey: claimedKey)
        guard silences[loginKey].map({ $0.until <= .now }) ?? true else { return }
        let memory: Duration = hasResponded && error.code == .unreachable ? .zero : failureCacheDuration
        silences[loginKey] = (error, ContinuousClock.now + memory)
    }

    private func cachedFailure(of loginKey: LoginKey, timeout: Duration) -> SlipwayError? {
        guard let silence = silences[loginKey] else { return nil }
        let now = ContinuousClock.now
        if now < silence.until { return silence.error }
        guard silence.error.code == .unreachable, now < silence.until + Self.staleFailureAge else { return nil }
        silences[loginKey] = (silence.error, now + failureCacheDuration)
        Task { await self.tryAgain(loginKey, timeout: timeout) }
        return silence.error
    }

    /// Probes the host. Any response clears the cached failure, even a rejection.
    private func tryAgain(_ loginKey: LoginKey, timeout: Duration) async {
        do {
            let host = try await endpoint(of: loginKey.host, claimedKey: loginKey.claimedKey)
            _ = try await ssh.run(":", on: host, timeout: timeout)
        } catch {
            if (error as? SlipwayError)?.code == .unreachable { return }
        }
        silences[loginKey] = nil
    }

    private func endpoint(_ hop: JumpHostSpec) async throws -> HostEndpoint {
        let port = hop.port ?? HostLogin.defaultPort
        let pins =
            if let key = hop.hostKey { [key] } else { await KnownHosts.fingerprints(of: hop.address, port: port, in: localUser.knownHosts) }
        // A cancelled search finds no keys, and that result must not be cached.
        try Task.checkCancellation()
        let (key, login) = try localUser.key(hop.identity)
        let resolved = try await address(of: hop.address)
        var endpoint = HostEndpoint(
            machine: hop.address, address: resolved, port: UInt16(clamping: port),
            user: hop.user ?? HostLogin.defaultUser, acceptedFingerprints: pins, identity: key)
        endpoint.personal = login
        return endpoint
    }

    /// Resolves a jump host's name. All hosts behind it need the name at once, and share one lookup.
    private func address(of name: String) async throws -> IPv4Address {
        if let address = IPv4Address(name) { return address }
        await lookupTurns.run { await self.cacheAddress(of: name) }
        guard let known = names[name] else { throw CancellationError() }
        return try known.answer.get()
    }

    private func cacheAddress(of name: String) async {
        if let known = names[name], ContinuousClock.now < known.until { return }
        guard let answer = await lookup.answer(for: name) else { return }
        names[name] = (answer: answer, until: ContinuousClock.now + failureCacheDuration)
    }

    // MARK: sudo

    /// Determines how to become root. A password is sent only if sudo needs one, because it would otherwise reach the script's stdin. It is
    /// verified on its own first.
    private func findSudo(on host: HostEndpoint, timeout: Duration) async throws -> Result<UserLogin.Sudo?, SlipwayError> {
        func refusal(_ cause: String, _ hint: String) -> Result<UserLogin.Sudo?, SlipwayError> {
            .failure(SlipwayError(.refused, at: Address(.host, host.machine), doing: Self.becomingRoot, cause: cause, hint: hint))
        }
        let rule = "put this line into /etc/sudoers.d/\(host.user.replacing(".", with: "_")): \(host.user) ALL=(ALL) NOPASSWD: ALL"
        let tried = try await ssh.run(
            "[ \"$(id -u)\" != 0 ] || exit 3; command -v sudo >/dev/null || exit 4; sudo -k -n /bin/sh -c :", on: host, timeout: timeout)
        switch tried.exitStatus {
        case 0: return .success(.withoutPassword)
        case 3: return .success(nil)
        case 4: return refusal("\(host.user) is not root, and sudo is not installed", "install sudo, or log in as root: user: root")
        default: break
        }
        guard tried.errorText.contains("password is required") else { return refusal(tried.errorSummary, rule) }
        try await asking.run { try await self.askForPassword() }
        guard let password = password.flatMap(\.self) else {
            return refusal(
                "sudo wants the password of \(host.user), and there is no terminal to ask on",
                "name a file with it in $\(Operator.sudoPasswordVariable), or \(rule)")
        }
        let proof = try await ssh.run(
            "sudo -k -S -p '' /bin/sh -c :", on: host, input: password.reveal() + [UInt8(ascii: "\n")], timeout: .seconds(30))
        guard proof.exitStatus != 0 else { return .success(.password(password)) }
        let isWrong = proof.errorText.contains("incorrect password") || proof.errorText.contains("try again")
        return isWrong
            ? refusal("sudo does not accept the password of \(host.user)", "give the right one, or \(rule)")
            : refusal(proof.errorSummary, rule)
    }

    private func askForPassword() async throws {
        if password == nil { password = .some(try await localUser.sudoPassword()) }
    }
}

extension HostResult {
    /// A one-line reason for the script's failure.
    var errorSummary: String {
        errorText.split(separator: "\n").last.map(String.init) ?? "the command ended with status \(exitStatus)"
    }
}
