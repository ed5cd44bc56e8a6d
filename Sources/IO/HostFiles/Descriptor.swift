import Glibc

/// An open file; closed when nobody refers to it any more. No child process inherits it. All calls block.
public final class Descriptor: Sendable {
    public let number: Int32
    /// As it was opened; for messages.
    public let path: String

    public init(_ path: String, _ flags: Int32, mode: UInt16 = 0o600) throws(SystemError) {
        number = try SystemError.check(path) { open(path, flags | O_CLOEXEC, mode_t(mode)) }
        self.path = path
    }

    /// Takes over a file that is open already.
    public init(taking number: Int32, _ path: String) {
        self.number = number
        self.path = path
    }

    public convenience init(reading path: String) throws(SystemError) { try self.init(path, O_RDONLY) }

    deinit { close(number) }

    /// From where it stands to the end, `limit` bytes at most.
    public func readAll(limit: Int = .max) throws(SystemError) -> [UInt8] {
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: min(limit, 1 << 16))
        while bytes.count < limit {
            let count = try read(&piece)
            if count == 0 { break }
            bytes += piece.prefix(min(count, limit - bytes.count))
        }
        return bytes
    }

    /// Fills the buffer from its beginning. Zero at the end of the file.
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

    /// True while this file is the one that its path names.
    public func isCurrent() throws(SystemError) -> Bool {
        // The number of an open file is not given to another one.
        guard let there = try FileStatus(at: path, followsLinks: true) else { return false }
        return try status().isSameFile(as: there)
    }

    // MARK: Lock

    /// Takes the kernel's exclusive lock, which ends with this process, however that ends. False when somebody else has it, also
    /// within this process.
    public func tryLock() throws(SystemError) -> Bool {
        do throws(SystemError) {
            try SystemError.check(path) { flock(number, LOCK_EX | LOCK_NB) }
            return true
        } catch {
            guard error.number == EWOULDBLOCK else { throw error }
            return false
        }
    }

    /// The same, as soon as it is free.
    public func lock() throws(SystemError) { try SystemError.check(path) { flock(number, LOCK_EX) } }

    /// Other references to the open file do not keep it locked.
    public func unlock() { flock(number, LOCK_UN) }
}
