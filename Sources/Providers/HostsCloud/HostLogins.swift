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
    private let resolver: EndpointResolver
    private var endpoints: [LoginKey: EndpointResolver.Resolved] = [:]
    /// Sudo results, including failures, because more attempts with a wrong password could lock the account.
    private var sudo: [LoginKey: Result<UserLogin.Sudo?, SlipwayError>] = [:]
    /// The logins whose first user was accepted, with the user that remains if sudo refuses that one.
    private var untriedUsers: [LoginKey: String] = [:]
    /// What sudo prints on hosts where it can't resolve the host's name.
    private var sudoWarnings: [IPv4Address: String] = [:]
    private var sudoTurns: [LoginKey: WorkQueue] = [:]
    private var silences: [LoginKey: (error: SlipwayError, until: ContinuousClock.Instant)] = [:]
    private let asking = WorkQueue()
    private var password: Secret??
    /// The hosts that asked for the sudo password, and didn't get it because only the spec vouches for them.
    private(set) var hostsWithoutPassword: Set<IPv4Address> = []

    public init(ssh: any HostAccess, localUser: Operator, failureCacheDuration: Duration = .seconds(30)) {
        self.init(ssh: ssh, localUser: localUser, failureCacheDuration: failureCacheDuration, lookup: NameLookup())
    }

    init(ssh: any HostAccess, localUser: Operator, failureCacheDuration: Duration, lookup: NameLookup) {
        self.ssh = ssh
        resolver = EndpointResolver(localUser: localUser, lookup: lookup, lookupDuration: failureCacheDuration)
        self.failureCacheDuration = failureCacheDuration
        self.localUser = localUser
    }

    /// Returns the host's endpoint without connecting to it.
    func endpoint(of host: HostSpec, claimedKey: String?) async throws -> HostEndpoint {
        let loginKey = LoginKey(host: host, claimedKey: claimedKey)
        if let known = endpoints[loginKey] { return known.endpoint }
        let resolved = try await resolver.resolve(host, claimedKey: claimedKey)
        endpoints[loginKey] = endpoints[loginKey] ?? resolved
        return (endpoints[loginKey] ?? resolved).endpoint
    }

    /// Returns the endpoint with a user that the host accepts. Connects only if neither the spec nor the SSH configuration names one.
    func login(to host: HostSpec, claimedKey: String?, timeout: Duration) async throws -> HostEndpoint {
        let loginKey = LoginKey(host: host, claimedKey: claimedKey)
        let endpoint = try await endpoint(of: host, claimedKey: claimedKey)
        guard let fallbackUser = endpoints[loginKey]?.fallbackUser else { return endpoint }
        if let error = cachedFailure(of: loginKey, timeout: timeout) { throw error }
        let accepted = try await run(":", on: endpoint, fallbackUser: fallbackUser, timeout: timeout).endpoint
        // A concurrent caller may have settled on a user meanwhile.
        if let settled = endpoints[loginKey], settled.fallbackUser == nil { return settled.endpoint }
        endpoints[loginKey]?.endpoint = accepted
        endpoints[loginKey]?.fallbackUser = nil
        if accepted.user != fallbackUser { untriedUsers[loginKey] = fallbackUser }
        return accepted
    }

    /// Runs a script without sudo on a host that may have any of these keys.
    func run(_ script: String, on host: HostSpec, withOneOf keys: [String], timeout: Duration) async throws -> HostResult {
        var resolved = try await resolver.resolve(host, claimedKey: keys.first)
        resolved.endpoint.acceptedFingerprints = keys
        return try await run(script, on: resolved.endpoint, fallbackUser: resolved.fallbackUser, timeout: timeout).result
    }

    private func run(_ script: String, on endpoint: HostEndpoint, fallbackUser: String?, timeout: Duration) async throws
        -> (endpoint: HostEndpoint, result: HostResult)
    {
        do {
            return (endpoint, try await ssh.run(HostScript(.provider, script), on: endpoint, timeout: timeout))
        } catch let refusal as SlipwayError where refusal.isLoginRefused {
            guard let fallbackUser else { throw refusal }
            var fallback = endpoint
            fallback.user = fallbackUser
            do {
                return (fallback, try await ssh.run(HostScript(.provider, script), on: fallback, timeout: timeout))
            } catch let second as SlipwayError where second.isLoginRefused {
                var both = refusal
                if second.cause != refusal.cause { both.cause += "; the login as \(fallbackUser) fails too" }
                throw both
            }
        }
    }

    /// Returns the host's endpoint, set up to run scripts as root.
    /// - Parameter recordedKeys: the host keys in the cluster's state.
    func root(on host: HostSpec, claimedKey: String?, recordedKeys: Set<String> = [], timeout: Duration) async throws -> HostEndpoint {
        let loginKey = LoginKey(host: host, claimedKey: claimedKey)
        if let error = cachedFailure(of: loginKey, timeout: timeout) { throw error }
        var endpoint = try await login(to: host, claimedKey: claimedKey, timeout: timeout)
        guard endpoint.user != HostLogin.defaultUser else { return endpoint }
        if sudo[loginKey] == nil {
            let turns = sudoTurns[loginKey] ?? WorkQueue()
            sudoTurns[loginKey] = turns
            let knownKeys = endpoints[loginKey]?.knownKeys ?? []
            let isKnown = endpoint.acceptedFingerprints.allSatisfy { recordedKeys.contains($0) || knownKeys.contains($0) }
            try await turns.run { [endpoint] in try await self.cacheSudo(of: loginKey, on: endpoint, isKnown: isKnown, timeout: timeout) }
        }
        endpoint = endpoints[loginKey]?.endpoint ?? endpoint
        endpoint.personal?.sudo = try sudo[loginKey]?.get()
        return endpoint
    }

    private func cacheSudo(of loginKey: LoginKey, on host: HostEndpoint, isKnown: Bool, timeout: Duration) async throws {
        guard sudo[loginKey] == nil else { return }
        var found = try await findSudo(on: host, at: loginKey.host.address, isKnown: isKnown, timeout: timeout)
        if case .failure = found, let user = untriedUsers[loginKey] {
            var root = host
            root.user = user
            do {
                _ = try await ssh.run(HostScript(.login, ":"), on: root, timeout: timeout)
                endpoints[loginKey] = EndpointResolver.Resolved(endpoint: root)
                found = .success(nil)
            } catch let refusal as SlipwayError where refusal.isLoginRefused {
                // sudo's refusal says more.
            }
        }
        sudo[loginKey] = found
    }

    /// Returns a warning if sudo waits for DNS on this host, which slows down every script.
    func sudoWarning(on host: IPv4Address) -> HostReport.Finding? {
        sudoWarnings[host].map { text in
            HostReport.Finding(
                .warning, "sudo", "every script may wait for DNS (\(text))",
                remedy: "add the host's name to /etc/hosts: echo \"127.0.1.1 $(hostname)\" | sudo tee -a /etc/hosts")
        }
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
            _ = try await ssh.run(HostScript(.login, ":"), on: host, timeout: timeout)
        } catch {
            if (error as? SlipwayError)?.code == .unreachable { return }
        }
        silences[loginKey] = nil
    }

    // MARK: sudo

    /// Determines how to become root. A password is sent only if sudo needs one, because it would otherwise reach the script's stdin. It is
    /// verified on its own first.
    private func findSudo(on host: HostEndpoint, at address: IPv4Address, isKnown: Bool, timeout: Duration) async throws -> Result<
        UserLogin.Sudo?, SlipwayError
    > {
        func refusal(_ cause: String, _ hint: Advice) -> Result<UserLogin.Sudo?, SlipwayError> {
            .failure(SlipwayError(.refused, at: Address(.host, host.machine), doing: Self.becomingRoot, cause: cause, hint: hint))
        }
        let file = "/etc/sudoers.d/\(host.user.replacing(".", with: "_"))"
        let rule: Advice = "put this line into \(file): \(host.user) ALL=(ALL) NOPASSWD: ALL"
        let tried = try await ssh.run(
            HostScript(.provider, "[ \"$(id -u)\" != 0 ] || exit 3; command -v sudo >/dev/null || exit 4; sudo -k -n /bin/sh -c :"),
            on: host, timeout: timeout)
        let warning = tried.errorText.split(separator: "\n").first { $0.contains("unable to resolve host") }
        sudoWarnings[address] = warning.map { TerminalText.clean(String($0)) }
        switch tried.exitStatus {
        case 0: return .success(.withoutPassword)
        case 3: return .success(nil)
        case 4: return refusal("\(host.user) is not root, and sudo is not installed", "install sudo, or log in as root: user: root")
        default: break
        }
        if tried.errorText.contains("must have a tty") {
            return refusal(tried.errorSummary, "put this line into \(file): Defaults:\(host.user) !requiretty")
        }
        // Scripts run without a translation. The second wording is that of sudo-rs.
        guard ["password is required", "authentication is required"].contains(where: { tried.errorText.contains($0) }) else {
            return refusal(tried.errorSummary, rule)
        }
        guard isKnown || localUser.sendsPasswordToNewHosts else {
            hostsWithoutPassword.insert(address)
            return refusal(
                "sudo wants a password, and a preview sends it only to hosts whose keys are in the state or in known_hosts",
                "add the host's key to known_hosts, or run the command with --yes")
        }
        try await asking.run { try await self.askForPassword() }
        guard let password = password.flatMap(\.self) else {
            return refusal(
                "sudo wants the password of \(host.user), and there is no terminal to ask on",
                "name a file with it in $\(Operator.sudoPasswordVariable), or \(rule)")
        }
        let proof = try await ssh.run(
            HostScript(.provider, "sudo -k -S -p '' /bin/sh -c :"), on: host, input: password.reveal() + [UInt8(ascii: "\n")],
            timeout: .seconds(30))
        guard proof.exitStatus != 0 else { return .success(.password(password)) }
        let isWrong = ["incorrect password", "try again", "Authentication failed"].contains { proof.errorText.contains($0) }
        return isWrong
            ? refusal("sudo does not accept the password of \(host.user)", "give the right one, or \(rule)")
            : refusal(proof.errorSummary, rule)
    }

    private func askForPassword() async throws {
        if password == nil { password = .some(try await localUser.sudoPassword()) }
    }
}
