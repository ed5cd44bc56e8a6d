import CoreFoundation
import Glibc
import HostFiles

extension UserFile {
    /// Replaces a file's contents.
    /// - Parameter mode: The new permissions; nil keeps the current ones, or uses the default for a new file.
    static func write(_ bytes: [UInt8], to path: String, mode: mode_t? = nil) throws(Problem) {
        try Draft(bytes, for: path, mode: mode, tag: "\(getpid())").commit()
    }

    /// A file's new contents, synced to a temporary file next to it. Committing replaces a regular file atomically. Targets that can't be
    /// replaced are written in place: devices, pipes, bind-mounted files, and files in folders that aren't writable.
    struct Draft {
        private let path: String
        private let bytes: [UInt8]
        private let mode: mode_t?
        /// The temporary file; nil if the target is written in place.
        private let temporary: String?
        private let target: String

        /// - Parameter tag: The temporary file's suffix. A file that a killed run left with the same tag is overwritten.
        init(_ bytes: [UInt8], for path: String, mode: mode_t?, tag: String) throws(Problem) {
            self.path = path
            self.bytes = bytes
            self.mode = mode
            var old = stat()
            let exists = stat(path, &old) == 0
            if exists, old.st_mode & S_IFMT == S_IFDIR { throw Problem(number: EISDIR) }
            if descriptor(path) != nil || exists && old.st_mode & S_IFMT != S_IFREG {
                target = path
                temporary = nil
                return
            }
            target = try UserFile.target(of: path)
            let name = "\(target).slipway-\(tag)"
            unlink(name)
            let file = Glibc.open(name, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, mode ?? (exists ? 0o600 : 0o666))
            guard file >= 0 else {
                guard exists, [EACCES, EPERM, EROFS].contains(errno) else { throw Problem(number: errno) }
                temporary = nil
                return
            }
            defer { close(file) }
            do throws(Problem) {
                // Preserve the owner, even when running as root.
                if exists, old.st_uid != geteuid() { _ = fchown(file, old.st_uid, old.st_gid) }
                if !exists { SudoUser.current?.adopt(name) }
                if exists, mode == nil { _ = fchmod(file, old.st_mode & 0o7777) }
                try UserFile.send(bytes, to: file)
                guard fsync(file) == 0 else { throw Problem(number: errno) }
            } catch {
                unlink(name)
                throw error
            }
            temporary = name
        }

        func commit() throws(Problem) {
            guard let temporary else { return try writeInPlace() }
            guard rename(temporary, target) != 0 else { return }
            let failure = errno
            defer { unlink(temporary) }
            // Fall back for a bind-mounted file, or a sticky folder where only owners can replace files.
            guard [EBUSY, EXDEV, EACCES, EPERM].contains(failure) else { throw Problem(number: failure) }
            try writeInPlace()
        }

        func discard() {
            if let temporary { unlink(temporary) }
        }

        private func writeInPlace() throws(Problem) {
            let file = try UserFile.open(path, O_WRONLY)
            defer { close(file) }
            var old = stat()
            guard fstat(file, &old) == 0 else { throw Problem(number: errno) }
            guard old.st_mode & S_IFMT == S_IFREG, descriptor(path) == nil else { return try UserFile.send(bytes, to: file) }
            // Reserve all of the space before overwriting any old data.
            let failure = posix_fallocate(file, 0, max(off_t(bytes.count), 1))
            guard ![ENOSPC, EFBIG].contains(failure) else {
                ftruncate(file, old.st_size)
                throw Problem(number: failure)
            }
            if let mode { _ = fchmod(file, mode) }
            try UserFile.send(bytes, to: file)
            guard ftruncate(file, off_t(bytes.count)) == 0, fsync(file) == 0 else { throw Problem(number: errno) }
        }
    }

    static func send(_ bytes: [UInt8], to file: Int32) throws(Problem) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
            if count >= 0 { rest = rest.dropFirst(count) } else { try wait(for: POLLOUT, of: file) }
        }
    }
}
