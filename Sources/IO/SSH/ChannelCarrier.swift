internal import CLibSSH2
internal import ClusterModel
internal import Glibc

/// One session of a gateway. It opens, forwards and closes channels without ever blocking on any one of them. Use it on a single thread.
final class ChannelCarrier {
    private let session: SSHSession
    private let gateway: Gateway
    private let waiter: Waiter
    private let options: SSHOptions
    private var opening: (request: ChannelRequest, since: Deadline)?
    private var channels: [CarriedChannel] = []
    private var closing: [OpaquePointer] = []
    private var isRetired = false
    private var lastUse = Deadline.now

    init(_ session: SSHSession, gateway: Gateway, waiter: Waiter, options: SSHOptions) {
        self.session = session
        self.gateway = gateway
        self.waiter = waiter
        self.options = options
    }

    /// Runs until the session breaks, is stopped or is no longer needed, then closes it.
    func run() {
        var failure: any Error = ConnectionFailure(reason: "the connection to it was closed")
        do {
            repeat { try carry() } while isNeeded
        } catch is DeadlinePassed {
            failure = ConnectionFailure(reason: "it stopped accepting data")
        } catch {
            failure = error
        }
        // Retire first, so that callers that see the failure don't retry on this session.
        gateway.retire(waiter.wakeUp)
        session.close()
        opening?.request.fail(failure)
        for channel in channels { channel.closeSocket() }
    }

    private var isNeeded: Bool {
        guard channels.isEmpty else { return true }
        // Closing the session is the only way to cancel a pending open.
        if let opening { return opening.request.isWaiting || Deadline.now < opening.since + Gateway.hangTimeout }
        return !isRetired && Deadline.now < lastUse + options.idleLimit
    }

    /// Services every channel once, then waits for events. The pending open goes last, because any call may consume its reply from the
    /// socket and, unlike for channel data, there is no way to check for that.
    private func carry() throws {
        try waiter.check()
        closing = try closing.filter { channel in
            try completingSend { Int(libssh2_channel_free(channel)) } == Int(LIBSSH2_ERROR_EAGAIN)
        }
        for channel in channels { try channel.move(by: self) }
        let ended = channels.filter { $0.isEnded }
        channels.removeAll { $0.isEnded }
        for channel in ended {
            channel.closeSocket()
            closing.append(channel.handle)
        }
        let hasOpenEnded = try advanceOpen()
        if hasOpenEnded || !ended.isEmpty || !channels.isEmpty { lastUse = .now }
        try wait(hasWork: hasOpenEnded || !ended.isEmpty || channels.contains { $0.hasBufferedWork })
    }

    /// - Returns: Whether an open finished, successfully or not.
    private func advanceOpen() throws -> Bool {
        if opening == nil, !isRetired, let next = gateway.nextRequest(for: waiter.wakeUp) {
            next.begin()
            opening = (request: next, since: Deadline.now)
        }
        guard let request = opening?.request else { return false }
        let handle = session.handle
        var opened: OpaquePointer?
        let status = try completingSend {
            // The originator address appears only in the host's log.
            opened = libssh2_channel_direct_tcpip_ex(handle, request.address.description, Int32(request.port), "127.0.0.1", 0)
            return opened == nil ? Int(libssh2_session_last_errno(handle)) : 0
        }
        guard status != Int(LIBSSH2_ERROR_EAGAIN) else { return false }
        opening = nil
        if let opened {
            if let socket = request.grant() { channels.append(CarriedChannel(opened, socket: socket)) } else { closing.append(opened) }
            return true
        }
        // Unless the host explicitly refused, its reply may still arrive and would corrupt a later open.
        if status != Int(LIBSSH2_ERROR_CHANNEL_FAILURE) {
            isRetired = true
            gateway.retire(waiter.wakeUp)
        }
        request.fail(failure(status))
        return true
    }

    /// Repeats a call until its packet is fully sent, because libssh2 allows no other call before that. This waits only for the gateway's
    /// sshd, which keeps reading even if a channel is slow.
    func completingSend(_ call: () -> Int) throws -> Int {
        while true {
            let status = call()
            guard status == Int(LIBSSH2_ERROR_EAGAIN), session.isSendUnfinished else { return status }
            try waiter.wait(for: session.descriptor, Int16(POLLOUT), until: .now + options.deadPeerTimeout)
        }
    }

    func failure(_ status: Int) -> ConnectionFailure { ConnectionFailure(reason: session.failureText(Int32(status))) }

    private func wait(hasWork: Bool) throws {
        var due = Deadline.now + options.keepAliveInterval
        // libssh2 never retries a partially sent keep-alive, so send one only if the socket is writable.
        var room = pollfd(fd: session.descriptor, events: Int16(POLLOUT), revents: 0)
        if poll(&room, 1, 0) > 0 { due = try session.keepAlive() }
        let awaitsAnswer = opening != nil || !closing.isEmpty
        if awaitsAnswer { due = min(due, .now + Gateway.tick) }
        if channels.isEmpty, opening == nil { due = min(due, lastUse + options.idleLimit) }

        // Poll for input only if the next iteration would read it.
        var events = SSHSession.hangUp
        if awaitsAnswer || channels.contains(where: { $0.readsSession }) { events |= Int16(POLLIN) }
        var descriptors = [
            pollfd(fd: waiter.wakeUp.descriptor, events: Int16(POLLIN), revents: 0),
            pollfd(fd: session.descriptor, events: events, revents: 0),
        ]
        for channel in channels { descriptors.append(pollfd(fd: channel.socket, events: channel.socketEvents, revents: 0)) }
        let left = due - Deadline.now
        let milliseconds: Int32 = hasWork || left <= .zero ? 0 : left.pollMilliseconds
        let count = nfds_t(descriptors.count)
        guard poll(&descriptors, count, milliseconds) > 0 else { return }

        if descriptors[0].revents != 0 { waiter.wakeUp.clear() }
        let broken = Int16(POLLHUP | POLLERR)
        guard descriptors[1].revents & (broken | SSHSession.hangUp) == 0 else {
            throw ConnectionFailure(reason: "the connection to it broke")
        }
        for (channel, descriptor) in zip(channels, descriptors.dropFirst(2)) where descriptor.revents & broken != 0 {
            channel.isSocketHungUp = true
        }
    }
}
