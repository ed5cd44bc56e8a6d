import ClusterModel

/// Combines a host's spec entry, the operator's overrides and their SSH configuration into an endpoint. Connects to no host.
actor EndpointResolver {
    /// An endpoint, and the login to try if the host rejects it.
    struct Resolved: Sendable {
        var endpoint: HostEndpoint
        /// Root, if nothing names a user. The local user's name goes first, as with `ssh`, because sshd penalizes each refused login.
        var fallbackUser: String?
        /// The host's keys according to `known_hosts`, whatever the spec pins.
        var knownKeys: [String] = []
    }

    private struct JumpKey: Hashable {
        var hop: JumpHostSpec
        var isFirst: Bool
    }

    private let localUser: Operator
    private let lookup: NameLookup
    private let lookupDuration: Duration
    private let lookupTurns = WorkQueue()
    private var names: [String: (answer: Result<IPv4Address, SlipwayError>, until: ContinuousClock.Instant)] = [:]
    private var jumpHosts: [JumpKey: HostEndpoint] = [:]
    private var knownHosts: [String: KnownHosts] = [:]
    private var revokedHostKeys: [String: [String: String]] = [:]

    /// - Parameter lookupDuration: How long the result of a name lookup is cached.
    init(localUser: Operator, lookup: NameLookup, lookupDuration: Duration) {
        self.localUser = localUser
        self.lookup = lookup
        self.lookupDuration = lookupDuration
    }

    /// - Parameter claimedKey: the host key from the state. The spec's key takes precedence, and without either, `known_hosts` has the keys.
    func resolve(_ host: HostSpec, claimedKey: String?) async throws -> Resolved {
        let user = localUser.user ?? host.login.user
        let identity = localUser.identity ?? host.login.identity
        let target = JumpHostSpec(
            address: host.name ?? "\(host.address)", user: user, port: host.login.port, identity: identity,
            hostKey: host.hostKey ?? claimedKey)
        var resolved = try await resolve(target, listedAddress: host.address, allowsProxy: host.login.via == nil)
        for var hop in host.login.via ?? [] {
            hop.user = hop.user ?? user
            hop.identity = hop.identity ?? identity
            let key = JumpKey(hop: hop, isFirst: resolved.endpoint.via.isEmpty)
            let jumpHost =
                if let known = jumpHosts[key] { known } else {
                    try await resolve(hop, listedAddress: nil, allowsProxy: key.isFirst).endpoint
                }
            // Another host may have resolved it meanwhile, and equal endpoints share a connection.
            jumpHosts[key] = jumpHosts[key] ?? jumpHost
            resolved.endpoint.via.append(jumpHosts[key] ?? jumpHost)
        }
        return resolved
    }

    /// - Parameter listedAddress: The host's address in the spec, or nil for a jump host.
    private func resolve(_ hop: JumpHostSpec, listedAddress: IPv4Address?, allowsProxy: Bool) async throws -> Resolved {
        let client = localUser.client
        var settings = try await client?.settings(for: hop.address, user: hop.user, port: hop.port)
        let port = hop.port ?? settings?.port ?? HostLogin.defaultPort
        let isGuessed = settings?.hasDefaultUser == true
        // A jump host gets only one attempt.
        let user = hop.user ?? (isGuessed && listedAddress == nil ? nil : settings?.user) ?? HostLogin.defaultUser
        let hostName = settings?.hostName ?? hop.address
        let isAlias = settings?.isAlias == true
        // Another operator's machine may not know the name, so it is used only if the configuration maps it.
        if let listedAddress, !isAlias { settings?.hostName = "\(listedAddress)" }

        var login = try localUser.login(identity: hop.identity, settings: settings)
        if allowsProxy, let client, let settings { login.proxy = client.proxy(in: settings) }
        let address: IPv4Address
        if let listedAddress {
            address = isAlias && login.proxy == nil ? (try? await self.address(of: hostName)) ?? listedAddress : listedAddress
            login.isRedirected = address != listedAddress
        } else {
            // A proxy resolves the name itself, so the address is only a placeholder.
            address = login.proxy == nil ? try await self.address(of: hostName) : IPv4Address(hostName) ?? IPv4Address(rawValue: 0)
        }

        let hosts = [hostName] + [listedAddress].compactMap { $0.map { "\($0)" } }
        let (pins, knownKeys) = try acceptedKeys(of: hosts, port: port, pinned: hop.hostKey, settings: settings, login: &login)
        var endpoint = HostEndpoint(
            machine: listedAddress.map { "\($0)" } ?? hop.address, address: address, port: UInt16(clamping: port), user: user,
            acceptedFingerprints: pins, identity: Secret([]))
        endpoint.personal = login
        let fallbackUser = isGuessed && user != HostLogin.defaultUser ? HostLogin.defaultUser : nil
        return Resolved(endpoint: endpoint, fallbackUser: fallbackUser, knownKeys: knownKeys)
    }

    /// Returns the fingerprints that a host may present and those in `known_hosts`, and records in `login` what becomes of any other key.
    /// - Parameter hosts: The host's name, followed by its address.
    private func acceptedKeys(
        of hosts: [String], port: Int, pinned: String?, settings: SSHSettings?, login: inout UserLogin
    ) throws -> (accepted: [String], known: [String]) {
        var names = hosts.map { KnownHosts.name(of: $0, port: port) }
        if let alias = settings?.value("hostkeyalias") { names[0] = alias }
        let own = settings?.files("userknownhostsfile") ?? []
        let paths = Set(localUser.knownHosts + own + (settings?.files("globalknownhostsfile") ?? [])).sorted()
        for path in paths where knownHosts[path] == nil { knownHosts[path] = KnownHosts(file: path) }
        let files = paths.compactMap { knownHosts[$0] }

        if let settings, let setting = settings.value("revokedhostkeys"),
            let path = localUser.client?.path(setting, in: settings, home: localUser.home)
        {
            if revokedHostKeys[path] == nil {
                revokedHostKeys[path] = Dictionary(try RevokedHostKeys.fingerprints(in: path).map { ($0, path) }) { first, _ in first }
            }
            login.revokedKeys = revokedHostKeys[path] ?? [:]
        }
        // A key that is revoked for a host is revoked on all of its ports.
        for entry in files.flatMap({ $0.revocations(for: names + hosts) }) { login.revokedKeys[entry.fingerprint] = entry.file }
        let revoked = login.revokedKeys
        let entries = files.flatMap { $0.keys(for: names) }
        var seen: Set<String> = []
        let known = entries.filter(\.isCheckable).map(\.fingerprint).filter { revoked[$0] == nil && seen.insert($0).inserted }
        if let pinned { return (revoked[pinned] == nil ? [pinned] : [], known) }

        if let entry = entries.first {
            let what = entry.isCheckable ? "a revoked key" : "an entry of type \(entry.kind), which Slipway can't check"
            login.unusableKnownKey = "\(entry.file) knows it by \(what)"
        } else if settings?.value("knownhostscommand") != nil {
            login.unusableKnownKey = "your KnownHostsCommand may know it, and Slipway doesn't run that"
        } else {
            // ssh takes the home folder from the account, and Slipway from $HOME.
            let custom = own.first.flatMap { $0.hasSuffix("/.ssh/known_hosts") ? nil : $0 }
            login.knownHosts = (custom ?? localUser.home.map { "\($0)/.ssh/known_hosts" }).map {
                UserLogin.KnownHostsEntry(file: $0, name: names[0])
            }
        }
        return (known, known)
    }

    /// Resolves a name. All hosts behind a jump host need its name at once, and share one lookup.
    private func address(of name: String) async throws -> IPv4Address {
        if let address = IPv4Address(name) { return address }
        await lookupTurns.run { await self.cacheAddress(of: name) }
        guard let known = names[name] else { throw CancellationError() }
        return try known.answer.get()
    }

    private func cacheAddress(of name: String) async {
        if let known = names[name], ContinuousClock.now < known.until { return }
        guard let answer = await lookup.answer(for: name) else { return }
        names[name] = (answer: answer, until: ContinuousClock.now + lookupDuration)
    }
}
