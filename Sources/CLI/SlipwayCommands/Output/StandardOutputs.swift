import ClusterModel
import Glibc
import Synchronization

/// The process's standard output and standard error. A failed write only loses output: a closed pipe, a full disk or a closed terminal
/// never stops a run.
final class StandardOutputs: Sendable {
    private struct State {
        /// The errno of the first failed write to standard output.
        var data: Int32?
        /// The errno of the first failed write to standard error.
        var messages: Int32?
        var isReported = false
    }

    private let data: Int32
    private let messages: Int32
    private let state = Mutex(State())

    init(data: Int32 = STDOUT_FILENO, messages: Int32 = STDERR_FILENO) {
        self.data = data
        self.messages = messages
    }

    func write(_ text: String) {
        state.withLock { state in
            // Stop after the first failure, because truncated data is easier to notice than data with a gap.
            if state.data == nil { state.data = Self.send(text, to: data) }
        }
    }

    func writeError(_ text: String) {
        state.withLock { state in
            let failure = Self.send(text, to: messages)
            state.messages = state.messages ?? failure
        }
    }

    /// True if data was lost for a reason other than the reader closing the pipe, as `head` does.
    var hasTruncatedOutput: Bool { state.withLock { $0.data != nil && $0.data != EPIPE } }

    /// True when no more data can be written, for whatever reason.
    var isDataLost: Bool { state.withLock { $0.data != nil } }

    /// Reports lost output once, as soon as standard error is writable.
    /// - Parameter line: Formats the message as a line.
    func reportLostOutput(_ line: (String) -> String) {
        state.withLock { state in
            guard !state.isReported, state.data != nil || state.messages != nil else { return }
            let losses = [("standard output", state.data), ("standard error", state.messages)].compactMap { name, number in
                number.map { "\(name) could not be written (\(SystemErrorText.text(errno: $0)))" }
            }
            state.isReported = Self.send(line("output was lost: \(losses.joined(separator: ", "))"), to: messages) == nil
        }
    }

    /// Writes all of the text, however slow the reader is.
    /// - Returns: The errno if a write failed, otherwise nil.
    private static func send(_ text: String, to descriptor: Int32) -> Int32? {
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 {
                rest = rest.dropFirst(count)
                continue
            }
            switch errno {
            case EINTR: continue
            case EAGAIN:
                // The descriptor inherited from the parent process is non-blocking.
                var wanted = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                poll(&wanted, 1, -1)
            default: return errno
            }
        }
        return nil
    }

    /// Opens /dev/null for any standard stream that was closed at startup. Otherwise the next file to be opened, such as a cluster's
    /// journal, would take its descriptor and receive the output.
    static func reserve() {
        for descriptor in STDIN_FILENO...STDERR_FILENO where fcntl(descriptor, F_GETFD) < 0 {
            // Use the opposite access mode, so that reads and writes still fail. `open` returns the lowest free descriptor, which is this
            // one.
            _ = open("/dev/null", descriptor == STDIN_FILENO ? O_WRONLY : O_RDONLY)
        }
    }
}
