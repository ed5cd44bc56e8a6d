internal import CLibSSH2
internal import Glibc

/// Carries bytes between a channel and a socket of this machine. No more is read from either side than can be passed on, so a slow
/// side only closes this channel's window. Used on its carrier's thread.
final class CarriedChannel {
    /// Bytes on their way in one direction, in memory that does not move: libssh2 may want the same again.
    private struct Pipe {
        private static let size = 64 << 10
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: Pipe.size, alignment: 16)
        private var pending = 0..<0

        var isEmpty: Bool { pending.isEmpty }
        /// What was not passed on yet.
        var rest: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: memory[pending]) }
        mutating func fill(_ count: Int) { pending = 0..<count }
        mutating func pass(_ count: Int) { pending = pending.lowerBound + count..<pending.upperBound }
    }

    let handle: OpaquePointer
    let socket: Int32
    /// Whoever had the other end wants nothing more.
    var isSocketHungUp = false
    private var outgoing = Pipe()
    private var incoming = Pipe()
    /// Each direction ends by itself: a client may end its own and still wait for the answer.
    private var isOutgoingEnded = false
    private var isIncomingEnded = false
    private var isBroken = false

    init(_ handle: OpaquePointer, socket: Int32) {
        self.handle = handle
        self.socket = socket
    }

    deinit {
        outgoing.memory.deallocate()
        incoming.memory.deallocate()
    }

    func closeSocket() { Glibc.close(socket) }

    var isEnded: Bool { isBroken || (isOutgoingEnded && isIncomingEnded) }

    /// Whether its next turn reads what has come in on the session.
    var readsSession: Bool { wantsIncoming || !outgoing.isEmpty }

    var socketEvents: Int16 {
        var events: Int16 = 0
        if outgoing.isEmpty, !isOutgoingEnded { events |= Int16(POLLIN) }
        if !incoming.isEmpty { events |= Int16(POLLOUT) }
        return events
    }

    /// Calls for other channels read this one's packets, too, and then nothing on the session's socket tells of them.
    var hasBufferedWork: Bool {
        if !outgoing.isEmpty, libssh2_channel_window_write_ex(handle, nil) > 0 { return true }
        guard wantsIncoming else { return false }
        var queued: UInt = 0
        libssh2_channel_window_read_ex(handle, &queued, nil)
        return queued > 0 || libssh2_channel_eof(handle) != 0
    }

    private var wantsIncoming: Bool { incoming.isEmpty && !isIncomingEnded }

    /// One buffer each way, so that a busy channel leaves the others their turn.
    /// - Throws: when the whole session is at its end.
    func move(by carrier: ChannelCarrier) throws {
        guard isSocketHungUp else {
            _ = try moveOut(carrier)
            if !isBroken { try moveIn(carrier) }
            return
        }
        // Its last words go out as far as they can at once.
        while try moveOut(carrier) {}
        isBroken = true
    }

    /// - Returns: whether a buffer was passed on to its end.
    private func moveOut(_ carrier: ChannelCarrier) throws -> Bool {
        guard !isOutgoingEnded else { return false }
        let channel = handle
        if outgoing.isEmpty {
            let count = read(socket, outgoing.memory.baseAddress, outgoing.memory.count)
            if count < 0 {
                noteSocketFailure()
                return false
            }
            if count == 0 {
                let status = try carrier.whole { Int(libssh2_channel_send_eof(channel)) }
                isOutgoingEnded = try succeeded(status, carrier)
                return false
            }
            outgoing.fill(count)
        }
        while !outgoing.isEmpty {
            let rest = outgoing.rest
            let count = try carrier.whole { libssh2_channel_write_ex(channel, 0, rest.bindMemory(to: CChar.self).baseAddress, rest.count) }
            guard try succeeded(count, carrier), count > 0 else { return false }
            outgoing.pass(count)
        }
        return true
    }

    private func moveIn(_ carrier: ChannelCarrier) throws {
        let channel = handle
        if wantsIncoming {
            let memory = incoming.memory
            let count = try carrier.whole {
                libssh2_channel_read_ex(channel, 0, memory.bindMemory(to: CChar.self).baseAddress, memory.count)
            }
            guard try succeeded(count, carrier) else { return }
            if count == 0, libssh2_channel_eof(channel) != 0 {
                isIncomingEnded = true
                shutdown(socket, Int32(SHUT_WR))
            }
            incoming.fill(count)
        }
        guard !incoming.isEmpty else { return }
        let rest = incoming.rest
        let count = send(socket, rest.baseAddress, rest.count, Int32(MSG_NOSIGNAL))
        if count < 0 { noteSocketFailure() } else { incoming.pass(count) }
    }

    private func noteSocketFailure() {
        if errno != EAGAIN, errno != EINTR { isBroken = true }
    }

    /// False when the call would block or this channel is closed.
    private func succeeded(_ status: Int, _ carrier: ChannelCarrier) throws -> Bool {
        switch status {
        case 0...:
            return true
        case Int(LIBSSH2_ERROR_EAGAIN):
            return false
        case Int(LIBSSH2_ERROR_CHANNEL_CLOSED), Int(LIBSSH2_ERROR_CHANNEL_EOF_SENT):
            isBroken = true
            return false
        default:
            throw carrier.failure(status)
        }
    }
}
