public import ClusterModel
import Foundation
import Glibc
import HostFiles
import Synchronization

/// A file that only its owner may read, as keys, passphrases and passwords need it.
public enum PrivateFile {
    /// What a file with one secret line says, without the newlines at its end. Blocks.
    /// - Parameter isNew: whether something is to be encrypted with it for the first time. What opens older secrets is taken as it is.
    /// - Throws: `.notFound` when it cannot be opened; `.refused` when others may read it.
    public static func passphrase(at path: String, isNew: Bool = false) throws -> Secret {
        let bytes = try line(at: path, what: "passphrase")
        guard isNew, isSeveralLines(bytes) || TextFile.body(bytes) != bytes else { return Secret(bytes) }
        throw problem(
            .refused, "passphrase", path, "the file has more than one line, or a byte order mark, which nobody could type",
            "save it as plain UTF-8, with the passphrase alone")
    }

    /// The same of a password, which may also be a JSON document: registries of clouds take such a key for one.
    public static func password(at path: String) throws -> Secret {
        let bytes = try line(at: path, what: "password", isText: true)
        let isDocument = bytes.first == UInt8(ascii: "{") && bytes.last == UInt8(ascii: "}")
        guard isDocument || !isSeveralLines(bytes) else {
            throw problem(
                .refused, "password", path, "the file has more than one line", "leave the password alone in it, for example by head -n 1")
        }
        return Secret(bytes)
    }

    private static func isSeveralLines(_ bytes: [UInt8]) -> Bool {
        bytes.contains { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
    }

    /// - Parameter isText: whether it is decoded first. In UTF-16, as PowerShell writes files, the end of a line has other bytes.
    private static func line(at path: String, what: String, isText: Bool = false) throws -> [UInt8] {
        let found = try contents(at: path) { throw problem(.refused, what, path, $0, $1) }
        guard var bytes = found else { throw problem(.notFound, what, path, "there is no such file", "name it with --\(what)-file") }
        if isText { bytes = TextFile.body(bytes) }
        while let last = bytes.last, [UInt8(ascii: "\n"), UInt8(ascii: "\r")].contains(last) { bytes.removeLast() }
        guard !TextFile.body(bytes).isEmpty else {
            throw problem(.refused, what, path, "the file is empty", "put the \(what) into it, on one line")
        }
        return bytes
    }

    private static func problem(_ code: SlipwayError.Code, _ what: String, _ path: String, _ cause: String, _ hint: String) -> SlipwayError
    {
        SlipwayError(code, doing: "reading the \(what) from \(path)", cause: cause, hint: hint)
    }

    // MARK: Any private file

    /// A pipe gives what it has only once, and a command may ask for its key several times.
    private static let piped = Mutex<[FileIdentity: [UInt8]]>([:])

    private struct FileIdentity: Hashable {
        var device: UInt64
        var inode: UInt64
    }

    /// All that is in a file, or in a pipe, which is nobody else's. Nil when there is none. Blocks.
    /// - Parameter refuse: throws when others may read the file.
    public static func contents(at path: String, refuse: (_ cause: String, _ hint: String) throws -> Void) throws -> [UInt8]? {
        try contents(at: path, .store, refuse: refuse)
    }

    static func contents(
        at path: String, _ files: FileSystem, refuse: (_ cause: String, _ hint: String) throws -> Void
    ) throws -> [UInt8]? {
        // To open a named pipe again would wait for a second writer. A file may have got the inode of a pipe that is gone.
        var found = stat()
        if stat(path, &found) == 0, found.st_mode & S_IFMT != S_IFREG,
            let known = piped.withLock({ $0[FileIdentity(device: UInt64(found.st_dev), inode: UInt64(found.st_ino))] })
        {
            return known
        }
        guard let file = try files.open(path, O_RDONLY) else { return nil }
        let status = try files.status(of: file)
        if status.isFolder { try refuse("the path is a folder", "name a file") }
        guard status.kind != .file else {
            if !isReadOnly(file) { try check(status, path, refuse: refuse) }
            return try files.readAll(file)
        }
        let identity = FileIdentity(device: status.device, inode: status.inode)
        if let known = piped.withLock({ $0[identity] }) { return known }
        let bytes = try files.readAll(file)
        piped.withLock { $0[identity] = bytes }
        return bytes
    }

    /// Whether the file is on a file system that is mounted read-only, as containers get their secrets. Who mounts it decides who may read
    /// it, and nobody here could change that.
    private static func isReadOnly(_ file: Descriptor) -> Bool {
        var found = statvfs()
        return fstatvfs(file.number, &found) == 0 && found.f_flag & UInt(ST_RDONLY) != 0
    }

    /// What is wrong with a file of this mode; nil when only its owner may read it.
    static func exposure(mode: UInt16, of path: String) -> (cause: String, hint: String)? {
        guard mode & 0o077 != 0 else { return nil }
        return ("others may read it (mode \(String(mode & 0o777, radix: 8)))", "if nobody did: chmod 600 \(path.shellWord)")
    }

    private static func check(_ status: FileStatus, _ path: String, refuse: (_ cause: String, _ hint: String) throws -> Void) throws {
        if let (cause, hint) = exposure(mode: status.mode, of: path) { try refuse(cause, hint) }
        if status.owner != geteuid(), status.owner != 0, status.owner != SudoUser.current?.uid {
            try refuse("the file belongs to user \(status.owner)", "if you trust its content: chown it to yourself")
        }
    }
}
