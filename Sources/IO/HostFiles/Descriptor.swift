import Glibc

/// An open file that is closed on deinit. Child processes don't inherit it. All calls block.
public final class Descriptor: Sendable {
    public let number: Int32
    /// The path that the file was opened with, for messages.
    public let path: String

    public init(_ path: String, _ flags: Int32, mode: UInt16 = 0o600) throws(SystemError) {
        number = try SystemError.check(path) { open(path, flags | O_CLOEXEC, mode_t(mode)) }
        self.path = path
    }

    /// Takes ownership of an open file descriptor.
    public init(taking number: Int32, _ path: String) {
        self.number = number
        self.path = path
    }

    public convenience init(reading path: String) throws(SystemError) { try self.init(path, O_RDONLY) }

    deinit { close(number) }

    /// Reads `limit` bytes from the current offset, or fewer at the end of the file.
    public func read(upTo limit: Int) throws(SystemError) -> [UInt8] {
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: min(limit, 1 << 16))
        while bytes.count < limit {
            // Bytes beyond the limit must stay in a pipe, for the next read.
            piece.removeLast(max(0, piece.count - (limit - bytes.count)))
            do throws(SystemError) {
                let count = try read(&piece)
                if count == 0 { break }
                bytes += piece.prefix(count)
            } catch {
                // An inherited descriptor, such as standard input, may be non-blocking.
                guard error.number == EAGAIN else { throw error }
                var wanted = pollfd(fd: number, events: Int16(POLLIN), revents: 0)
                poll(&wanted, 1, -1)
            }
        }
        return bytes
    }

    /// Reads into the start of the buffer and returns the byte count, which is zero at the end of the file.
    public func read(_ buffer: inout [UInt8]) throws(SystemError) -> Int {
        try SystemError.check(path) { Glibc.read(number, &buffer, buffer.count) }
    }

    public func write(_ bytes: [UInt8]) throws(SystemError) {
        var written = 0
        while written < bytes.count {
            written += try SystemError.check(path) {
                bytes.withUnsafeBytes { Glibc.write(number, $0.baseAddress.map { $0 + written }, bytes.count - written) }
            }
        }
    }

    public func status() throws(SystemError) -> FileStatus {
        var found = stat()
        try SystemError.check(path) { fstat(number, &found) }
        return FileStatus(found)
    }

    /// Returns whether `path` still refers to this file.
    public func isCurrent() throws(SystemError) -> Bool {
        // An inode number isn't reused while the file is open.
        guard let there = try FileStatus(at: path, followsLinks: true) else { return false }
        return try status().isSameFile(as: there)
    }

    // MARK: Lock

    /// Takes an exclusive `flock` lock, which the kernel releases when the process exits. Returns false if the lock is already held, even
    /// by this process.
    public func tryLock() throws(SystemError) -> Bool {
        do throws(SystemError) {
            try SystemError.check(path) { flock(number, LOCK_EX | LOCK_NB) }
            return true
        } catch {
            guard error.number == EWOULDBLOCK else { throw error }
            return false
        }
    }

    /// Blocks until the exclusive lock is acquired.
    public func lock() throws(SystemError) { try SystemError.check(path) { flock(number, LOCK_EX) } }

    /// Releases the lock, even if other references to the open file remain.
    public func unlock() { flock(number, LOCK_UN) }
}
