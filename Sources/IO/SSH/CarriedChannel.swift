internal import CLibSSH2
internal import Glibc

/// Forwards bytes between an SSH channel and a local socket. It reads no more than it can pass on, so a slow side stalls only this
/// channel's window. Use it only on the `ChannelCarrier` thread.
final class CarriedChannel {
    /// The buffer for one direction. Its address is stable, because libssh2 may need the same pointer on a retry.
    private struct Pipe {
        private static let size = 64 << 10
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: Pipe.size, alignment: 16)
        private var pending = 0..<0

        var isEmpty: Bool { pending.isEmpty }
        /// The bytes that haven't been forwarded yet.
        var rest: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: memory[pending]) }
        mutating func fill(_ count: Int) { pending = 0..<count }
        mutating func pass(_ count: Int) { pending = pending.lowerBound + count..<pending.upperBound }
    }

    let handle: OpaquePointer
    let socket: Int32
    /// Whether the socket's peer has hung up.
    var isSocketHungUp = false
    private var outgoing = Pipe()
    private var incoming = Pipe()
    /// The directions close independently, because a client may half-close and still wait for the response.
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

    /// Whether the next `move` reads incoming session data.
    var readsSession: Bool { wantsIncoming || !outgoing.isEmpty }

    var socketEvents: Int16 {
        var events: Int16 = 0
        if outgoing.isEmpty, !isOutgoingEnded { events |= Int16(POLLIN) }
        if !incoming.isEmpty { events |= Int16(POLLOUT) }
        return events
    }

    /// Whether progress is possible without polling. Calls for other channels also read this one's packets off the session's socket.
    var hasBufferedWork: Bool {
        if !outgoing.isEmpty, libssh2_channel_window_write_ex(handle, nil) > 0 { return true }
        guard wantsIncoming else { return false }
        var queued: UInt = 0
        libssh2_channel_window_read_ex(handle, &queued, nil)
        return queued > 0 || libssh2_channel_eof(handle) != 0
    }

    private var wantsIncoming: Bool { incoming.isEmpty && !isIncomingEnded }

    /// Forwards at most one buffer in each direction, so that a busy channel can't starve the others.
    /// - Throws: An error if the whole session failed.
    func move(by carrier: ChannelCarrier) throws {
        guard isSocketHungUp else {
            _ = try moveOut(carrier)
            if !isBroken { try moveIn(carrier) }
            return
        }
        // Flush as much remaining data as possible without waiting.
        while try moveOut(carrier) {}
        isBroken = true
    }

    /// - Returns: Whether a buffer was forwarded completely.
    private func moveOut(_ carrier: ChannelCarrier) throws -> Bool {
        guard !isOutgoingEnded else { return false }
        let channel = handle
        if outgoing.isEmpty {
            let count = read(socket, outgoing.memory.baseAddress, outgoing.memory.count)
            if count < 0 {
                recordSocketFailure()
                return false
            }
            if count == 0 {
                let status = try carrier.completingSend { Int(libssh2_channel_send_eof(channel)) }
                isOutgoingEnded = try succeeded(status, carrier)
                return false
            }
            outgoing.fill(count)
        }
        while !outgoing.isEmpty {
            let rest = outgoing.rest
            let count = try carrier.completingSend {
                libssh2_channel_write_ex(channel, 0, rest.bindMemory(to: CChar.self).baseAddress, rest.count)
            }
            guard try succeeded(count, carrier), count > 0 else { return false }
            outgoing.pass(count)
        }
        return true
    }

    private func moveIn(_ carrier: ChannelCarrier) throws {
        let channel = handle
        if wantsIncoming {
            let memory = incoming.memory
            let count = try carrier.completingSend {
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
        if count < 0 { recordSocketFailure() } else { incoming.pass(count) }
    }

    private func recordSocketFailure() {
        if errno != EAGAIN, errno != EINTR { isBroken = true }
    }

    /// Returns false if the call would block or the channel is closed.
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
