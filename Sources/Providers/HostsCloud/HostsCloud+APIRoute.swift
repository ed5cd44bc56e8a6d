import Bootstrap
import ClusterModel

/// Checks that Slipway will reach the API on control plane hosts, directly or through SSH.
extension HostsCloud {
    /// Accepts one connection in the background, or gives up after a few seconds.
    private static let listener = """
        use IO::Socket::INET; use POSIX;
        $0 = '\(ReachProbe.name)';
        my $socket = IO::Socket::INET->new(LocalPort => \(NodePorts.api), Listen => 1, ReuseAddr => 1) or exit 1;
        $SIG{HUP} = 'IGNORE';
        exit 0 if fork;
        setsid; alarm 20; $socket->accept;
        """

    /// - Parameter startsListener: Whether to stand in for the API server. Without a listener, a firewall that rejects the connection
    ///   looks like an open port.
    func checkAPIRoute(to host: HostSpec, startsListener: Bool) async throws -> HostReport.Finding? {
        do {
            var isListening = false
            if startsListener {
                let script = "perl -e \(Self.listener.shellQuoted) </dev/null >/dev/null 2>&1"
                isListening = try await attempt(script, on: host, timeout: Self.responseTimeout).exitStatus == 0
            }
            try await checkRoute(to: host, isListening: isListening)
            return nil
        } catch let error as SlipwayError {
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

    private func checkRoute(to host: HostSpec, isListening: Bool) async throws {
        let endpoint = try await logins.endpoint(of: host, claimedKey: claimedKey(of: host))
        try await logins.ssh.checkRoute(to: UInt16(NodePorts.api), on: endpoint, isListening: isListening)
    }
}
