public import ClusterModel
import Foundation
import Glibc
import HostFiles
import Synchronization

/// Reads files that must be readable only by their owner, such as keys, passphrases and passwords.
public enum PrivateFile {
    /// Reads a one-line passphrase file, without trailing newlines. Blocks.
    /// - Parameter isNew: Whether the passphrase will encrypt something for the first time. Only then is its format checked.
    /// - Throws: `.notFound` if the file can't be opened; `.refused` if other users can read it.
    public static func passphrase(at path: String, isNew: Bool = false) throws -> Secret {
        let bytes = try line(at: path, what: "passphrase")
        guard isNew, isSeveralLines(bytes) || TextFile.body(bytes) != bytes else { return Secret(bytes) }
        throw problem(
            .refused, "passphrase", path, "the file has more than one line, or a byte order mark, which can't be typed at a prompt",
            "save it as plain UTF-8, containing only the passphrase")
    }

    /// Reads a password file. It may also hold a JSON document, because cloud registries accept such keys as passwords.
    public static func password(at path: String) throws -> Secret {
        let bytes = try line(at: path, what: "password", isText: true)
        let isDocument = bytes.first == UInt8(ascii: "{") && bytes.last == UInt8(ascii: "}")
        guard isDocument || !isSeveralLines(bytes) else {
            throw problem(
                .refused, "password", path, "the file has more than one line", "keep only the password in it, for example with head -n 1")
        }
        return Secret(bytes)
    }

    private static func isSeveralLines(_ bytes: [UInt8]) -> Bool {
        bytes.contains { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
    }

    /// - Parameter isText: Whether to decode the text first. PowerShell writes UTF-16, in which line endings have different bytes.
    private static func line(at path: String, what: String, isText: Bool = false) throws -> [UInt8] {
        let found = try contents(at: path) { throw problem(.refused, what, path, $0, $1) }
        guard var bytes = found else { throw problem(.notFound, what, path, "there is no such file", "specify it with --\(what)-file") }
        if isText { bytes = TextFile.body(bytes) }
        while let last = bytes.last, [UInt8(ascii: "\n"), UInt8(ascii: "\r")].contains(last) { bytes.removeLast() }
        guard !TextFile.body(bytes).isEmpty else {
            throw problem(.refused, what, path, "the file is empty", "put the \(what) into it, on one line")
        }
        return bytes
    }

    private static func problem(_ code: SlipwayError.Code, _ what: String, _ path: String, _ cause: String, _ hint: Advice) -> SlipwayError
    {
        SlipwayError(code, doing: "reading the \(what) from \(path)", cause: cause, hint: hint)
    }

    // MARK: Any private file

    /// The cached contents of pipes. A pipe can be read only once, and a command may need its key several times.
    private static let piped = Mutex<[FileIdentity: [UInt8]]>([:])

    private struct FileIdentity: Hashable {
        var device: UInt64
        var inode: UInt64
    }

    /// Reads a whole file or pipe, or returns nil if it doesn't exist. A pipe's permissions aren't checked. Blocks.
    /// - Parameter refuse: Called to throw an error if other users can read the file.
    public static func contents(at path: String, refuse: (_ cause: String, _ hint: Advice) throws -> Void) throws -> [UInt8]? {
        try contents(at: path, .store, refuse: refuse)
    }

    static func contents(
        at path: String, _ files: FileSystem, refuse: (_ cause: String, _ hint: Advice) throws -> Void
    ) throws -> [UInt8]? {
        // Reopening a named pipe would wait for another writer. Skip regular files, which may have reused a deleted pipe's inode.
        var found = stat()
        if stat(path, &found) == 0, found.st_mode & S_IFMT != S_IFREG,
            let known = piped.withLock({ $0[FileIdentity(device: UInt64(found.st_dev), inode: UInt64(found.st_ino))] })
        {
            return known
        }
        guard let file = try files.open(path, O_RDONLY) else { return nil }
        let status = try files.status(of: file)
        if status.isFolder { try refuse("the path is a folder", "specify a file") }
        guard status.kind != .file else {
            if !isReadOnly(file) { try check(status, path, refuse: refuse) }
            return try SmallFile.bytes(of: file)
        }
        let identity = FileIdentity(device: status.device, inode: status.inode)
        if let known = piped.withLock({ $0[identity] }) { return known }
        let bytes = try SmallFile.bytes(of: file)
        piped.withLock { $0[identity] = bytes }
        return bytes
    }

    /// Returns whether the file is on a read-only mount, such as a container's secrets. The mount's owner controls the permissions there,
    /// and the user can't change them.
    private static func isReadOnly(_ file: Descriptor) -> Bool {
        var found = statvfs()
        return fstatvfs(file.number, &found) == 0 && found.f_flag & UInt(ST_RDONLY) != 0
    }

    /// Returns the problem with a file's mode, or nil if only its owner has access.
    static func exposure(mode: UInt16, of path: String) -> (cause: String, hint: Advice)? {
        guard mode & 0o077 != 0 else { return nil }
        return ("others may read it (mode \(String(mode & 0o777, radix: 8)))", "if no one has read it: \(command: "chmod 600 \(path)")")
    }

    private static func check(_ status: FileStatus, _ path: String, refuse: (_ cause: String, _ hint: Advice) throws -> Void) throws {
        if let (cause, hint) = exposure(mode: status.mode, of: path) { try refuse(cause, hint) }
        if status.owner != geteuid(), status.owner != 0, status.owner != SudoUser.current?.uid {
            try refuse("the file belongs to user \(status.owner)", "if you trust its content: chown it to yourself")
        }
    }
}
