import Bootstrap
import ClusterModel

/// Checks that Slipway will reach the API on control plane hosts, directly or through SSH.
extension HostsCloud {
    /// Accepts one connection in the background, or gives up after a few seconds.
    static let listener = """
        use IO::Socket::INET; use POSIX;
        $0 = '\(ReachProbe.name)';
        my $socket = IO::Socket::INET->new(LocalPort => \(NodePorts.api), Listen => 1, ReuseAddr => 1) or exit 1;
        $SIG{HUP} = 'IGNORE';
        exit 0 if fork;
        setsid; alarm 20; $socket->accept;
        """

    /// Ends the listener, by making the one connection that it waits for.
    static let listenerRelease = """
        use IO::Socket::INET;
        IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => \(NodePorts.api), Timeout => 2);
        """

    /// - Parameter startsListener: Whether to stand in for the API server. Without a listener, a firewall that rejects the connection
    ///   looks like an open port.
    func checkAPIRoute(to host: HostSpec, startsListener: Bool) async throws -> HostReport.Finding? {
        var isListening = false
        do {
            try await requireAccessToAPI(on: host)
            if startsListener {
                isListening = try await runPerl(Self.listener, on: host)
            }
            try await checkRoute(to: host, isListening: isListening)
            return nil
        } catch let error as SlipwayError {
            if isListening {
                // It would hold the port, and make the next check blame a firewall. If this fails, it soon ends by itself.
                _ = try? await runPerl(Self.listenerRelease, on: host)
            }
            return HostReport.Finding(.error, "reach", error.cause, remedy: error.hint ?? "check the host's sshd and firewall")
        }
    }

    /// Throws if the API needs a tunnel, and every host's sshd forbids it. The API client would see only connections that are reset.
    func requireForwarding(on hosts: [HostSpec]) async throws {
        var refusal: SlipwayError?
        for host in hosts {
            guard try await logins.endpoint(of: host, claimedKey: claimedKey(of: host)).needsTunnel else { return }
            do {
                return try await checkRoute(to: host, isListening: false)
            } catch let error as SlipwayError {
                guard error.code == .refused else { return }
                refusal = refusal ?? error
            }
        }
        if let refusal { throw refusal }
    }

    /// Throws if the hosts' firewall would keep this computer from reaching the API. A tunnel ends on the host itself.
    func requireAccessToAPI(on host: HostSpec) async throws {
        guard inventory.closesPorts, !inventory.apiSources.isEmpty else { return }
        let endpoint = try await logins.login(to: host, claimedKey: claimedKey(of: host), timeout: Self.responseTimeout)
        guard !endpoint.needsTunnel else { return }
        // sudo would drop the variable.
        let script = HostScript(.provider, #"echo "${SSH_CONNECTION%% *}""#)
        let output = try await logins.ssh.run(script, on: endpoint, timeout: Self.responseTimeout).text
        guard let own = IPv4Address(String(output.prefix { !$0.isNewline })), !inventory.apiSources.contains(where: { $0.contains(own) }),
            !allHosts.values.contains(where: { $0.address == own || $0.clusterAddress == own }),
            !members.values.contains(where: { $0.address == own })
        else { return }
        throw SlipwayError(
            .refused, at: Address(.host, "\(host.address)"), doing: "checking who may reach the API",
            cause: "this computer connects from \(own), which spec.access.api doesn't include, so it couldn't reach the API",
            hint: "add \(own)/32 to spec.access.api")
    }

    /// Returns whether the program succeeded.
    private func runPerl(_ program: String, on host: HostSpec) async throws -> Bool {
        let script = "perl -e \(program.shellQuoted) </dev/null >/dev/null 2>&1"
        return try await attempt(script, on: host, timeout: Self.responseTimeout).exitStatus == 0
    }

    private func checkRoute(to host: HostSpec, isListening: Bool) async throws {
        let endpoint = try await logins.endpoint(of: host, claimedKey: claimedKey(of: host))
        try await logins.ssh.checkRoute(to: UInt16(NodePorts.api), on: endpoint, isListening: isListening)
    }
}
