import ClusterModel
import Glibc
import Operations

/// An OpenSSH session on the user's terminal.
///
/// The cluster's key is held in memory by an ssh-agent that exists only for this session. It is never in a file, an argument or an
/// environment variable.
struct SSHSession {
    private let host: AdminAccess.KnownHost
    private let jumpHost: AdminAccess.KnownHost?

    /// Starts the agent. The agent closes all but the standard descriptors, so `sleep` keeps descriptor 3 open until the key is read.
    private static let start = """
        sleep 20 </dev/null >/dev/null 2>&1 &
        exec 3<&-
        exec /usr/bin/ssh-agent /bin/sh -c "$0" "$!" "$@"
        """

    /// Adds the key and logs in. The shell stops its agent on exit; if the shell is killed, the agent notices within seconds.
    private static let script = """
        trap 'kill "$SSH_AGENT_PID"' EXIT
        trap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 143' TERM
        ssh-add -q - <"/proc/$0/fd/3"
        added=$?
        kill "$0"
        [ "$added" = 0 ] || exit 255
        ssh "$@"
        """

    /// - Parameter route: The jump hosts, followed by the machine. The initializer returns nil if it is empty.
    init?(_ route: [AdminAccess.KnownHost]) {
        guard let host = route.last else { return nil }
        self.host = host
        jumpHost = route.dropLast().last
    }

    /// Runs the command, or a shell if it is empty, and returns the exit status.
    func run(_ command: [String]) throws -> Int32 {
        let key = host.endpoint.identity.reveal()
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else {
            throw SlipwayError(.failed, doing: "starting an ssh-agent", cause: SystemErrorText.text(errno: errno))
        }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        defer { close(ends[0]) }
        // The key is smaller than the pipe's buffer, so this doesn't block.
        let sent = key.withUnsafeBytes { write(ends[1], $0.baseAddress, $0.count) }
        close(ends[1])
        guard sent == key.count else { throw SlipwayError(.bug, doing: "giving the key to the ssh-agent", cause: "the key is too long") }
        guard access("/usr/bin/ssh-agent", X_OK) == 0 else {
            throw SlipwayError(
                .failed, at: Address(.machine, host.endpoint.machine), doing: "starting /usr/bin/ssh-agent",
                cause: SystemErrorText.text(errno: errno), hint: "install the package openssh-client")
        }
        return try Foreground.run(
            "/bin/sh", ["-c", Self.start, Self.script] + arguments + (command.isEmpty ? [] : ["--"] + command),
            environment: CommandEnvironment.current.environment, input: ends[0])
    }

    private var arguments: [String] {
        let through = jumpHost.map { jumpHost -> [String] in
            let words = ["/usr/bin/ssh"] + Self.options(jumpHost) + ["-W", "%h:%p", "\(jumpHost.endpoint.address)"]
            // Single quotes are enough, because spaces are the only shell metacharacters in these words.
            return ["-o", "ProxyCommand=" + words.map { "'\($0)'" }.joined(separator: " ")]
        }
        return (through ?? []) + Self.options(host) + ["\(host.endpoint.address)"]
    }

    private static func options(_ host: AdminAccess.KnownHost) -> [String] {
        [
            // Ignore the user's and the system's configuration. `Host *` settings such as other keys, proxies, agent forwarding and shared
            // connections aren't meant for these machines.
            "-F", "/dev/null", "-o", "IdentityFile=none", "-o", "StrictHostKeyChecking=yes", "-o", "UserKnownHostsFile=/dev/null",
            "-o", "GlobalKnownHostsFile=/dev/null", "-o", "KnownHostsCommand=/bin/echo \(host.line ?? "")", "-o", "LogLevel=ERROR",
            "-o", "PreferredAuthentications=publickey", "-p", "\(host.endpoint.port)", "-l", host.endpoint.user,
        ]
    }
}
