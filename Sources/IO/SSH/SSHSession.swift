internal import CLibSSH2
internal import ClusterModel
internal import Foundation
internal import Glibc

/// An authenticated SSH connection. Create, use and close it on a single thread.
final class SSHSession {
    let host: HostEndpoint
    let handle: OpaquePointer
    let descriptor: Int32
    private var isClosed = false

    /// Takes ownership of the socket, even if it throws.
    private init(host: HostEndpoint, descriptor: Int32) throws {
        guard LibSSH2.initialisation == 0, let handle = libssh2_session_init_ex(nil, nil, nil, nil) else {
            Glibc.close(descriptor)
            throw ConnectionFailure(reason: "libssh2 cannot be initialised")
        }
        self.host = host
        self.handle = handle
        self.descriptor = descriptor
    }

    /// Takes ownership of a connected socket, performs the handshake, checks the host key and logs in.
    /// - Throws: `ConnectionFailure`, `HostKeyMismatch`, `NoCommonMethod`, `DeadlinePassed`, `SlipwayError` for a rejected login, or the
    ///   waiter's error.
    static func open(
        over descriptor: Int32, to command: RemoteCommand, hostKeys: HostKeyPreference, options: SSHOptions, waiter: Waiter,
        until deadline: Deadline
    ) throws -> SSHSession {
        let session = try SSHSession(host: command.host, descriptor: descriptor)
        do {
            try session.performHandshake(hostKeys, waiter, until: deadline)
            try session.checkHostKey()
            try session.logIn(command, waiter, until: deadline)
        } catch {
            session.close()
            throw error
        }
        // Don't request replies, because nothing reads them on an idle connection. TCP acknowledgements are enough.
        let (seconds, _) = options.keepAliveInterval.components
        libssh2_keepalive_config(session.handle, 0, UInt32(clamping: max(2, seconds)))
        return session
    }

    /// The key exchange found no algorithm that both sides support.
    struct NoCommonMethod: Error {}

    private func performHandshake(_ hostKeys: HostKeyPreference, _ waiter: Waiter, until deadline: Deadline) throws {
        libssh2_session_set_blocking(handle, 0)
        for (kind, names) in LibSSH2.methods + [(LIBSSH2_METHOD_HOSTKEY, hostKeys.rawValue)] {
            guard libssh2_session_method_pref(handle, kind, names) == 0 else {
                throw ConnectionFailure(reason: "this libssh2 supports none of \(names)")
            }
        }
        let status = try repeating(waiter, until: deadline) { libssh2_session_handshake(handle, descriptor) }
        if status == LIBSSH2_ERROR_KEX_FAILURE { throw NoCommonMethod() }
        guard status == 0 else { throw ConnectionFailure(reason: "the SSH handshake failed: \(failureText(status))") }
    }

    private func checkHostKey() throws {
        var count = 0
        var type: Int32 = 0
        guard let key = libssh2_session_hostkey(handle, &count, &type) else {
            throw ConnectionFailure(reason: "the host presents no host key")
        }
        let presented = PublicKeyBlob(bytes: Array(UnsafeRawBufferPointer(start: key, count: count)))
        guard host.acceptedFingerprints.contains(presented.fingerprint), host.personal?.revokedKeys[presented.fingerprint] == nil else {
            throw HostKeyMismatch(key: presented)
        }
    }

    // MARK: Calls

    /// Repeats a call while it returns EAGAIN, waiting for the socket in between.
    func repeating(_ waiter: Waiter, until deadline: Deadline, _ call: () -> Int32) throws -> Int32 {
        while true {
            let status = call()
            guard status == LIBSSH2_ERROR_EAGAIN else { return status }
            try waitForSocket(waiter, until: deadline)
        }
    }

    /// Repeats a call until its packet is fully sent, because libssh2 allows no other call before that. An EAGAIN caused by a lack of input
    /// is returned to the caller.
    func completingSend(_ waiter: Waiter, until deadline: Deadline, _ call: () -> Int) throws -> Int {
        while true {
            let status = call()
            guard status == Int(LIBSSH2_ERROR_EAGAIN), isSendUnfinished else { return status }
            try waitForSocket(waiter, until: deadline)
        }
    }

    func waitForSocket(_ waiter: Waiter, or others: [pollfd] = [], until deadline: Deadline) throws {
        let directions = libssh2_session_block_directions(handle)
        var events: Int16 = 0
        if directions & LIBSSH2_SESSION_BLOCK_OUTBOUND != 0 { events |= Int16(POLLOUT) }
        if directions & LIBSSH2_SESSION_BLOCK_INBOUND != 0 || events == 0 { events |= Int16(POLLIN) }
        // A keep-alive is neither allowed nor useful while a packet is partially sent.
        guard !isSendUnfinished else { return try waiter.wait(for: descriptor, events, until: deadline) }
        while true {
            let next = try keepAlive()
            do {
                return try waiter.wait(for: descriptor, events, or: others, until: min(deadline, next))
            } catch is DeadlinePassed where next < deadline {}
        }
    }

    var isSendUnfinished: Bool { libssh2_session_block_directions(handle) & LIBSSH2_SESSION_BLOCK_OUTBOUND != 0 }

    /// Sends a keep-alive when one is due.
    /// - Returns: When the next one is due.
    /// - Throws: `ConnectionFailure`
    func keepAlive() throws -> Deadline {
        var seconds: Int32 = 0
        let status = libssh2_keepalive_send(handle, &seconds)
        guard status == 0 else { throw ConnectionFailure(reason: failureText(status)) }
        // 0 means that keep-alives aren't configured yet, which is the case during the handshake.
        return .now + .seconds(seconds > 0 ? Int(seconds) : 3600)
    }

    /// Whether the peer closed the connection or it broke. Checking doesn't read any data.
    var isHungUp: Bool {
        var descriptors = [pollfd(fd: descriptor, events: Self.hangUp, revents: 0)]
        return poll(&descriptors, 1, 0) > 0 && descriptors[0].revents != 0
    }

    /// Linux's POLLRDHUP, the poll(2) event for a peer that has closed its side. Swift doesn't import it.
    static let hangUp: Int16 = 0x2000

    /// Returns libssh2's message for the last error.
    func failureText(_ status: Int32) -> String {
        var message: UnsafeMutablePointer<CChar>?
        var length: Int32 = 0
        libssh2_session_last_error(handle, &message, &length, 0)
        guard let message, length > 0 else { return "libssh2 error \(status)" }
        return "\(String(cString: message)) (libssh2 error \(status))"
    }

    // MARK: Closing

    /// Sends a disconnect if that can't block, and frees all resources. Never waits for the peer.
    func close() {
        guard !isClosed else { return }
        isClosed = true
        if !isSendUnfinished {
            _ = libssh2_session_disconnect_ex(handle, SSH_DISCONNECT_BY_APPLICATION, "", "")
        }
        // After the shutdown, libssh2's remaining reads and writes can't block.
        shutdown(descriptor, Int32(SHUT_RDWR))
        for _ in 0..<100 where libssh2_session_free(handle) != LIBSSH2_ERROR_EAGAIN { break }
        Glibc.close(descriptor)
    }

    deinit { close() }
}
