import ClusterModel
import Glibc
import Operations

/// A login with the OpenSSH client, on the person's terminal.
///
/// The cluster's key is in the memory of an ssh-agent that lives for this session alone, in no file, argument or variable.
struct SSHSession {
    private let host: AdminAccess.KnownHost
    private let jumpHost: AdminAccess.KnownHost?

    /// Starts the agent, which closes all descriptors but the first three. So another process keeps the key's, which is 3, until it is read.
    private static let start = """
        sleep 20 </dev/null >/dev/null 2>&1 &
        exec 3<&-
        exec /usr/bin/ssh-agent /bin/sh -c "$0" "$!" "$@"
        """

    /// Adds the key, then logs in. The agent that started this shell ends with it; were the shell killed, the agent would find out within
    /// seconds.
    private static let script = """
        trap 'kill "$SSH_AGENT_PID"' EXIT
        trap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 143' TERM
        ssh-add -q - <"/proc/$0/fd/3"
        added=$?
        kill "$0"
        [ "$added" = 0 ] || exit 255
        ssh "$@"
        """

    /// - Parameter way: the hosts that it leads through, the machine last. Nil without any.
    init?(_ way: [AdminAccess.KnownHost]) {
        guard let host = way.last else { return nil }
        self.host = host
        jumpHost = way.dropLast().last
    }

    /// Its exit status.
    func run(_ command: [String]) throws -> Int32 {
        let key = host.endpoint.identity.reveal()
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else {
            throw SlipwayError(.failed, doing: "starting an ssh-agent", cause: String(cString: strerror(errno)))
        }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        defer { close(ends[0]) }
        // It is shorter than what a pipe holds, so this waits for nobody.
        let sent = key.withUnsafeBytes { write(ends[1], $0.baseAddress, $0.count) }
        close(ends[1])
        guard sent == key.count else { throw SlipwayError(.bug, doing: "giving the key to the ssh-agent", cause: "the key is too long") }
        guard access("/usr/bin/ssh-agent", X_OK) == 0 else {
            throw SlipwayError(
                .failed, at: Address(.machine, host.endpoint.machine), doing: "starting /usr/bin/ssh-agent",
                cause: String(cString: strerror(errno)), hint: "install the package openssh-client")
        }
        return try Foreground.run(
            "/bin/sh", ["-c", Self.start, Self.script] + arguments + (command.isEmpty ? [] : ["--"] + command),
            environment: Surroundings.current.environment, input: ends[0])
    }

    private var arguments: [String] {
        let through = jumpHost.map { jumpHost -> [String] in
            let words = ["/usr/bin/ssh"] + Self.options(jumpHost) + ["-W", "%h:%p", "\(jumpHost.endpoint.address)"]
            // Nothing in these words is special to a shell but the blanks.
            return ["-o", "ProxyCommand=" + words.map { "'\($0)'" }.joined(separator: " ")]
        }
        return (through ?? []) + Self.options(host) + ["\(host.endpoint.address)"]
    }

    private static func options(_ host: AdminAccess.KnownHost) -> [String] {
        [
            // No configuration is read, neither the person's nor the system's: what holds for `Host *` there, as another key, a
            // proxy, a forwarded agent or a shared connection, is not meant for these machines.
            "-F", "/dev/null", "-o", "IdentityFile=none", "-o", "StrictHostKeyChecking=yes", "-o", "UserKnownHostsFile=/dev/null",
            "-o", "GlobalKnownHostsFile=/dev/null", "-o", "KnownHostsCommand=/bin/echo \(host.line ?? "")", "-o", "LogLevel=ERROR",
            "-o", "PreferredAuthentications=publickey", "-p", "\(host.endpoint.port)", "-l", host.endpoint.user,
        ]
    }
}
