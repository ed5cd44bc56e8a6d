internal import CLibSSH2
internal import ClusterModel
internal import Glibc

extension SSHSession {
    /// The size of the read buffer.
    private static let readSize = 64 << 10

    /// The state of a script that is being run.
    final class RunningCommand {
        let script: RemoteScript
        let sudo: UserLogin.Sudo?
        let input: InputReader
        var output: MarkedStream
        var errorOutput: MarkedStream
        var channel: OpaquePointer?
        /// Nil if the output is collected.
        var forwarded: ForwardedOutput?

        /// - Throws: `LocalFileFailure`
        init(_ command: RemoteCommand, limit: Int) throws {
            let sudo = command.host.personal?.sudo
            self.sudo = sudo
            script = RemoteScript(command.guardedScript, timeout: command.timeout, token: ScriptMarkers.newToken(), sudo: sudo)
            input = try InputReader(prologue: script.prologue, input: command.input)
            output = MarkedStream(script.markers, limit: limit)
            errorOutput = MarkedStream(script.markers, limit: limit)
            if case .socket(let socket) = command.input { forwarded = ForwardedOutput(to: socket, script.markers) }
        }

        /// Collects or forwards standard output.
        func receive(_ bytes: UnsafeRawBufferPointer) throws {
            if forwarded != nil, output.leader != nil {
                forwarded?.append(bytes)
                return
            }
            try output.append(bytes)
            guard output.leader != nil else { return }
            output.bytes.withUnsafeBytes { forwarded?.append($0) }
        }

        /// Whether the script may have started. The host runs it only after receiving its last byte.
        var mayHaveBegun: Bool { input.prologueLeft == 0 }
        var leader: Int32? { output.leader ?? errorOutput.leader }
        var log: [String] { String(decoding: errorOutput.bytes.suffix(8 << 10), as: UTF8.self).lastLines() }

        var result: HostResult? {
            guard let status = errorOutput.status, output.status != nil && forwarded?.fullSocket == nil || forwarded?.isComplete == true
            else { return nil }
            return HostResult(exitStatus: status, output: forwarded == nil ? output.bytes : [], errorOutput: errorOutput.bytes)
        }
    }

    /// Runs a script to completion and leaves its channel open. Call `finish` afterwards, or `abandon` after an error.
    /// - Throws: `ConnectionFailure` if the script definitely hasn't started. Otherwise `CommandBroken`, `OutputLimitExceeded`,
    ///   `SudoRefused`, `LocalFileFailure`, `DeadlinePassed` or the waiter's error.
    func execute(
        _ running: RunningCommand, waiter: Waiter, beginBy beginDeadline: Deadline, until deadline: Deadline
    ) throws -> HostResult {
        do {
            do {
                let channel = try openChannel(waiter, until: beginDeadline)
                running.channel = channel
                try start(running.script.command, on: channel, waiter, until: beginDeadline)
                return try pump(running, channel, waiter, until: deadline)
            } catch is DeadlinePassed where !running.mayHaveBegun && beginDeadline < deadline {
                throw ConnectionFailure(reason: "the host does not respond on an open connection")
            }
        } catch let error as ConnectionFailure where running.mayHaveBegun {
            throw CommandBroken(reason: error.reason, log: running.log)
        } catch is MarkedStream.LimitExceeded {
            throw OutputLimitExceeded(log: running.log)
        }
    }

    /// Closes the channel of a finished command.
    /// - Throws: `ConnectionFailure` or `DeadlinePassed`, after which the connection is unusable.
    func finish(_ running: RunningCommand, waiter: Waiter, until deadline: Deadline) throws {
        guard let channel = running.channel else { return }
        running.channel = nil
        let status = try repeating(waiter, until: deadline) { libssh2_channel_free(channel) }
        guard status == 0 else { throw ConnectionFailure(reason: failureText(status)) }
    }

    /// Terminates the command's remaining processes on the host, then closes the connection.
    func abandon(_ running: RunningCommand, wakeUp: WakeUp) {
        defer { close() }
        guard let leader = running.leader, !isSendUnfinished, !isHungUp else { return }
        let waiter = Waiter(wakeUp: wakeUp, check: {})
        let deadline = Deadline.now + .seconds(running.sudo == nil ? 2 : 5)
        // This is best effort, because the remote timeout stops the script anyway.
        guard let channel = try? openChannel(waiter, until: deadline),
            (try? start(RemoteScript.termination(of: leader, sudo: running.sudo), on: channel, waiter, until: deadline)) != nil
        else { return }
        guard let input = try? InputReader(prologue: running.sudo?.input ?? [], input: .bytes([])) else { return }
        while (try? send(input, to: channel, waiter, until: deadline)) == true {
            guard (try? waitForSocket(waiter, until: deadline)) != nil else { return }
        }
        _ = try? repeating(waiter, until: deadline) { libssh2_channel_wait_eof(channel) }
    }

    private func openChannel(_ waiter: Waiter, until deadline: Deadline) throws -> OpaquePointer {
        let kind = "session"
        while true {
            let channel = libssh2_channel_open_ex(
                handle, kind, UInt32(kind.utf8.count), LibSSH2.channelWindow, LibSSH2.channelPacket, nil, 0)
            if let channel { return channel }
            let status = libssh2_session_last_errno(handle)
            guard status == LIBSSH2_ERROR_EAGAIN else { throw ConnectionFailure(reason: failureText(status)) }
            try waitForSocket(waiter, until: deadline)
        }
    }

    private func start(_ command: String, on channel: OpaquePointer, _ waiter: Waiter, until deadline: Deadline) throws {
        let request = "exec"
        let bytes = Array(command.utf8)
        let status = try bytes.withUnsafeBytes { bytes in
            try repeating(waiter, until: deadline) {
                libssh2_channel_process_startup(
                    channel, request, UInt32(request.utf8.count), bytes.bindMemory(to: CChar.self).baseAddress, UInt32(bytes.count))
            }
        }
        guard status == 0 else { throw ConnectionFailure(reason: failureText(status)) }
    }

    /// Transfers input and output until both streams have delivered their end marker.
    private func pump(
        _ running: RunningCommand, _ channel: OpaquePointer, _ waiter: Waiter, until deadline: Deadline
    ) throws -> HostResult {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.readSize, alignment: 16)
        defer { buffer.deallocate() }
        var isInputOpen = true
        while true {
            try waiter.check()
            guard Deadline.now < deadline else { throw DeadlinePassed() }
            if isInputOpen { isInputOpen = try send(running.input, to: channel, waiter, until: deadline) }
            running.forwarded?.flush()
            let fullSocket = running.forwarded?.fullSocket
            let outputCount = fullSocket == nil ? try receive(0, from: channel, buffer, waiter, until: deadline, running.receive) : 0
            let errorCount = try receive(1, from: channel, buffer, waiter, until: deadline) { bytes in
                running.forwarded?.socket.onErrorOutput(String(decoding: bytes, as: UTF8.self))
                try running.errorOutput.append(bytes)
            }
            if let result = running.result { return result }
            guard outputCount + errorCount == 0 else { continue }

            // Any call above may have consumed packets meant for another one. Those can't wake poll(2), so check for queued data before
            // waiting.
            var queued: UInt = 0
            libssh2_channel_window_read_ex(channel, &queued, nil)
            guard queued == 0 || fullSocket != nil else { continue }
            if fullSocket == nil, libssh2_channel_eof(channel) != 0 {
                if running.leader == nil {
                    guard running.sudo == nil else { throw SudoRefused(log: running.log) }
                    let output = String(decoding: running.output.bytes.suffix(1 << 10), as: UTF8.self).lastLines() + running.log
                    throw ScriptNotStarted(output: output.map { TerminalText.clean($0) })
                }
                throw CommandBroken(
                    reason: "the script was terminated before it reported its status\(ending(of: channel))", log: running.log)
            }
            let idleSocket = isInputOpen ? running.input.idleSocket : nil
            if isInputOpen, idleSocket == nil, libssh2_channel_window_write_ex(channel, nil) > 0 { continue }
            let others = [(idleSocket, POLLIN), (fullSocket, POLLOUT)].compactMap { socket, event in
                socket.map { pollfd(fd: $0, events: Int16(event), revents: 0) }
            }
            try waitForSocket(waiter, or: others, until: deadline)
        }
    }

    /// Sends until the host's window is full or the input is exhausted.
    /// - Returns: Whether there is more to send.
    private func send(_ input: InputReader, to channel: OpaquePointer, _ waiter: Waiter, until deadline: Deadline) throws -> Bool {
        while let pending = try input.pending() {
            let count = try completingSend(waiter, until: deadline) {
                libssh2_channel_write_ex(channel, 0, pending.bindMemory(to: CChar.self).baseAddress, pending.count)
            }
            switch count {
            case 1...:
                input.advance(by: count)
            case 0, Int(LIBSSH2_ERROR_EAGAIN):
                return true
            case Int(LIBSSH2_ERROR_CHANNEL_CLOSED), Int(LIBSSH2_ERROR_CHANNEL_EOF_SENT):
                return false
            default:
                throw ConnectionFailure(reason: failureText(Int32(count)))
            }
            // Return to reading, so that a long input doesn't block the output.
            if libssh2_channel_window_write_ex(channel, nil) == 0 { return true }
        }
        guard input.socket == nil else { return true }
        _ = try completingSend(waiter, until: deadline) { Int(libssh2_channel_send_eof(channel)) }
        return false
    }

    /// Reads the data that is currently available on one stream.
    /// - Returns: The number of bytes read.
    private func receive(
        _ stream: Int32, from channel: OpaquePointer, _ buffer: UnsafeMutableRawBufferPointer, _ waiter: Waiter, until deadline: Deadline,
        _ take: (UnsafeRawBufferPointer) throws -> Void
    ) throws -> Int {
        var total = 0
        while total < LibSSH2.channelWindow {
            let count = try completingSend(waiter, until: deadline) {
                libssh2_channel_read_ex(channel, stream, buffer.bindMemory(to: CChar.self).baseAddress, buffer.count)
            }
            switch count {
            case 1...:
                try take(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
                total += count
            case 0, Int(LIBSSH2_ERROR_EAGAIN):
                return total
            default:
                throw ConnectionFailure(reason: failureText(Int32(count)))
            }
        }
        return total
    }

    /// Returns the remote process's signal or exit status as a suffix for a message.
    private func ending(of channel: OpaquePointer) -> String {
        var signal: UnsafeMutablePointer<CChar>?
        libssh2_channel_get_exit_signal(channel, &signal, nil, nil, nil, nil, nil)
        if let signal {
            defer { libssh2_free(handle, signal) }
            return " (signal \(String(cString: signal)))"
        }
        return " (status \(libssh2_channel_get_exit_status(channel)))"
    }
}
