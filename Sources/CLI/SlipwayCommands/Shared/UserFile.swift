import ClusterModel
import Foundation
import Glibc
import HostFiles

/// Reads and writes paths specified by the user, including pipes and devices. All methods block.
enum UserFile {
    /// The errno of a failed read or write.
    struct Problem: LocalizedError, CustomStringConvertible {
        let number: Int32
        var exceededLimit: ReadLimit?

        var isMissing: Bool { number == ENOENT || number == ENOTDIR }
        var description: String { exceededLimit?.excess ?? SystemErrorText.text(errno: number) }
        var errorDescription: String? { description }

        /// The message for a failed read.
        var readMessage: String {
            if isMissing { return "there is no such file" }
            return exceededLimit?.excess ?? "the file cannot be read: \(description)"
        }

        /// The message for a failed write.
        var writeMessage: String {
            if isMissing { return "its parent folder does not exist" }
            return number == EISDIR ? "the path is a folder" : "the file cannot be written: \(description)"
        }
    }

    /// Reads a whole file or pipe, such as a shell's `<(...)`.
    static func read(_ path: String, limit: ReadLimit = .document) throws(Problem) -> [UInt8] {
        let file = Descriptor(taking: try open(path, O_RDONLY), path)
        do throws(SystemError) {
            return try file.readAll(limit: limit)
        } catch {
            throw Problem(number: error.number, exceededLimit: error.exceededLimit)
        }
    }

    // MARK: Shared helpers

    static func absolute(_ path: String) -> String {
        path.hasPrefix("/") ? path : FileManager.default.currentDirectoryPath + "/" + path
    }

    /// Opens a file with close-on-exec set.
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

    /// Returns the open descriptor that a path such as /dev/stdin refers to. If it is a socket, it can't be reopened by name.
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

    /// Handles a failed write: returns once it can be retried, or throws.
    static func wait(for event: Int32, of file: Int32) throws(Problem) {
        if errno == EINTR { return }
        guard errno == EAGAIN else { throw Problem(number: errno) }
        var wanted = pollfd(fd: file, events: Int16(event), revents: 0)
        poll(&wanted, 1, -1)
    }
}

extension UserFile {
    static func isRegular(_ path: String) -> Bool { FileSystem().status(path, followsLinks: true)?.kind == .file }

    /// Returns an absolute path relative to the working directory, if it is inside it.
    static func shortened(_ path: String) -> String {
        let folder = FileManager.default.currentDirectoryPath + "/"
        let relative = String(path.dropFirst(folder.count))
        return path.hasPrefix(folder) && !relative.hasPrefix("-") ? relative : path
    }
}
