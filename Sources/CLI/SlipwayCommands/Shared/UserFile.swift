import Foundation
import Glibc

/// A file that a person named, whatever it is: there is one way to read it and one to write it. Both block.
enum UserFile {
    /// More than any file that a command takes.
    static let maximumBytes = 64 << 20

    /// Why a file cannot be read or written.
    struct Problem: LocalizedError, CustomStringConvertible {
        let number: Int32

        var isMissing: Bool { number == ENOENT || number == ENOTDIR }
        var description: String { String(cString: strerror(number)) }
        var errorDescription: String? { description }

        /// For a file that was to be read.
        var whenReading: String {
            if isMissing { return "there is no such file" }
            return number == EFBIG ? "the file has more than \(maximumBytes >> 20) MiB" : "the file cannot be read: \(description)"
        }

        /// For a file that was to be written.
        var whenWriting: String {
            if isMissing { return "the folder that it is to be in is not there" }
            return number == EISDIR ? "a folder has that name" : "the file cannot be written: \(description)"
        }
    }

    /// All that is in it, also in a pipe, as a shell's `<(...)` is one.
    static func read(_ path: String) throws(Problem) -> [UInt8] {
        let file = try open(path, O_RDONLY)
        defer { close(file) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count == 0 { return bytes }
            if count > 0 {
                bytes += chunk.prefix(count)
                guard bytes.count <= maximumBytes else { throw Problem(number: EFBIG) }
            } else {
                try wait(for: POLLIN, of: file)
            }
        }
    }

    // MARK: For reading and writing alike

    /// What a path leads to in the end, through links, whether it is there or not.
    static func target(of path: String) throws(Problem) -> String {
        var path = absolute(path)
        // As many links as the kernel follows.
        for _ in 0..<40 {
            guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path) else { return path }
            path = target.hasPrefix("/") ? target : (path as NSString).deletingLastPathComponent + "/" + target
        }
        throw Problem(number: ELOOP)
    }

    static func absolute(_ path: String) -> String {
        path.hasPrefix("/") ? path : FileManager.default.currentDirectoryPath + "/" + path
    }

    /// The file, open; closed in children.
    static func open(_ path: String, _ flags: Int32) throws(Problem) -> Int32 {
        while true {
            let file =
                if let own = descriptor(path) {
                    fcntl(own, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
                } else {
                    Glibc.open(path, flags | O_CLOEXEC)
                }
            if file >= 0 { return file }
            guard errno == EINTR else { throw Problem(number: errno) }
        }
    }

    /// What this process has open already under that name: a socket there cannot be opened again.
    static func descriptor(_ path: String) -> Int32? {
        switch path {
        case "/dev/stdin": return STDIN_FILENO
        case "/dev/stdout": return STDOUT_FILENO
        case "/dev/stderr": return STDERR_FILENO
        default:
            let folder = ["/dev/fd/", "/proc/self/fd/"].first { path.hasPrefix($0) }
            return folder.flatMap { Int32(path.dropFirst($0.count)) }
        }
    }

    /// After a call that failed: returns when it is worth another try.
    static func wait(for event: Int32, of file: Int32) throws(Problem) {
        if errno == EINTR { return }
        guard errno == EAGAIN else { throw Problem(number: errno) }
        var wanted = pollfd(fd: file, events: Int16(event), revents: 0)
        poll(&wanted, 1, -1)
    }
}
