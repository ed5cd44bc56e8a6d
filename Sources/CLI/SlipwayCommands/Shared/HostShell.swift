import ClusterModel

/// Logs in to a user-provided host with the OpenSSH client, using the user's keys and the host keys that Slipway accepts.
struct HostShell {
    /// The jump hosts, followed by the target host.
    let route: [HostEndpoint]

    /// Runs a command as root, as on other machines, or opens a shell as the login user if `command` is empty.
    /// - Returns: The exit status.
    func run(_ command: [String], hasTerminal: Bool) throws -> Int32 {
        try Foreground.run(
            "/usr/bin/ssh", arguments(command, hasTerminal: hasTerminal), environment: CommandEnvironment.current.environment)
    }

    func arguments(_ command: [String], hasTerminal: Bool) -> [String] {
        let login = Self.arguments(route[...])
        guard !command.isEmpty else { return login }
        guard route.last?.user != HostLogin.defaultUser else { return login + ["--"] + command }
        // sudo may need a terminal to prompt for a password.
        return (hasTerminal ? ["-t"] : []) + login + ["--", "sudo /bin/sh -c \(command.joined(separator: " ").shellQuoted)"]
    }

    private static func arguments(_ route: ArraySlice<HostEndpoint>, forwardingTo next: HostEndpoint? = nil) -> [String] {
        guard let host = route.last else { return [] }
        // OpenSSH needs the key, not its fingerprint, so echo back the key that the host presents if its fingerprint is accepted.
        let accept = "case %f in \(host.acceptedFingerprints.joined(separator: "|"))) echo '%H' %t %K ;; esac"
        var words = [
            "-F", "/dev/null", "-o", "StrictHostKeyChecking=yes", "-o", "UserKnownHostsFile=/dev/null", "-o",
            "GlobalKnownHostsFile=/dev/null",
            "-o", "KnownHostsCommand=/bin/sh -c \"\(accept)\"", "-o", "LogLevel=ERROR", "-o", "PreferredAuthentications=publickey",
            "-p", "\(host.port)", "-l", host.user,
        ]
        if let login = host.personal {
            words += Set(login.keyFiles.map(\.path) + [login.namedIdentity].compactMap(\.self)).sorted().flatMap { ["-i", $0] }
            words += login.certificates.flatMap { ["-o", "CertificateFile=\"\($0.path)\""] }
            if login.identitiesOnly || login.namedIdentity != nil { words += ["-o", "IdentitiesOnly=yes"] }
            if let agent = login.agent { words += ["-o", "IdentityAgent=\"\(agent)\""] }
        }
        if let proxy = route.count > 1
            ? ["/usr/bin/ssh"] + arguments(route.dropLast(), forwardingTo: host) : host.personal?.proxy?.arguments
        {
            words += ["-o", "ProxyCommand=" + proxy.shellWords.replacing("%", with: "%%")]
        }
        if let next { words += ["-W", "\(next.address):\(next.port)"] }
        return words + ["\(host.address)"]
    }
}
