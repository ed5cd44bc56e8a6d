internal import ClusterModel
internal import Foundation
internal import Glibc
internal import Synchronization

/// Connects through a program's standard input and output, for `ProxyJump` and `ProxyCommand`.
enum ProxyTransport {
    /// What `ssh` prints if it can't log in to a jump host. A retry wouldn't help.
    private static let refusals = ["Permission denied (", "Host key verification failed", "Too many authentication failures"]

    /// Starts the program, and returns a socket once the host's first bytes have arrived. The program ends when the socket is closed.
    /// - Throws: `TransportFailure`, `SlipwayError`, `DeadlinePassed` or the waiter's error.
    static func connect(to host: HostEndpoint, through proxy: UserLogin.Proxy, waiter: Waiter, until deadline: Deadline) throws -> Int32 {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw TransportFailure(reason: SystemErrorText.text(errno: errno))
        }
        do {
            _ = fcntl(ends[0], F_SETFL, O_NONBLOCK)
            let process = try ProxyProcess(proxy, socket: ends[1])
            try waiter.wait(for: ends[0], Int16(POLLIN), until: deadline)
            var byte: UInt8 = 0
            guard recv(ends[0], &byte, 1, Int32(MSG_PEEK)) <= 0 else { return ends[0] }
            let output = process.errorOutput
            let reason = "\(proxy.setting) failed" + (output.isEmpty ? "" : ": " + output.suffix(2).joined(separator: "; "))
            guard output.contains(where: { line in refusals.contains { line.contains($0) } }) else {
                throw TransportFailure(reason: reason)
            }
            var error = SlipwayError(
                .failed, at: Address(.host, host.machine), doing: "connecting to \(host.machine)", cause: reason,
                hint: "check that `ssh -o BatchMode=yes` can log in to the jump host; Slipway can't answer its prompts")
            error.isLoginRefused = true
            throw error
        } catch {
            Glibc.close(ends[0])
            throw error
        }
    }
}

/// A running proxy. A thread collects its error output, and terminates it once the connection is closed.
private final class ProxyProcess: Sendable {
    /// Linux's POSIX_SPAWN_SETSID. In its own session, the proxy survives Ctrl-C, so that running steps can finish.
    private static let newSession: Int32 = 0x80
    private static let outputLimit = 4 << 10

    private let output = Mutex<[UInt8]>([])

    var errorOutput: [String] {
        output.withLock { String(decoding: $0, as: UTF8.self) }.split(whereSeparator: \.isNewline).map { TerminalText.clean(String($0)) }
    }

    /// Takes ownership of the socket, even if it throws.
    init(_ proxy: UserLogin.Proxy, socket: Int32) throws {
        var errors: [Int32] = [-1, -1]
        var pid: pid_t = 0
        let isOpen = socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &errors) == 0
        let failure = isOpen ? Self.spawn(proxy, socket: socket, errors: errors[1], pid: &pid) : errno
        Glibc.close(errors[1])
        guard failure == 0 else {
            Glibc.close(errors[0])
            Glibc.close(socket)
            throw TransportFailure(reason: "\(proxy.setting) can't be started: \(SystemErrorText.text(errno: failure))")
        }
        Thread.detachNewThread { [pid, errors] in self.supervise(pid, socket: socket, errors: errors[0]) }
    }

    /// - Returns: 0 or an error number.
    private static func spawn(_ proxy: UserLogin.Proxy, socket: Int32, errors: Int32, pid: inout pid_t) -> Int32 {
        var actions = posix_spawn_file_actions_t()
        var attributes = posix_spawnattr_t()
        posix_spawn_file_actions_init(&actions)
        posix_spawnattr_init(&attributes)
        let arguments = proxy.arguments.map { strdup($0) }
        let environment = proxy.environment.map { strdup("\($0.key)=\($0.value)") }
        defer {
            posix_spawn_file_actions_destroy(&actions)
            posix_spawnattr_destroy(&attributes)
            for text in arguments + environment { free(text) }
        }
        for (source, target) in [(socket, STDIN_FILENO), (socket, STDOUT_FILENO), (errors, STDERR_FILENO)] {
            posix_spawn_file_actions_adddup2(&actions, source, target)
        }
        // Slipway blocks and ignores signals, and a child would inherit that.
        var all = sigset_t()
        var none = sigset_t()
        sigfillset(&all)
        sigemptyset(&none)
        posix_spawnattr_setsigdefault(&attributes, &all)
        posix_spawnattr_setsigmask(&attributes, &none)
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | newSession))
        return posix_spawnp(&pid, proxy.arguments.first ?? "", &actions, &attributes, arguments + [nil], environment + [nil])
    }

    /// Keeps the proxy's end of the socket open until the proxy has exited, so that its error output is complete before the caller sees EOF.
    private func supervise(_ pid: pid_t, socket: Int32, errors: Int32) {
        Thread.current.name = "slipway-proxy"
        var isReading = true
        var closedAt: Deadline?
        while true {
            let hasExited = waitpid(pid, nil, WNOHANG) != 0
            if isReading { isReading = read(errors) }
            if hasExited { break }
            // The delay lets the proxy forward the last bytes and exit by itself.
            if let closedAt, Deadline.now > closedAt + .seconds(1) { kill(-pid, Deadline.now > closedAt + .seconds(5) ? SIGKILL : SIGTERM) }
            var descriptors = [
                pollfd(fd: closedAt == nil ? socket : -1, events: 0, revents: 0),
                pollfd(fd: isReading ? errors : -1, events: Int16(POLLIN), revents: 0),
            ]
            _ = poll(&descriptors, 2, 200)
            if descriptors[0].revents != 0 { closedAt = .now }
        }
        Glibc.close(errors)
        Glibc.close(socket)
    }

    /// Reads the available error output, and returns false at its end.
    private func read(_ errors: Int32) -> Bool {
        var chunk = [UInt8](repeating: 0, count: Self.outputLimit)
        let count = recv(errors, &chunk, chunk.count, Int32(MSG_DONTWAIT))
        if count > 0 { output.withLock { $0 = Array(($0 + chunk[..<count]).suffix(Self.outputLimit)) } }
        return count != 0
    }
}
