import CoreFoundation
import Glibc
import HostFiles

extension UserFile {
    /// Makes these bytes all that is in a file.
    /// - Parameter mode: the permissions that it then has; nil for those it has, or the usual ones of a new file.
    static func write(_ bytes: [UInt8], to path: String, mode: mode_t? = nil) throws(Problem) {
        try Draft(bytes, for: path, mode: mode, tag: "\(getpid())").commit()
    }

    /// What a file is to hold, durable beside it. A plain file is then replaced: at every moment the old one or the new one is
    /// there, whole. What cannot be replaced is written in place: a device, a pipe, a file that is mounted on its own, and one
    /// in a folder that is closed to us.
    struct Draft {
        private let path: String
        private let bytes: [UInt8]
        private let mode: mode_t?
        /// Nil when it is to be written in place.
        private let temporary: String?
        private let target: String

        /// - Parameter tag: names the draft. What a killed run left under the same one is written over.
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
                // Somebody's file stays theirs, also when root writes it.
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
            // Mounted on its own; or in a folder where only owners replace files.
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
            // Room for all of it before the first byte of the old is gone.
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
