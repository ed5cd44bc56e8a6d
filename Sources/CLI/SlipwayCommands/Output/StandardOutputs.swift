import Glibc
import Synchronization

/// Standard output and standard error of this process. What they do not take is lost, and nothing else: a reader that went
/// away, a full disk or a closed terminal ends no run.
final class StandardOutputs: Sendable {
    private struct State {
        /// Why data was lost.
        var data: Int32?
        /// Why a message was lost.
        var messages: Int32?
        var isTold = false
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
            // Data that ends early is noticed; data with a hole in it may not be.
            if state.data == nil { state.data = Self.send(text, to: data) }
        }
    }

    func writeError(_ text: String) {
        state.withLock { state in
            let failure = Self.send(text, to: messages)
            state.messages = state.messages ?? failure
        }
    }

    /// True when data was lost that somebody still wanted: not when its reader closed the pipe, as `head` does.
    var lostWantedData: Bool { state.withLock { $0.data != nil && $0.data != EPIPE } }

    /// True when no more data can be written, for whatever reason.
    var isDataLost: Bool { state.withLock { $0.data != nil } }

    /// Says once that something was lost, as soon as messages are taken again.
    /// - Parameter line: makes the message a line.
    func tellLoss(_ line: (String) -> String) {
        state.withLock { state in
            guard !state.isTold, state.data != nil || state.messages != nil else { return }
            let losses = [("standard output", state.data), ("standard error", state.messages)].compactMap { name, number in
                number.map { "\(name) could not be written (\(String(cString: strerror($0))))" }
            }
            state.isTold = Self.send(line("output was lost: \(losses.joined(separator: ", "))"), to: messages) == nil
        }
    }

    /// All of the text, however slow its reader is.
    /// - Returns: the number of the error that kept some of it back.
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
                // Whoever started us shares a descriptor that does not wait.
                var wanted = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                poll(&wanted, 1, -1)
            default: return errno
            }
        }
        return nil
    }

    /// Gives standard streams that the process was started without to nobody. Otherwise the next file that is opened, as a
    /// cluster's journal, would get their numbers, and what is printed.
    static func reserve() {
        for descriptor in STDIN_FILENO...STDERR_FILENO where fcntl(descriptor, F_GETFD) < 0 {
            // Opened the wrong way round, so that who reads or writes is told. The lowest free number is this one.
            _ = open("/dev/null", descriptor == STDIN_FILENO ? O_WRONLY : O_RDONLY)
        }
    }
}
