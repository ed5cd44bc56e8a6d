import CoreFoundation
import Glibc
import HostFiles

extension UserFile {
    /// Replaces a file's contents.
    /// - Parameter mode: The new permissions; nil keeps the current ones.
    /// - Throws: `Problem`, or the refusal of `OutputPath`.
    static func write(_ bytes: [UInt8], to path: String, mode: mode_t? = nil) throws {
        if descriptor(path) != nil { return try send(bytes, to: Descriptor(taking: try open(path, O_WRONLY), path)) }
        do {
            try Draft(bytes, for: OutputPath(path), mode: mode, tag: "\(getpid())").commit()
        } catch let error as SystemError {
            throw Problem(number: error.number)
        }
    }

    /// A file's new contents, synced to a temporary file next to it. Committing replaces a regular file atomically. Targets that can't be
    /// replaced are written in place: devices, pipes, bind-mounted files, and files in folders that aren't writable.
    struct Draft {
        private let target: OutputPath
        private let bytes: [UInt8]
        private let mode: mode_t?
        /// The temporary file; nil if the target is written in place.
        private var temporary: OutputPath?

        /// - Parameters:
        ///   - mode: The new permissions; nil keeps the current ones, or uses the default for a new file.
        ///   - tag: The temporary file's suffix. A file that a killed run left with the same tag is overwritten.
        init(_ bytes: [UInt8], for target: OutputPath, mode: mode_t?, tag: String) throws {
            self.target = target
            self.bytes = bytes
            self.mode = mode
            let old = try target.status()
            if old?.isFolder == true { throw Problem(number: EISDIR) }
            if let old, old.kind != .file { return }
            let draft = target.appending(".slipway-\(tag)")
            if try draft.status() != nil { draft.remove() }
            let file: Descriptor
            do {
                file = try draft.open(O_CREAT | O_EXCL | O_WRONLY, mode: UInt16(mode ?? (old == nil ? 0o666 : 0o600)))
            } catch let error as SystemError where old != nil && [EACCES, EPERM, EROFS].contains(error.number) {
                return
            }
            do {
                if let old {
                    // Preserve the owner, even when running as root.
                    _ = fchown(file.number, old.owner, old.group)
                    if mode == nil { _ = fchmod(file.number, mode_t(old.mode)) }
                }
                try UserFile.send(bytes, to: file)
                try SystemError.check(target.path) { fsync(file.number) }
            } catch {
                draft.remove()
                throw error
            }
            temporary = draft
        }

        func commit() throws {
            guard let temporary else { return try writeInPlace() }
            do throws(SystemError) {
                try temporary.rename(to: target)
            } catch {
                defer { discard() }
                // Fall back for a bind-mounted file, or a sticky folder where only owners can replace files.
                guard [EBUSY, EXDEV, EACCES, EPERM].contains(error.number) else { throw error }
                try writeInPlace()
            }
        }

        func discard() { temporary?.remove() }

        private func writeInPlace() throws {
            let file = try target.open(O_WRONLY)
            let old = try file.status()
            guard old.kind == .file else { return try UserFile.send(bytes, to: file) }
            // Reserve all of the space before overwriting any old data.
            let failure = posix_fallocate(file.number, 0, max(off_t(bytes.count), 1))
            guard ![ENOSPC, EFBIG].contains(failure) else {
                ftruncate(file.number, off_t(old.size))
                throw Problem(number: failure)
            }
            if let mode { _ = fchmod(file.number, mode) }
            try UserFile.send(bytes, to: file)
            try SystemError.check(target.path) { ftruncate(file.number, off_t(bytes.count)) }
            try SystemError.check(target.path) { fsync(file.number) }
        }
    }

    static func send(_ bytes: [UInt8], to file: Descriptor) throws(Problem) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file.number, $0.baseAddress, $0.count) }
            if count >= 0 { rest = rest.dropFirst(count) } else { try wait(for: POLLOUT, of: file.number) }
        }
    }
}
