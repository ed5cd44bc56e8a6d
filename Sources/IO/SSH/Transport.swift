internal import ClusterModel
internal import Glibc

/// Opens the byte stream that an SSH connection runs over: a TCP connection, or a channel through a jump host.
protocol SSHTransport: Sendable {
    /// Returns a connected, non-blocking, close-on-exec socket that the caller must close.
    /// - Throws: `TransportFailure`, `HostNotResponding`, `DeadlinePassed` or the waiter's error.
    func connect(to host: HostEndpoint, options: SSHOptions, waiter: Waiter, until deadline: Deadline) throws -> Int32
}

/// The byte stream couldn't be opened. A retry may help.
struct TransportFailure: Error {
    let reason: String
}

/// A user-provided host that has never accepted a connection is unreachable. Unlike a new machine, it isn't assumed to be booting.
struct HostNotResponding: Error {
    static let silence = "the TCP connection timed out"

    let reason: String
    /// When the host itself was tried, excluding the time spent logging in to a jump host.
    let since: Deadline
}

struct TCPTransport: SSHTransport {
    func connect(to host: HostEndpoint, options: SSHOptions, waiter: Waiter, until deadline: Deadline) throws -> Int32 {
        let kind = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let descriptor = socket(AF_INET, Int32(kind), 0)
        guard descriptor >= 0 else { throw TransportFailure(reason: SystemErrorText.text(errno: errno)) }
        do {
            set(descriptor, TCP_NODELAY, 1)
            // Drop the connection if the peer silently disappears. Keep-alives ensure that there is always something to acknowledge.
            set(descriptor, TCP_USER_TIMEOUT, options.deadPeerTimeout.pollMilliseconds)
            try connect(descriptor, to: host)
            try waiter.wait(for: descriptor, Int16(POLLOUT), until: deadline)
            let failure = pendingError(descriptor)
            guard failure == 0 else { throw TransportFailure(reason: SystemErrorText.text(errno: failure)) }
            return descriptor
        } catch {
            Glibc.close(descriptor)
            throw error
        }
    }

    private func connect(_ descriptor: Int32, to host: HostEndpoint) throws {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = host.port.bigEndian
        address.sin_addr.s_addr = host.address.rawValue.bigEndian
        let status = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard status == 0 || errno == EINPROGRESS else { throw TransportFailure(reason: SystemErrorText.text(errno: errno)) }
    }

    private func set(_ descriptor: Int32, _ option: Int32, _ value: Int32) {
        var value = value
        _ = setsockopt(descriptor, Int32(IPPROTO_TCP), option, &value, socklen_t(MemoryLayout<Int32>.size))
    }

    private func pendingError(_ descriptor: Int32) -> Int32 {
        var failure: Int32 = 0
        var size = socklen_t(MemoryLayout<Int32>.size)
        return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size) == 0 ? failure : errno
    }
}
